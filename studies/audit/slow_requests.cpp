#include "studies/audit/slow_requests.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/api/server_admin.hpp"
#include "harness/base/async/cleanup.hpp"
#include "harness/base/process/interrupts.hpp"
#include "harness/base/redact.hpp"
#include "harness/base/strings.hpp"
#include "harness/engine/housekeeping/housekeeper.hpp"
#include "harness/output/text/text.hpp"
#include "runner/jobs/run_names.hpp"
#include "runner/servers/admins.hpp"
#include "studies/audit/audit_subject.hpp"
#include "studies/audit/stage/stage.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;

struct timed_message {
  std::string call;  // "acquire" or "release"
  std::string server;
  std::string text;
  bool is_notification = false;
  time_point sent{};
  std::optional<duration> took{};  // unset if it got no reply
};

struct request_log {
  std::string failure{};   // why the log is missing or incomplete
  bool is_opaque = false;  // the traffic is encrypted, or its protocol unknown

  std::vector<timed_message> lone{};
  time_point lone_began{};
  duration acquire_took{};
  duration release_took{};

  // The holder's release, and the waiter's acquire from shortly before it.
  std::vector<timed_message> handoff{};
  time_point release_began{};
  duration handoff_took{};  // from then until the waiter's grant; 0 if it did not happen
};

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

std::shared_ptr<wiretap> tap(const audit::party& who, duration rtt) {
  auto made = std::make_shared<wiretap>(rtt);
  who.network().set_latency(rtt / 2);
  who.process().observers[UINT32_MAX] = [made, &l = who.on().l(), &proxy = who.network()](
                                            std::uint64_t connection, const wire_message& m) {
    made->see(l.now(), connection, m, proxy.server_of(connection));
  };
  return made;
}

// A release that ends with an error is recorded too, because it may be the slow call.
task<void> log_lone_cycle(audit::party only, const wiretap& wire, duration rtt, request_log& log) {
  // Code that has just been loaded is slow.
  const time_point warm_at = only.on().in(300ms);
  for (int cycle = 0; cycle < 20 && only.on().l().now() < warm_at; ++cycle) {
    co_await only.take();
    co_await only.release();
  }
  // A release may send further requests after it has returned.
  co_await only.on().l().sleep_for(20ms + 2 * rtt);
  co_await only.take();
  const audit::call_record acquire = only.last_call().record;
  co_await only.release();
  const audit::call_record release = only.last_call().record;
  log.lone_began = acquire.began;
  log.acquire_took = acquire.ended - acquire.began;
  log.release_took = release.ended - release.began;
  wire.copy(acquire.began, acquire.ended, "acquire", log.lone);
  wire.copy(release.began, release.ended, "release", log.lone);
}

task<void> release_after(audit::party holder, duration delay, audit::call_ptr& release) {
  co_await holder.on().l().sleep_for(delay);
  release = holder.start(audit::operation::release, audit::patience, 0s);
}

task<void> log_handoff(audit::party waiter, const wiretap& its_wire, duration rtt,
                       request_log& log) {
  audit::stage& s = waiter.on();
  const audit::party holder = co_await s.join_rival({.is_victim = true});
  const std::shared_ptr<wiretap> holders_wire = tap(holder, rtt);
  co_await holder.take();
  // The waiter has time to settle, and the release is out of step with any round polling interval.
  audit::call_ptr release;
  scope releasing{s.l()};
  releasing.spawn(release_after(holder, 137ms + 2 * log.acquire_took, release));
  const auto join = [&releasing] { return releasing.join(); };
  co_await with_cleanup(waiter.take(), join);
  const time_point granted = waiter.last_call().record.ended;
  co_await holder.finish(release, audit::patience);
  log.release_began = release->record.began;
  log.handoff_took = std::max<duration>(granted - log.release_began, 0s);
  holders_wire->copy(log.release_began, s.l().now(), "release", log.handoff);
  its_wire.copy(log.release_began, granted, "acquire", log.handoff);
  std::ranges::stable_sort(log.handoff, {}, &timed_message::sent);
  co_await waiter.release();
}

task<void> log_both(audit::stage& s, duration rtt, request_log& log) {
  const audit::party first = co_await s.join({.is_victim = true});
  const std::shared_ptr<wiretap> wire = tap(first, rtt);
  co_await log_lone_cycle(first, *wire, rtt, log);
  log.is_opaque = wire->is_opaque();
  if (audit::has_rival(s.about()) && !log.lone.empty() && !log.is_opaque)
    co_await log_handoff(first, *wire, rtt, log);
}

// The marker comes before the first lock. Where keys are paths, a client would otherwise create
// their parents, which no wipe removes.
task<void> log_and_clean_up(audit::bench& on, housekeeping::housekeeper& keeper, duration rtt,
                            request_log& log) {
  co_await on.prepare();
  keeper.start(on.l().now());
  co_await keeper.first_round();
  log.failure = keeper.stop_reason();
  std::exception_ptr failure;
  try {
    if (log.failure.empty()) {
      audit::stage s(on);
      const audit::stage::script both = [rtt, &log](audit::stage& in) {
        return log_both(in, rtt, log);
      };
      const audit::attempt result = co_await s.play(both);
      if (result.is != audit::verdict::pass) log.failure = result.finding;
    }
  } catch (...) {
    failure = std::current_exception();
  }
  co_await on.close_sessions();
  co_await keeper.finish();
  co_await on.wipe();
  if (failure) std::rethrow_exception(failure);
}

// Uses keys of its own, and removes them. The proxy adds `rtt` to each round trip.
// `make_admin` marks the keys as in use on a user's server, and may be empty.
request_log log_requests(const audit::subject& s, duration rtt, std::function<bool()> is_stopping,
                         const std::function<std::unique_ptr<server_admin>(loop&)>& make_admin) {
  constexpr std::uint32_t keys = 8;
  request_log log;
  std::string key_prefix;
  const real_clock clock;
  loop l{clock};
  try {
    audit::bench own(l, s, keys, 1);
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
    text = without_logins(lockmark::without_secrets(text, s.secrets));
  };
  clean(log.failure);
  for (auto* messages : {&log.lone, &log.handoff}) {
    for (timed_message& m : *messages) clean(m.text);
  }
  return log;
}

std::string time_phrase(duration d) {
  return report::duration_text(d.count());
}

std::string shortened(const std::string& text, std::size_t longest) {
  return text.size() <= longest ? text : text.substr(0, longest - 3) + "...";
}

std::string request_phrase(const timed_message& m) {
  constexpr std::size_t longest = 60;
  return fmt::format("\"{}\" on {}", shortened(m.text, longest), m.server);
}

// Requests to several servers may overlap.
duration time_in_requests(const std::vector<timed_message>& in_order) {
  duration sum{};
  time_point counted_until{};
  for (const timed_message& m : in_order) {
    const time_point end = m.sent + m.took.value_or(duration{});
    sum += std::max(end - std::max(m.sent, counted_until), duration{});
    counted_until = std::max(counted_until, end);
  }
  return sum;
}

std::string explain_call(const request_log& log, std::string_view call, duration took) {
  std::vector<timed_message> requests = log.lone;
  std::erase_if(requests, [call](const timed_message& m) { return m.call != call || !m.took; });
  const std::string whole = fmt::format("of a lone {}'s {}", call, time_phrase(took));
  const duration in_requests = time_in_requests(requests);
  if (requests.empty() || 2 * in_requests < took) {
    return fmt::format("requests take only {} {}; the rest is spent inside the client",
                       time_phrase(in_requests), whole);
  }
  // Requests that are pipelined behind a slow one take as long as it does.
  const duration longest =
      std::ranges::max(requests, {}, &timed_message::took).took.value_or(duration{});
  const timed_message& slowest = *std::ranges::find_if(
      requests, [longest](const timed_message& m) { return m.took >= longest * 19 / 20; });
  if (3 * longest >= 2 * in_requests) {
    return fmt::format("{} takes {} {}", request_phrase(slowest), time_phrase(longest), whole);
  }
  return fmt::format("{} take {} {}; the slowest is {}, with {}",
                     counted(requests.size(), "request"), time_phrase(in_requests), whole,
                     request_phrase(slowest), time_phrase(longest));
}

// Names the step that took most of the time after the release. `usual_ns`: the run's mean delay.
std::string explain_handoff(const request_log& log, double usual_ns) {
  const std::string whole = "one hand-off took " + time_phrase(log.handoff_took);
  if (4 * static_cast<double>(log.handoff_took.count()) < usual_ns) {
    return whole + ", so it does not show the delay";
  }
  const auto release = std::ranges::find(log.handoff, "release", &timed_message::call);
  if (release != log.handoff.end() && 2 * (release->sent - log.release_began) >= log.handoff_took) {
    return fmt::format("{}, because the holder sent {} only {} after its release began", whole,
                       request_phrase(*release), time_phrase(release->sent - log.release_began));
  }
  time_point quiet_since = log.release_began;
  for (const timed_message& m : log.handoff) {
    if (m.call != "acquire") continue;
    const time_point begin = std::max(m.sent, log.release_began);
    const time_point end = m.sent + m.took.value_or(duration{});
    if (2 * (begin - quiet_since) >= log.handoff_took) {
      return fmt::format("{}, and the waiter woke late: it had no traffic for {} before {}", whole,
                         time_phrase(begin - quiet_since), request_phrase(m));
    }
    if (2 * (end - begin) >= log.handoff_took) {
      return fmt::format("{}, and the waiter spent {} in {}", whole, time_phrase(end - begin),
                         request_phrase(m));
    }
    quiet_since = std::max(quiet_since, end);
  }
  const duration after_last = log.release_began + log.handoff_took - quiet_since;
  if (2 * after_last < log.handoff_took) return whole + ", and no single step dominates it";
  return fmt::format("{}, and the waiter's acquire returned {} after its last message", whole,
                     time_phrase(after_last));
}

std::string explain_log(const request_log& log, const run::result& r) {
  const run::cause_kind kind = r.bottleneck ? r.bottleneck->kind : run::cause_kind::none;
  if (log.is_opaque)
    return "the traffic cannot be read, because it is encrypted or its protocol is unknown";
  if (log.lone.empty() && log.failure.empty()) {
    return "the traffic cannot be read, because the client did not use the address of lockmark's "
           "proxy";
  }
  if (log.lone.empty() || (kind == run::cause_kind::late_wake && log.handoff_took == duration{})) {
    return "the requests could not be recorded" + (log.failure.empty() ? "" : ": " + log.failure);
  }
  if (kind == run::cause_kind::late_wake)
    return explain_handoff(log, r.found.waits.handoff_ns / std::max(1.0, r.found.waits.handoffs));
  if (kind == run::cause_kind::slow_release) return explain_call(log, "release", log.release_took);
  return explain_call(log, "acquire", log.acquire_took);
}

std::vector<stored::request> request_records(const std::vector<timed_message>& all,
                                             time_point origin) {
  constexpr std::size_t most_messages = 30;
  constexpr std::size_t longest_text = 120;
  std::vector<stored::request> list;
  for (const timed_message& m : all) {
    if (list.size() == most_messages) break;
    list.push_back(
        {.call = std::string(m.call),
         .at_ns = static_cast<double>((m.sent - origin).count()),
         .duration_ns = m.took.transform([](duration d) { return stored::time_value{d.count()}; }),
         .notification = m.is_notification,
         .server = m.server,
         .text = shortened(m.text, longest_text)});
  }
  return list;
}

// A Sentinel or a cluster names its primaries itself. The run has read their CPU use by address.
void add_discovered_servers(const run::result& r, audit::subject& s) {
  for (const auto& counter : r.server) {
    std::string_view name = counter.first;
    if (take_prefix(name, "cpu_us.") && !name.starts_with('[')) s.hidden_servers.emplace_back(name);
  }
}

std::optional<request_log> log_of(const catalogue& known, resolved_target& where,
                                  const run::result& r) {
  if (!r.has_server) return std::nullopt;
  config::job job = r.job;
  audit::subject s = audit_subject(known, where, job);
  if (s.in_process) return std::nullopt;
  if (config::parse_target(s.target).value().tls.on) return request_log{.is_opaque = true};
  s.new_run_id = [id = new_run_id()] { return id; };
  if (s.hidden_servers.empty()) add_discovered_servers(r, s);
  const admin_maker make_admin = admin_for(where, job, s.new_run_id());
  return log_requests(s, job.rtt, [] { return interrupts() > 0; }, make_admin);
}

}  // namespace

bool should_record_requests(const run::result& r) {
  return r.bottleneck && r.bottleneck->is_in_requests && r.how == run::ending::complete &&
         r.job.faults.empty() && interrupts() == 0;
}

stored::waits_section::requests_section record_requests(const catalogue& known,
                                                        resolved_target& where,
                                                        const run::result& r) {
  const std::optional<request_log> found = log_of(known, where, r);
  const request_log log = found.value_or(request_log{});
  const std::string text =
      found ? explain_log(log, r)
            : "the traffic cannot be read, because the target has no TCP address";
  return {.text = text,
          .lone = log.is_opaque ? std::vector<stored::request>{}
                                : request_records(log.lone, log.lone_began),
          .handoff = request_records(log.handoff, log.release_began)};
}

}  // namespace lockmark::cli
