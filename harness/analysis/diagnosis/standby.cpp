#include "harness/analysis/diagnosis/standby.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/analysis/diagnosis/progress_rules.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/base/numerals.hpp"

namespace lockmark::run {
namespace {

double ns_after(const fault_finding& f, const result& r) {
  return 1e9 * (r.window_s() - f.at_s);
}

// Whether a holder that survived has lost its lock, without anybody taking it.
bool has_unclaimed_loss(const result& r) {
  const tally& n = r.totals.counts;
  const std::uint64_t lost =
      r.found.orphaned + std::max(n[counter::release_not_owner], n[counter::holds_stopped]);
  std::uint64_t claimed = 0;
  for (const fault_finding& f : r.faults) claimed += f.keys.size();
  return lost > std::max(claimed, r.found.orphaned) && r.violations() == 0;
}

// The fault after which the lock stayed without a holder, or else the one with the slowest
// takeover. Null if there is neither.
const fault_finding* worst_fault(const result& r) {
  const fault_finding* worst = nullptr;
  for (const fault_finding& f : r.faults) {
    if (!f.keys_never.empty()) return &f;
    if (f.recovery_ns && (worst == nullptr || f.recovery_ns > worst->recovery_ns)) worst = &f;
  }
  if (!has_unclaimed_loss(r)) return worst;
  const auto unclaimed =
      std::find_if(r.faults.rbegin(), r.faults.rend(), [](auto& f) { return f.keys.empty(); });
  return unclaimed == r.faults.rend() || r.job.clients_in_all() == 1 ? worst : &*unclaimed;
}

// Whether a holder survived the fault, but could not use its lock meanwhile.
bool disabled_a_holder(const fault_finding& f) {
  return f.disables_client &&
         (f.target == "holder" || (f.target == "participant" && !f.keys.empty()));
}

// The longest such fault that no standby took over from, if it was longer than every takeover. Its
// length is a lower bound of the time that a takeover needs.
const fault_finding* unanswered_fault(const result& r) {
  const fault_finding* const worst = worst_fault(r);
  const bool nobody_waited = r.found.chances == 0;
  if (nobody_waited || (worst != nullptr && !worst->recovery_ns)) return nullptr;
  const std::int64_t slowest_ns = worst == nullptr ? 0 : worst->recovery_ns.value_or(0);
  double longest_s = static_cast<double>(slowest_ns) / 1e9;
  const fault_finding* longest = nullptr;
  for (const fault_finding& f : r.faults) {
    if (!disabled_a_holder(f) || f.recovery_ns || f.for_s <= longest_s) continue;
    longest = &f;
    longest_s = f.for_s;
  }
  return longest;
}

std::string name_of(const fault_finding& f, const result& r) {
  return r.faults.size() == 1 ? "the fault" : fmt::format("the fault at {:.1f} s", f.at_s);
}

}  // namespace

std::optional<stats::quantile_ns> slowest_takeover(const result& r) {
  if (const fault_finding* const outage = unanswered_fault(r)) {
    return stats::quantile_ns{std::llround(1e9 * outage->for_s), true};
  }
  const fault_finding* const f = worst_fault(r);
  if (f == nullptr) return std::nullopt;
  return stats::quantile_ns{f->recovery_ns.value_or(std::llround(ns_after(*f, r))),
                            !f->recovery_ns};
}

std::string describe_takeover(const result& r) {
  if (r.job.faults.empty()) {
    return "none, because no fault stopped the holder; add one such as {do: kill, who: holder, at: "
           "2s}";
  }
  if (r.faults.empty()) return "none, because the run ended before its fault";
  if (const fault_finding* const outage = unanswered_fault(r)) {
    return fmt::format("none in the {} for which {} lasted, and the holder {}",
                       rough_duration_numeral(1e9 * outage->for_s).text(), name_of(*outage, r),
                       outage->keys.empty() ? "kept the lock" : "got the lock again");
  }
  const fault_finding* const f = worst_fault(r);
  if (f == nullptr) {
    const auto moved_keys = [](const fault_finding& each) { return !each.keys.empty(); };
    if (std::ranges::any_of(r.faults, moved_keys))
      return "none, because the holder got the lock again before any standby did";
    return r.found.orphaned > 0 ? "none, because no client was waiting for the dead holder's key"
                                : "none, because the holder kept the lock";
  }
  const std::string fault = name_of(*f, r);
  if (!f->recovery_ns) {
    return fmt::format("no standby got the lock in the {} after {}, although the holder {}",
                       rough_duration_numeral(ns_after(*f, r)).text(), fault,
                       f->keys_never.empty() ? "lost it" : "died");
  }
  return fmt::format("a standby got the lock {} after {}",
                     rough_duration_numeral(static_cast<double>(*f->recovery_ns)).text(), fault);
}

void judge_takeover(result& r) {
  if (!r.job.is_standby() || r.how != ending::complete) return;
  if (r.violations() > 0) return;
  if (r.progress.state() >= progress_state::expected) return;  // the final probe has explained it
  const fault_finding* const worst = worst_fault(r);
  if (worst == nullptr && r.found.orphaned > 0) r.shortfalls.push_back(msg<"no_standby">());
  if (worst == nullptr) return;
  const fault_finding& f = *worst;
  if (f.recovery_ns) return;

  // A library that polls may take a while to notice that the lock is free.
  const duration slack = std::chrono::seconds{2} + r.job.retry.least + r.job.retry.greatest;
  const duration waited{static_cast<std::int64_t>(ns_after(f, r))};
  const duration expected = f.predicted ? f.predicted->most.value_or(waited) : waited;
  if (f.keys_never.empty() || waited <= 2 * expected + slack) {
    return r.shortfalls.push_back(msg<"no_takeover_yet">(arg::ns(ns_after(f, r))));
  }
  const message why = msg<"stuck_standby">(arg::ns(ns_after(f, r)), arg::ns(expected.count()));
  add_finding(r.progress, {.key = *f.keys_never.begin(),
                           .state = progress_state::stuck,
                           .blocked_ns = waited.count(),
                           .allowed_ns = expected.count(),
                           .summary = why});
}

}  // namespace lockmark::run
