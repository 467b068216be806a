#include "studies/audit/stage/request_log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "harness/base/redact.hpp"
#include "harness/engine/housekeeping/housekeeper.hpp"
#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// The traffic of one party. Its process may outlive the script, so observers share this.
class wiretap {
 public:
  explicit wiretap(duration rtt) : one_way_(rtt / 2) {}

  // The proxy sees a request after its delay, and a reply before its delay.
  void see(time_point now, std::uint64_t connection, const wire_message& m, std::string server) {
    constexpr std::size_t most_messages = 10'000;
    if (m.role == wire_role::background || seen_.size() == most_messages) return;
    is_opaque_ = is_opaque_ || m.is_burst;
    if (m.role == wire_role::reply) return see_reply(now + one_way_, connection, m.exchange);
    const bool is_push = m.role == wire_role::push;
    if (!is_push) unanswered_[{connection, m.exchange}] = seen_.size();
    seen_.push_back({.call = "",
                     .server = std::move(server),
                     .text = m.text,
                     .is_notification = is_push,
                     .sent = is_push ? now + one_way_ : now - one_way_});
  }

  // Appends the messages that were in progress between these times.
  void copy(time_point from, time_point until, const char* call,
            std::vector<timed_message>& to) const {
    for (timed_message m : seen_) {
      if (m.sent + m.took.value_or(0s) < from || m.sent > until) continue;
      m.call = call;
      to.push_back(std::move(m));
    }
  }

  bool is_opaque() const { return is_opaque_; }

 private:
  void see_reply(time_point at, std::uint64_t connection, std::uint64_t exchange) {
    const auto asked = unanswered_.extract({connection, exchange});
    if (asked.empty()) return;
    timed_message& request = seen_[asked.mapped()];
    request.took = at - request.sent;
  }

  duration one_way_;
  bool is_opaque_ = false;
  std::vector<timed_message> seen_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::size_t> unanswered_;
};

std::shared_ptr<wiretap> tap(const party& who, duration rtt) {
  auto made = std::make_shared<wiretap>(rtt);
  who.network().set_latency(rtt / 2);
  who.process().observers[UINT32_MAX] = [made, &l = who.on().l(), &proxy = who.network()](
                                            std::uint64_t connection, const wire_message& m) {
    made->see(l.now(), connection, m, proxy.server_of(connection));
  };
  return made;
}

// A release that ends with an error is recorded too, because it may be the slow call.
task<void> log_lone_cycle(party only, const wiretap& wire, duration rtt, request_log& log) {
  // Code that has just been loaded is slow.
  const time_point warm_at = only.on().in(300ms);
  for (int cycle = 0; cycle < 20 && only.on().l().now() < warm_at; ++cycle) {
    co_await only.take();
    co_await only.release();
  }
  // A release may send further requests after it has returned.
  co_await only.on().l().sleep_for(20ms + 2 * rtt);
  co_await only.take();
  const call_record acquire = only.last_call().record;
  co_await only.release();
  const call_record release = only.last_call().record;
  log.lone_began = acquire.began;
  log.acquire_took = acquire.ended - acquire.began;
  log.release_took = release.ended - release.began;
  wire.copy(acquire.began, acquire.ended, "acquire", log.lone);
  wire.copy(release.began, release.ended, "release", log.lone);
}

task<void> release_after(party holder, duration delay, call_ptr& release) {
  co_await holder.on().l().sleep_for(delay);
  release = holder.start(operation::release, patience, 0s);
}

task<void> log_handoff(party waiter, const wiretap& its_wire, duration rtt, request_log& log) {
  stage& s = waiter.on();
  const party holder = co_await s.join_rival({.is_victim = true});
  const std::shared_ptr<wiretap> holders_wire = tap(holder, rtt);
  co_await holder.take();
  // The waiter has time to settle, and the release is out of step with any round polling interval.
  call_ptr release;
  scope releasing{s.l()};
  releasing.spawn(release_after(holder, 137ms + 2 * log.acquire_took, release));
  std::exception_ptr failure;
  try {
    co_await waiter.take();
  } catch (...) {
    failure = std::current_exception();
  }
  co_await releasing.join();
  if (failure) std::rethrow_exception(failure);
  const time_point granted = waiter.last_call().record.ended;
  co_await holder.finish(release, patience);
  log.release_began = release->record.began;
  log.handoff_took = std::max<duration>(granted - log.release_began, 0s);
  holders_wire->copy(log.release_began, s.l().now(), "release", log.handoff);
  its_wire.copy(log.release_began, granted, "acquire", log.handoff);
  std::ranges::stable_sort(log.handoff, {}, &timed_message::sent);
  co_await waiter.release();
}

task<void> log_both(stage& s, duration rtt, request_log& log) {
  const party first = co_await s.join({.is_victim = true});
  const std::shared_ptr<wiretap> wire = tap(first, rtt);
  co_await log_lone_cycle(first, *wire, rtt, log);
  log.is_opaque = wire->is_opaque();
  if (has_rival(s.about()) && !log.lone.empty() && !log.is_opaque)
    co_await log_handoff(first, *wire, rtt, log);
}

// The marker comes before the first lock. Where keys are paths, a client would otherwise create
// their parents, which no wipe removes.
task<void> log_and_clean_up(bench& on, housekeeping::housekeeper& keeper, duration rtt,
                            request_log& log) {
  co_await on.prepare();
  keeper.start(on.l().now());
  co_await keeper.first_round();
  log.failure = keeper.stop_reason();
  std::exception_ptr failure;
  try {
    if (log.failure.empty()) {
      stage s(on);
      const stage::script both = [rtt, &log](stage& in) { return log_both(in, rtt, log); };
      const attempt result = co_await s.play(both);
      if (result.is != verdict::pass) log.failure = result.finding;
    }
  } catch (...) {
    failure = std::current_exception();
  }
  co_await on.close_sessions();
  co_await keeper.finish();
  co_await on.wipe();
  if (failure) std::rethrow_exception(failure);
}

}  // namespace

request_log log_requests(const subject& s, duration rtt, std::function<bool()> is_stopping,
                         const std::function<std::unique_ptr<server_admin>(loop&)>& make_admin) {
  constexpr std::uint32_t keys = 8;
  request_log log;
  std::string key_prefix;
  const real_clock clock;
  loop l{clock};
  try {
    bench own(l, s, keys, 1);
    key_prefix = fmt::format("{}lockmark:{}:", s.prefix, own.run_names().run);
    own.is_stopping = std::move(is_stopping);
    housekeeping::housekeeper keeper(l, make_admin ? make_admin(l) : nullptr);
    run_to_end(l, log_and_clean_up(own, keeper, rtt, log));
  } catch (const std::runtime_error& e) {
    log.failure = e.what();
  }
  const auto clean = [&](std::string& text) {
    for (auto at = text.find(key_prefix); !key_prefix.empty() && at != std::string::npos;
         at = text.find(key_prefix, at)) {
      text.erase(at, key_prefix.size());
    }
    text = without_logins(without_secrets(text, s.secrets));
  };
  clean(log.failure);
  for (auto* messages : {&log.lone, &log.handoff}) {
    for (timed_message& m : *messages) clean(m.text);
  }
  return log;
}

}  // namespace lockmark::audit
