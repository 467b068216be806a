#include "harness/analysis/diagnosis/progress_rules.hpp"

#include <algorithm>

#include "harness/analysis/diagnosis/excuses.hpp"
#include "harness/api/external_session.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/job/faults/kind.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

// For a server to notice that a connection has closed, or for a sweeper's next pass.
constexpr duration cleanup_delay = 2s;
// Longer than a hand-off, also for a client library that polls.
constexpr duration slowest_handoff = 400ms;

features effective_features(const result& r, const lock_kind& lock, features assumed_expiry) {
  const declared_client client = declared_in(r.server_is);
  const bool is_declared = lock.takes_any_option && client.lists_features;
  if (assumed_expiry.empty() && !is_declared) return r.lock_has;
  const features named = client.has_watchdog ? client.has | feature::lease : client.has;
  if (named.has(feature::session_bound)) return named | feature::session_timeout;
  if (named.has(feature::lease) || named.has(feature::session_timeout)) return named;
  return named | assumed_expiry;
}

duration expiry_of(const result& r, features has) {
  duration longest = has.has(feature::session_bound) ? cleanup_delay : 0s;
  if (has.has(feature::lease)) {
    // Some locks add a lease for each nested acquire.
    longest = r.job.lease * static_cast<std::int64_t>(r.job.reentrancy);
  }
  if (has.has(feature::session_timeout)) {
    const faults::session_settings server = faults::session_settings_of(r.server_is);
    // A server that does not report its minimum usually has one of two ticks.
    const duration least = server.least > 0s ? server.least : 2 * server.tick;
    longest = std::max(longest, std::max(r.job.session_timeout, least) + server.tick);
  }
  return longest;
}

}  // namespace

progress_rules::progress_rules(const result& r, const lock_kind& lock, features assumed_expiry)
    : run_(r), has_(effective_features(r, lock, assumed_expiry)), expiry_(expiry_of(r, has_)) {
  for (const lock_option& o : lock.options) {
    const auto given = r.job.options.find(std::string(o.name));
    const std::string value(given == r.job.options.end() ? o.preset : given->second);
    if (!o.fair_value.empty() && value == o.fair_value) has_ = has_ | feature::fair;
    const auto length = config::parse_duration(value);
    if (!length || o.timing == option_timing::none) continue;
    longest_option_ = std::max(longest_option_, *length);
    if (o.timing == option_timing::sweeps) expiry_ = std::max(expiry_, *length + cleanup_delay);
    if (o.timing == option_timing::delays_calls) call_delay_ = *length;
  }
  // A lease that was granted under a shifted clock can outlast the fault by the shift.
  for (const faults::fault_plan& plan : faults::read_faults(r.job.faults)) {
    if (expiry_ > 0s && !plan.what->of_links()) expiry_ += std::chrono::abs(plan.by);
  }
  const auto note = [this](const excuse& e, bool is_fault) {
    if (is_fault) first_fault_ = std::min(first_fault_, from_ns(e.from_ns));
    disturbed_until_ = std::max(disturbed_until_, from_ns(e.until_ns));
  };
  for (const excuse& e : fault_excuses(r)) note(e, true);
  for (const mark& m : r.marks) {
    const bool is_fault = m.kind == "participant_died" || m.kind == "failover";
    if (m.is_of_job || (!is_fault && m.for_s < 1)) continue;
    const std::int64_t at_ns = time_in(r, m.at_s);
    note({at_ns, at_ns + static_cast<std::int64_t>(m.for_s * 1e9)}, is_fault);
  }
}

duration progress_rules::abandoned_for(bool by_waiter) const {
  constexpr duration for_good = 24h * 365;
  const bool may_lose_expiry = run_.promises == safety::none && !has_.has(feature::session_bound);
  if (expiry_ == 0s || may_lose_expiry) return for_good;
  // Every external client waits inside its call, whether or not it leaves anything on the server.
  const duration asleep{run_.client ? check::longest_hidden_pause_ns : 0};
  return asleep + allowance({.abandoned = has_.has(feature::fair) || (by_waiter && !run_.client)});
}

duration progress_rules::retry_pause() const {
  const tally& n = run_.totals.counts;
  return n[counter::tries] > n.attempts() ? run_.job.retry.longest_pause() : duration{};
}

duration progress_rules::ordinary_delay() const {
  duration delay = call_delay_ + retry_pause();
  if (run_.probe) delay += run_.probe->lone_acquire.value_or(0s);
  // An optimistic attempt does its work before the commit that counts as its grant.
  if (has_.has(feature::optimistic)) delay += duration{run_.totals[series::hold].max_ns()};
  return delay;
}

time_point progress_rules::since(const check::suspect_key& k) const {
  return std::max(from_ns(k.since_ns), disturbed_until_);
}

// Without sessions, an abandoned waiter's state expires by its wait time: a place in a fair queue
// after those of all earlier waiters, a partly acquired multi-lock after two waits.
duration progress_rules::allowance(const check::suspect_key& k) const {
  if (!k.abandoned || !has_.has(feature::lease) || has_.has(feature::session_bound)) return expiry_;
  if (has_.has(feature::fair)) {
    const auto waiters = std::min<std::uint64_t>(run_.job.clients_in_all(), 10'000);
    return expiry_ + run_.job.longest_wait() * static_cast<std::int64_t>(waiters);
  }
  return has_.has(feature::server_wait) ? std::max(expiry_, 2 * run_.job.longest_wait()) : expiry_;
}

time_point progress_rules::due(const check::suspect_key& k) const {
  return std::max(since(k) + allowance(k), from_ns(k.released_ns) + longest_option_);
}

time_point progress_rules::leak_expires(const check::suspect_key& k) const {
  return from_ns(k.released_ns) + expiry_ + slowest_handoff;
}

key_progress progress_rules::describe(
    const check::suspect_key& k, progress_state state,
    pattern<arg::count, arg::seconds, arg::seconds> summary) const {
  const std::int64_t blocked_ns = std::max<std::int64_t>(0, k.blocked_until_ns - to_ns(since(k)));
  const std::int64_t allowed_ns = std::max(allowance(k), longest_option_).count();
  return {k.key, state, blocked_ns, allowed_ns,
          summary(k.key, arg::ns(blocked_ns), arg::ns(allowed_ns))};
}

key_progress progress_rules::overdue(const check::suspect_key& k) const {
  // A leased lock that promises nothing, such as SETNX followed by EXPIRE, can lose its expiry.
  const bool unreliable_lease = run_.promises == safety::none && has_.has(feature::lease) &&
                                !has_.has(feature::session_bound);
  const bool follows_fault = first_fault_ <= from_ns(k.since_ns + check::reconnect_ns);
  if ((expiry_ == 0s || unreliable_lease) && (k.abandoned || follows_fault)) {
    return describe(k, progress_state::expected, msg<"stuck_expected">);
  }
  const bool reentered = k.reentered && from_ns(k.granted_ns) > since(k) + slowest_handoff;
  return describe(k, progress_state::stuck, reentered ? msg<"stuck_reentered"> : msg<"stuck">);
}

// A client that re-enters a leaked lock also extends its lease, so the leak ends one lease after
// the load. An unfair lock, in contrast, is free as soon as its last release is confirmed.
std::optional<key_progress> progress_rules::acquired(const check::suspect_key& k) const {
  const time_point blocked_until = from_ns(k.blocked_until_ns);
  const time_point granted = from_ns(k.granted_ns);
  const time_point released = from_ns(k.released_ns);
  // Redisson's write lock adds a lease on re-entry, and a waiter sleeps for the TTL that it saw.
  const bool nested = k.abandoned && has_.has(feature::reentrant);
  const duration overslept = nested ? run_.job.lease : 0s;
  const bool freed_by_expiry = blocked_until >= released + longest_option_ + slowest_handoff &&
                               blocked_until >= granted + run_.job.lease * 4 / 5 &&
                               blocked_until <= leak_expires(k) + overslept;
  if (!has_.has(feature::lease) || !freed_by_expiry || !k.reentered) return std::nullopt;
  // A waiter that may have slept through its retry pause does not show that the key was locked.
  const duration pause = run_.job.retry.longest_pause();
  if (k.retry_from_ns != 0 && blocked_until < from_ns(k.retry_from_ns) + pause + slowest_handoff) {
    return std::nullopt;
  }
  // An abandoned waiter would have blocked the owner too, so it adds nothing to the allowance.
  check::suspect_key leak = k;
  leak.abandoned = false;
  if (granted <= since(leak) + slowest_handoff ||
      blocked_until < since(leak) + allowance(leak) + 1s) {
    return std::nullopt;
  }
  return overdue(leak);
}

key_progress progress_rules::not_due(const check::suspect_key& k) const {
  return describe(k, progress_state::unconfirmed, msg<"progress_not_due">);
}

key_progress progress_rules::undecided(const check::suspect_key& k,
                                       const std::string& reason) const {
  key_progress found = not_due(k);
  found.summary = msg<"progress_undecided">(k.key, reason);
  return found;
}

void add_finding(progress_verdict& to, key_progress found) {
  const auto milder = [&](const key_progress& other) { return other.state < found.state; };
  const auto at = std::ranges::find_if(to.keys, milder);
  to.keys.insert(at, std::move(found));
  if (to.keys.size() > check::most_progress_findings) to.keys.pop_back();
}

progress_verdict judge_without_probe(const result& r, const lock_kind& lock, bool whole_history,
                                     const std::string& reason) {
  const progress_rules rules(r, lock);
  progress_verdict verdict;
  verdict.suspects = r.found.suspects.size();
  for (const check::suspect_key& k : r.found.suspects) {
    if (k.freed) {
      auto leak = rules.acquired(k);
      if (leak && whole_history) add_finding(verdict, std::move(*leak));
      continue;
    }
    // Without the handshake of an external client, a session cannot be ruled out.
    const time_point session_ends =
        from_ns(std::max(k.since_ns, k.released_ns)) + r.job.session_timeout;
    const time_point due = std::max(rules.due(k), session_ends) + cleanup_delay;
    const bool proven = whole_history && from_ns(k.blocked_until_ns) > due;
    add_finding(verdict, proven ? rules.overdue(k) : rules.undecided(k, reason));
  }
  return verdict;
}

}  // namespace lockmark::run
