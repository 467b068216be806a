#include "harness/analysis/diagnosis/interval_judge.hpp"

#include <algorithm>
#include <cmath>

#include "harness/analysis/factors.hpp"

namespace lockmark::run {

using check::least_unserved_ns;
using check::unserved_interval;
using check::unserved_scope;

namespace {

// The median of the releases that worked. Those that failed have usually waited for a timeout.
std::int64_t usual_release_ns(const result& r) {
  const stats::histogram& releases = r.totals[series::release];
  const auto failed = static_cast<double>(r.totals.counts.failed_releases());
  const auto all = static_cast<double>(releases.count());
  return failed < all ? releases.value_at_quantile((1 - (failed / all)) / 2) : 0;
}

// The time between two short requests shows nothing, unless more failures lie in between.
std::int64_t observed_ns(const unserved_interval& i) {
  const bool was_denied = static_cast<double>(i.denials + i.errors) >= check::least_denials;
  return was_denied ? i.length_ns() : i.waited_ns;
}

}  // namespace

interval_judge::interval_judge(const result& r, const progress_rules& rules)
    : run_(r), rules_(rules), faults_(fault_excuses(r)), usual_release_ns_(usual_release_ns(r)) {
  pauses_.push_back({0, r.window_start_ns});
  for (const freeze& f : r.totals.freezes) {
    pauses_.push_back({f.from_ns, f.until_ns()});
    if (r.job.participants > 0) pauses_.back().participant = static_cast<std::uint32_t>(f.worker);
    const auto is_cause = [&f](const excuse& e) {
      const std::int64_t middle_ns = f.from_ns + (f.for_ns / 2);
      return e.participant == f.worker && e.from_ns < middle_ns && middle_ns < e.until_ns;
    };
    if (std::ranges::none_of(faults_, is_cause)) stalls_.push_back(pauses_.back());
  }
}

std::int64_t interval_judge::remainder_ns(const unserved_interval& i, std::int64_t least_ns,
                                          std::vector<excuse> excuses, bool awaits_expiry) const {
  const std::int64_t usual_ns = least_ns + ordinary_delay_ns(i);
  if (i.length_ns() <= usual_ns) return 0;
  add_excuses(i, awaits_expiry, excuses);
  const std::int64_t excused_ns = covered_ns(std::move(excuses), i.from_ns, i.until_ns);
  const std::int64_t rest_ns = i.length_ns() - excused_ns;
  const double denials = static_cast<double>(std::max(i.denials, i.losses)) *
                         static_cast<double>(rest_ns) / static_cast<double>(i.length_ns());
  const std::int64_t shown_ns =
      std::round(denials) >= check::least_denials ? rest_ns : i.waited_ns - excused_ns;
  return shown_ns > usual_ns ? rest_ns : 0;
}

// The key was refused until the lease of its last hold expired, and no longer. A request that is
// simply ignored looks the same if it waits for one lease, but then the next one does not wait.
bool interval_judge::looks_leaked(const unserved_interval& i) const {
  const bool was_contested =
      i.winner_waited || static_cast<double>(i.requests) > check::least_denials;
  return may_be_leaked(i) && was_contested && i.errors == 0 && i.served_ns != 0 &&
         i.stray_ns == 0 &&
         i.served_ns <= i.released_ns + rules_.expiry().count() + expiry_error_ns(i) &&
         i.until_ns >= i.granted_ns + run_.job.lease.count() - expiry_error_ns(i) &&
         remainder_ns(i, 0) > 0;
}

bool interval_judge::shows_leaks(const std::vector<unserved_interval>& all) const {
  const bool forgets_grants = run_.job.key_count() > check::max_dense_keys;
  // A server that is silent for one lease blocks every key just as a leak would.
  unserved_interval outage;
  for (const unserved_interval& i : all) {
    if (i.scope == unserved_scope::all && i.length_ns() > outage.length_ns()) outage = i;
  }
  std::int64_t leaked_ns = 0;
  std::int64_t other_ns = 0;
  std::int64_t witnesses = 0;  // one silent request may simply have been slow
  for (const unserved_interval& i : all) {
    if (i.scope != unserved_scope::key || (i.granted_ns == 0 && forgets_grants)) continue;
    const bool is_in_outage =
        i.from_ns + check::prompt_ns + ordinary_delay_ns(i) > outage.from_ns &&
        i.from_ns < outage.until_ns;
    const bool was_silent = is_in_outage && i.refusals == 0;
    if (looks_leaked(i) && !was_silent) {
      leaked_ns += std::min(observed_ns(i), remainder_ns(i, 0));
      witnesses += i.refusals + (i.has_many_clients ? 2 : 1);
    }
    if (!may_be_leaked(i)) other_ns += remainder_ns(i, 0);
  }
  return witnesses > 1 &&
         leaked_ns >= std::max(check::least_leaked_ns, check::leak_dominance * other_ns);
}

// Among many keys, each may be blocked for only one short wait. These timeouts count together.
std::vector<unserved_interval> interval_judge::repeated_timeouts(
    std::vector<unserved_interval> all) const {
  std::erase_if(all, [this](const unserved_interval& i) {
    return i.scope != unserved_scope::key || i.denials == 0 || i.waited_ns <= check::prompt_ns ||
           remainder_ns(i, check::prompt_ns) == 0;
  });
  std::int64_t sum_ns = 0;
  for (const unserved_interval& i : all) sum_ns += std::min(i.waited_ns, remainder_ns(i, 0));
  const bool are_many = static_cast<double>(all.size()) >= check::least_denials;
  all.resize(are_many && sum_ns > least_unserved_ns
                 ? std::min(all.size(), check::most_progress_findings)
                 : 0);
  return all;
}

bool interval_judge::is_blockage(const unserved_interval& i) const {
  const std::int64_t ns = observed_ns(i);
  const std::int64_t usual_ns = least_unserved_ns + ordinary_delay_ns(i);
  return i.scope != unserved_scope::client && std::min(ns, i.length_ns()) > usual_ns &&
         ns - covered_ns(stalls_, i.from_ns, i.until_ns) > usual_ns;
}

bool interval_judge::may_follow_command(const unserved_interval& i) const {
  return std::ranges::any_of(faults_, [&i](const excuse& e) {
    return e.has_unknown_end() && e.from_ns < i.from_ns + least_unserved_ns;
  });
}

bool interval_judge::lasts_to_the_end(const unserved_interval& i) const {
  return i.until_ns >= run_.window_end_ns() - (i.served_ns == 0 ? least_unserved_ns : 0);
}

// An expiry excuses a wait only if the load has seen it happen.
bool interval_judge::is_finding(const unserved_interval& i,
                                const std::vector<excuse>& explained) const {
  const bool is_open = lasts_to_the_end(i) && i.requests > 0;
  return remainder_ns(i, least_unserved_ns, explained) > 0 ||
         (is_open && remainder_ns(i, least_unserved_ns, in_window(explained), false) > 0);
}

std::vector<excuse> interval_judge::in_window(std::vector<excuse> others) const {
  others.push_back({run_.window_end_ns(), window::never});
  return others;
}

std::int64_t interval_judge::ordinary_delay_ns(const unserved_interval& i) const {
  // In an outage, the latest release is slow because of the outage.
  const std::int64_t release_ns = i.scope == unserved_scope::all ? 0 : i.latency_ns;
  return rules_.ordinary_delay().count() +
         (check::releases_per_handoff * std::max(release_ns, usual_release_ns_));
}

std::int64_t interval_judge::expiry_error_ns(const unserved_interval& i) const {
  const auto drift_ns =
      std::llround(negligible_share * static_cast<double>(run_.job.lease.count()));
  return std::min<std::int64_t>(drift_ns, check::least_leaked_ns) +
         rules_.ordinary_delay().count() +
         (check::calls_per_expiry * std::max(i.latency_ns, usual_release_ns_));
}

bool interval_judge::may_be_leaked(const unserved_interval& i) const {
  if (i.scope != unserved_scope::key || i.released_ns == 0 || !rules_.can_leak()) return false;
  // A retry pause can make a grant late, but not early.
  const std::int64_t earliest_ns =
      i.granted_ns + run_.job.lease.count() - expiry_error_ns(i) + rules_.retry_pause().count();
  return (i.served_ns == 0 || i.served_ns >= earliest_ns) &&
         i.until_ns <= i.released_ns + rules_.expiry().count() + expiry_error_ns(i);
}

bool interval_judge::concerns(const excuse& e, const unserved_interval& i) const {
  if (!e.participant || i.scope == unserved_scope::all || i.instances == 0) return true;
  return (i.instances & instances_of(*e.participant, run_.job)) != 0;
}

void interval_judge::add_excuses(const unserved_interval& i, bool awaits_expiry,
                                 std::vector<excuse>& to) const {
  std::ranges::copy_if(pauses_, std::back_inserter(to), [&](auto& e) { return concerns(e, i); });
  // A client's interval leaves out its waits for keys that are known to be in doubt.
  const bool is_client = i.scope == unserved_scope::client;
  const std::int64_t expiry_ns =
      (is_client ? rules_.expiry() : rules_.abandoned_for(i.stray_ns != 0)).count();
  // An outage is reported even if a failed call explains it, unless a fault explains that call.
  bool excuses_doubt = i.scope != unserved_scope::all;
  for (const excuse& fault : faults_) {
    const bool is_delay = fault.delay_ns > 0;
    const bool fails_calls = !is_mild(duration{fault.delay_ns}, run_.job);
    const std::int64_t settled_ns =
        fault.until_ns + (is_delay ? fault.delay_ns : check::reconnect_ns);
    excuses_doubt |=
        fails_calls && i.doubt_from_ns <= settled_ns && i.doubt_until_ns >= fault.from_ns;
    // Until its next grant, a key may be locked by a release that a server's fault undid, or by
    // an acquire that a fault held back.
    const bool may_be_undone = !fault.participant && !is_delay && i.granted_ns <= fault.until_ns;
    const bool may_be_late =
        fails_calls && i.stray_ns >= fault.from_ns && i.granted_ns <= settled_ns;
    if (!fault.blocks_keys || (!may_be_late && !concerns(fault, i))) continue;
    const std::int64_t expired_ns =
        settled_ns + (awaits_expiry && (may_be_undone || may_be_late) ? expiry_ns : 0);
    // Otherwise a delay excuses one slow hand-off, however long it lasts.
    const std::int64_t handed_off_ns =
        std::max(fault.from_ns, i.from_ns) + (check::releases_per_handoff * fault.delay_ns);
    to.push_back({fault.from_ns,
                  is_delay && !may_be_late ? std::min(expired_ns, handed_off_ns) : expired_ns});
  }
  if (i.doubt_until_ns != 0 && excuses_doubt && awaits_expiry &&
      !(is_client && i.doubt_from_ns != 0)) {
    to.push_back({i.doubt_from_ns, i.doubt_until_ns + expiry_ns});
  }
}

}  // namespace lockmark::run
