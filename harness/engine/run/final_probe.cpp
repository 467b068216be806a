#include "harness/engine/run/final_probe.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "harness/analysis/diagnosis/progress_rules.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/measure/check/progress_thresholds.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t max_probe_clients = 4;
constexpr duration probe_login_within = 5s;
constexpr duration probe_tick = 200ms;
constexpr duration probe_retry_pause = 50ms;
// The limits of one acquire's wait; the upper one bounds the reaction to an interrupt.
constexpr duration min_probe_slice = 250ms;
constexpr duration max_probe_slice = 1s;
// A key is blocked only if it is refused for this long without an error or a stall of this host.
constexpr duration min_refused_for = 2s;
// Once there is a finding, more keys are probed only for this long.
constexpr duration more_keys_for = 3s;

class final_probe {
 public:
  final_probe(loop& l, const setup& s, const result& r)
      : loop_(l),
        setup_(s),
        rules_(r, s.lock, s.external.value_or(external_client{}).assumed_expiry),
        latency_(4 * std::max(s.job.rtt + s.job.rtt_jitter,
                              duration{r.totals[series::release].value_at_quantile(0.5)})),
        limit_(l.now() + max_probe_wait),
        last_key_by_(limit_),
        ticked_(l.now()),
        done_(l) {
    verdict_.suspects = r.found.suspects.size();
    for (const check::suspect_key& k : r.found.suspects) {
      if (!k.freed) {
        pending_.push_back(k);
      } else if (auto leak = rules_.acquired(k)) {
        add_finding(verdict_, std::move(*leak));
      }
    }
  }

  task<progress_verdict> run(std::function<void()> on_tick);

 private:
  task<void> tick(std::function<void()> on_tick);
  task<std::unique_ptr<session>> connect(std::uint32_t clients);
  task<void> probe_all();
  task<void> probe_keys(session& lock, std::uint32_t client);
  task<bool> probe_key(session& lock, std::uint32_t client, check::suspect_key k);
  task<void> confirm_one_by_one(session& lock);
  task<void> confirm_server_answers();
  bool is_blocked(const outcome<grant>& answer, const check::suspect_key& k) const;
  void record(const check::suspect_key& k, time_point refused_from, std::int64_t served_ns);
  duration lateness(const check::suspect_key& k, time_point replied) const;
  void notice_stall();
  bool interrupted() const { return setup_.interrupts != nullptr && *setup_.interrupts > 0; }

  loop& loop_;
  const setup& setup_;
  const progress_rules rules_;
  const duration latency_;  // ample time to acquire a free key
  const time_point limit_;
  time_point last_key_by_;
  time_point ticked_;
  time_point stalled_until_{};
  signal done_;
  std::uint32_t instances_ = 0;
  std::vector<check::suspect_key> pending_;
  std::vector<check::suspect_key> overdue_;
  progress_verdict verdict_;
};

task<progress_verdict> final_probe::run(std::function<void()> on_tick) {
  if (pending_.empty()) co_return verdict_;
  scope background{loop_};
  background.spawn(tick(std::move(on_tick)));
  try {
    co_await probe_all();
    if (!overdue_.empty()) co_await confirm_server_answers();
    for (const check::suspect_key& k : overdue_) add_finding(verdict_, rules_.overdue(k));
    if (verdict_.keys.empty() && verdict_.probed < pending_.size()) {
      add_finding(verdict_, rules_.undecided(pending_[verdict_.probed], "the probe ended early"));
    }
  } catch (const std::exception& e) {
    add_finding(verdict_, rules_.undecided(pending_.front(), e.what()));
  }
  done_.set();
  co_await background.join();
  co_return verdict_;
}

task<void> final_probe::tick(std::function<void()> on_tick) {
  while (true) {
    const bool done = co_await done_.wait_until(loop_.now() + probe_tick);
    if (done) break;
    notice_stall();
    on_tick();
  }
}

void final_probe::notice_stall() {
  const time_point now = loop_.now();
  if (now - ticked_ > max_probe_slice) stalled_until_ = now;
  ticked_ = now;
}

task<std::unique_ptr<session>> final_probe::connect(std::uint32_t clients) {
  instance who;
  who.number = static_cast<std::uint32_t>(setup_.job.instances) + instances_++;
  who.id = fmt::format("{}-{:04x}", setup_.run_id, who.number);
  who.clients = clients;
  who.session_timeout = setup_.job.session_timeout;
  who.lease = setup_.job.lease;
  who.login_within = probe_login_within;
  return setup_.behind.open(loop_, std::move(who), loop_.now() + probe_login_within);
}

task<void> final_probe::probe_all() {
  const auto clients = static_cast<std::uint32_t>(std::min(pending_.size(), max_probe_clients));
  const std::unique_ptr<session> lock = co_await connect(clients);
  scope probing{loop_};
  for (std::uint32_t c = 0; c < clients; ++c) probing.spawn(probe_keys(*lock, c));
  std::exception_ptr failure;
  try {
    co_await probing.join();
    if (clients > 1 && !setup_.external) co_await confirm_one_by_one(*lock);
  } catch (...) {
    failure = std::current_exception();
  }
  co_await lock->close();
  if (failure) std::rethrow_exception(failure);
}

// Probes of different keys can block each other, as InnoDB's gap locks do.
task<void> final_probe::confirm_one_by_one(session& lock) {
  const config::job& job = setup_.job;
  const std::vector<check::suspect_key> refused = std::exchange(overdue_, {});
  for (const check::suspect_key& k : refused) {
    request r{k.key,
              0,
              job.lease,
              loop_.now() + min_probe_slice + latency_,
              job.command_timeout,
              job.read_share >= 1};
    const auto answer = co_await lock.acquire(r);
    if (!answer.done()) {
      overdue_.push_back(k);
      continue;
    }
    std::erase_if(verdict_.probes, [&k](const auto& seen) { return seen.key == k.key; });
    record(k, loop_.now(), to_ns(loop_.now()));
    r.deadline = loop_.now() + job.command_timeout;
    [[maybe_unused]] const auto released = co_await lock.release(r);
  }
}

// Some client libraries report an outage as a timeout. A new connection tells the two apart.
task<void> final_probe::confirm_server_answers() {
  const std::unique_ptr<session> witness = co_await connect(1);
  co_await witness->close();
}

task<void> final_probe::probe_keys(session& lock, std::uint32_t client) {
  while (verdict_.probed < pending_.size() && loop_.now() < last_key_by_ && !interrupted()) {
    const check::suspect_key k = pending_[verdict_.probed++];
    const bool acquired = co_await probe_key(lock, client, k);
    if (acquired) continue;
    last_key_by_ = std::min(last_key_by_, loop_.now() + more_keys_for);
    // An external client may still be waiting for that key, and would not get to the next one.
    if (setup_.external) break;
  }
}

// An external client whose library has no timeout does not reply at all while it waits.
bool final_probe::is_blocked(const outcome<grant>& answer, const check::suspect_key& k) const {
  if (answer.refused()) return !answer.refused(refusal::unavailable);
  return answer.why_in_doubt() == doubt::deadline && k.granted_ns != 0 &&
         setup_.external.has_value();
}

void final_probe::record(const check::suspect_key& k, time_point refused_from,
                         std::int64_t served_ns) {
  const std::int64_t waited_ns =
      std::max<std::int64_t>(0, k.blocked_until_ns - to_ns(refused_from));
  verdict_.probes.push_back({.has_many_clients = true,
                             .winner_waited = true,
                             .key = k.key,
                             .from_ns = std::max(k.since_ns, k.released_ns),
                             .until_ns = k.blocked_until_ns,
                             .granted_ns = k.granted_ns,
                             .released_ns = k.released_ns,
                             .served_ns = served_ns,
                             .doubt_until_ns = k.abandoned ? k.since_ns : 0,
                             .stray_ns = k.abandoned ? k.since_ns : 0,
                             .waited_ns = waited_ns});
}

// The lease of a call in doubt starts when it reaches the server, which may be long after it
// failed. `replied`: since when the server has been replying to the probe.
duration final_probe::lateness(const check::suspect_key& k, time_point replied) const {
  if (!k.abandoned || k.reentered || rules_.overdue(k).state != progress_state::stuck) return 0s;
  return std::clamp<duration>(replied + rules_.expiry() - rules_.due(k), 0s,
                              duration{check::latest_arrival_ns});
}

task<bool> final_probe::probe_key(session& lock, std::uint32_t client, check::suspect_key k) {
  const config::job& job = setup_.job;
  request r{k.key, client, job.lease, {}, job.command_timeout, job.read_share >= 1};
  const time_point began = loop_.now();
  time_point answered_at = began;
  time_point refused_from = began;
  std::optional<time_point> replied;
  while (!interrupted()) {
    const time_point sent = loop_.now();
    time_point due = rules_.due(k);
    if (sent >= due + max_probe_slice) due += lateness(k, replied.value_or(sent));
    const duration slice = sent < due ? due - sent : max_probe_slice;
    r.deadline = sent + std::clamp(slice, min_probe_slice, max_probe_slice) + latency_;
    const auto answer = co_await lock.acquire(r);
    notice_stall();
    const time_point now = loop_.now();
    if (answer.done()) {
      const bool waited = now - sent > 2 * probe_retry_pause + latency_ && stalled_until_ < sent;
      if (waited) k.blocked_until_ns = to_ns(now);
      // Clients that the lock merely ignored may have timed out just one lease after a grant.
      const bool saw_expiry = from_ns(k.blocked_until_ns) > began || rules_.is_reentrant();
      if (auto leak = rules_.acquired(k); leak && saw_expiry)
        add_finding(verdict_, std::move(*leak));
      record(k, refused_from, to_ns(now));
      r.deadline = now + job.command_timeout;
      // If this fails, the run's clean-up removes the lock.
      [[maybe_unused]] const auto released = co_await lock.release(r);
      co_return true;
    }
    if (is_blocked(answer, k)) {
      answered_at = now;
      if (!replied) replied = now;
      k.blocked_until_ns = to_ns(now);
    } else {
      // The failed call may have taken the lock, and a restarted server renews every session.
      refused_from = now;
      replied.reset();
      k.since_ns = to_ns(now);
      if (now - answered_at > min_refused_for || rules_.due(k) > limit_) break;
    }
    refused_from = std::max(refused_from, stalled_until_);
    if (sent >= due &&
        now >= rules_.due(k) + lateness(k, replied.value_or(now)) + max_probe_slice &&
        now - refused_from >= min_refused_for) {
      overdue_.push_back(k);
      record(k, refused_from, 0);
      co_return false;
    }
    const time_point leak_expires = rules_.leak_expires(k);
    const bool can_confirm_leak = k.reentered && now < leak_expires && leak_expires <= limit_;
    if (due > limit_ && !can_confirm_leak) {
      add_finding(verdict_, rules_.not_due(k));
      record(k, refused_from, 0);
      co_return false;
    }
    if (now > limit_ + 2 * min_refused_for) break;
    co_await loop_.sleep_until(std::max(now, sent + probe_retry_pause));
  }
  add_finding(verdict_, rules_.undecided(k, interrupted() ? "the probe was interrupted"
                                                          : "the probe got no reply"));
  co_return false;
}

}  // namespace

task<progress_verdict> probe_suspects(loop& l, const setup& s, const result& r,
                                      std::function<void()> on_tick) {
  final_probe probe(l, s, r);
  auto running = probe.run(std::move(on_tick));
  co_return co_await std::move(running);
}

}  // namespace lockmark::run
