#include "harness/result/standby.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/result/phrases.hpp"
#include "harness/result/progress_rules.hpp"

namespace lockmark::run {
namespace {

double ns_after(const fault_finding& f, const result& r) {
  return 1e9 * (r.window_s() - f.at_s);
}

// Null if no fault took a key from its holder.
const fault_finding* worst_fault(const result& r) {
  const auto severity = [](const fault_finding& f) {
    return std::pair(f.keys_never > 0, f.recovery_ns.value_or(0));
  };
  const auto worst = std::ranges::max_element(r.faults, {}, severity);
  return worst == r.faults.end() || worst->keys == 0 ? nullptr : &*worst;
}

}  // namespace

std::optional<stats::quantile_ns> slowest_takeover(const result& r) {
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
  const fault_finding* const f = worst_fault(r);
  if (f == nullptr) {
    return r.found.orphaned > 0 ? "none, because no client was waiting for the dead holder's key"
                                : "none, because the holder kept the lock";
  }
  const std::string fault =
      r.faults.size() == 1 ? "the fault" : fmt::format("the fault at {:.1f} s", f->at_s);
  if (!f->recovery_ns) {
    return fmt::format("no standby got the lock in the {} after {}, which killed the holder",
                       rough_time(ns_after(*f, r)), fault);
  }
  return fmt::format("a standby got the lock {} after {}",
                     rough_time(static_cast<double>(*f->recovery_ns)), fault);
}

void judge_takeover(result& r) {
  if (!r.job.is_standby() || r.how != ending::complete) return;
  if (r.found.orphaned == 0 || r.violations() > 0) return;
  if (r.progress.state() >= progress_state::expected) return;  // the final probe has explained it
  const fault_finding* const worst = worst_fault(r);
  if (worst == nullptr) return r.shortfalls.push_back({"no_standby", {}});
  const fault_finding& f = *worst;
  if (f.recovery_ns) return;

  // A library that polls may take a while to notice that the lock is free.
  const duration slack = std::chrono::seconds{2} + r.job.retry.least + r.job.retry.greatest;
  const duration waited{static_cast<std::int64_t>(ns_after(f, r))};
  const std::optional<duration> expected = f.predicted ? f.predicted->most : std::nullopt;
  if (!expected || waited <= 2 * *expected + slack || r.found.unserved.empty()) {
    return r.shortfalls.push_back({"no_takeover_yet", {rough_time(ns_after(f, r))}});
  }
  const message why{
      "stuck_standby",
      {rough_time(ns_after(f, r)), rough_time(static_cast<double>(expected->count()))}};
  add_finding(r.progress, {.key = r.found.unserved.front().key,
                           .state = progress_state::stuck,
                           .blocked_ns = waited.count(),
                           .allowed_ns = expected->count(),
                           .summary = why});
}

}  // namespace lockmark::run
