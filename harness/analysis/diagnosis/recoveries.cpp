#include "harness/analysis/diagnosis/recoveries.hpp"

#include <algorithm>

#include "harness/analysis/diagnosis/excuses.hpp"

namespace lockmark::run {
namespace {

bool can_explain(const result& r, const fault_finding& f, const check::unserved_interval& i) {
  const std::int64_t at_ns = time_in(r, f.at_s);
  const std::int64_t end_ns = time_in(r, f.at_s + f.for_s) + check::prompt_ns;
  if (is_mild(duration{f.delay_ns}, r.job) || i.until_ns <= at_ns) return false;
  if (f.participant) {  // the victim's own waits are the fault itself
    const std::uint64_t victims = instances_of(*f.participant, r.job);
    if ((i.waiters & ~victims) == 0 || r.job.has_private_keys()) return false;
  }
  const bool follows_lost_call = i.doubt_from_ns <= end_ns &&
                                 i.doubt_until_ns + check::prompt_ns >= at_ns &&
                                 i.from_ns < end_ns + r.progress.expiry_ns;
  const bool may_act_later = !f.participant && f.for_s == 0;
  return follows_lost_call || i.from_ns < end_ns + (may_act_later ? check::reconnect_ns : 0);
}

// The key was blocked until the first time, and granted at the second, or never if that is 0.
void extend_recovery(const result& r, fault_finding& f, std::uint32_t key, std::int64_t blocked_ns,
                     std::int64_t served_ns) {
  const std::int64_t at_ns = time_in(r, f.at_s);
  f.blocked_ns = std::max(f.blocked_ns, blocked_ns - at_ns);
  f.recovery_ns = std::max({f.recovery_ns.value_or(0), served_ns - at_ns, f.blocked_ns});
  f.keys.insert(key);
  if (served_ns == 0) f.keys_never.insert(key);
  if (!f.keys_never.empty()) f.recovery_ns.reset();
}

// Unless the probe found the key locked, it was free by `free_by_ns`.
void add_probed_key(const result& r, fault_finding& f, std::uint32_t key,
                    std::int64_t free_by_ns = window::never) {
  const auto probed = std::ranges::find(r.progress.probes, key, &check::unserved_interval::key);
  if (probed == r.progress.probes.end()) {
    extend_recovery(r, f, key, 0, free_by_ns == window::never ? 0 : free_by_ns);
  } else if (probed->waited_ns > 0) {
    extend_recovery(r, f, key, probed->until_ns, probed->served_ns);
  } else {
    extend_recovery(r, f, key, 0, std::min(probed->served_ns, free_by_ns));
  }
}

void add_blockage(result& r, const check::unserved_interval& i) {
  const auto explains = [&](const fault_finding& f) {
    return can_explain(r, f, i) && time_in(r, f.at_s) < i.from_ns + check::prompt_ns;
  };
  const auto f = std::find_if(r.faults.rbegin(), r.faults.rend(), explains);
  if (f == r.faults.rend()) return;
  // A call in doubt may wait for its reply long after the server is back.
  const bool ends_in_doubt = i.stray_ns == i.until_ns;
  const std::int64_t until_ns =
      ends_in_doubt
          ? std::max(i.from_ns, i.until_ns - (r.job.longest_wait() + r.job.command_timeout).count())
          : i.until_ns;
  // The theory was compared with the first grants.
  if (f->recovery_ns && until_ns - time_in(r, f->at_s) > *f->recovery_ns && f->predicted) {
    const duration took{until_ns - time_in(r, f->at_s)};
    f->agrees = faults::agrees(*f->predicted, took, took);
  }
  if (i.served_ns != 0) return extend_recovery(r, *f, i.key, until_ns, i.served_ns);
  extend_recovery(r, *f, i.key, until_ns, until_ns);
  const bool is_open = i.until_ns + check::prompt_ns >= r.window_end_ns();
  add_probed_key(r, *f, i.key, is_open ? window::never : r.found.last_end_ns);
}

// The grants of a client that re-enters a leaked lock are no recovery.
void add_reentered_key(result& r, const check::suspect_key& k) {
  const auto found = std::ranges::find(r.progress.keys, k.key, &key_progress::key);
  if (found == r.progress.keys.end() || found->state != progress_state::stuck) return;
  const auto f = std::find_if(r.faults.rbegin(), r.faults.rend(), [&](const fault_finding& each) {
    return !each.is_harmless && time_in(r, each.at_s) <= k.since_ns;
  });
  if (f != r.faults.rend()) extend_recovery(r, *f, k.key, k.granted_ns, 0);
}

}  // namespace

void complete_recoveries(result& r, const std::vector<check::unserved_interval>& blockages,
                         duration expiry) {
  if (r.job.is_standby()) return;
  for (const check::unserved_interval& i : blockages) add_blockage(r, i);
  for (const check::suspect_key& k : r.found.suspects) {
    if (k.reentered && k.abandoned) add_reentered_key(r, k);
  }
  for (fault_finding& f : r.faults) {
    for (const std::uint32_t key : f.unasked_keys) add_probed_key(r, f, key);
    for (const check::grant_stamp& next : f.doubted_keys) {
      const std::int64_t locked_ns = std::max(next.doubt_ns, time_in(r, f.at_s + f.for_s));
      const std::int64_t expired_ns =
          expiry > duration{} ? locked_ns + expiry.count() : window::never;
      next.at_ns == window::never
          ? add_probed_key(r, f, next.key, expired_ns)
          : extend_recovery(r, f, next.key, 0, std::min(next.at_ns, expired_ns));
    }
  }
}

}  // namespace lockmark::run
