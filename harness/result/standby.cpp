#include "harness/result/standby.hpp"

#include <fmt/format.h>

#include "harness/result/phrases.hpp"
#include "harness/result/progress_rules.hpp"

namespace lockmark::run {
namespace {

double ns_after_fault(const result& r) {
  return 1e9 * (r.window_s() - r.faults.front().at_s);
}

}  // namespace

std::string describe_takeover(const result& r) {
  if (r.job.faults.empty()) {
    return "none, because no fault stopped the holder; add one such as {do: kill, who: holder, at: "
           "2s}";
  }
  if (r.faults.empty()) return "none, because the run ended before its fault";
  const fault_finding& f = r.faults.front();
  if (f.recovery_ns) {
    return fmt::format("a standby got the lock {} after the fault",
                       rough_time(static_cast<double>(*f.recovery_ns)));
  }
  if (f.keys == 0)
    return "none, because the fault hit no holder for whose key a client was waiting";
  return fmt::format("no standby got the lock in the {} after the {}",
                     rough_time(ns_after_fault(r)),
                     r.found.orphaned > 0 ? "holder died" : "fault, which the holder survived");
}

void judge_takeover(result& r) {
  if (!r.job.is_standby() || r.how != ending::complete || r.faults.empty()) return;
  const fault_finding& f = r.faults.front();
  if (f.recovery_ns || r.found.orphaned == 0 || r.violations() > 0) return;
  if (r.progress.state() >= progress_state::expected) return;  // the final probe has explained it
  if (f.keys == 0) return r.shortfalls.push_back({"no_standby", {}});

  // A library that polls may take a while to notice that the lock is free.
  const duration slack = std::chrono::seconds{2} + r.job.retry.least + r.job.retry.greatest;
  const duration waited{static_cast<std::int64_t>(ns_after_fault(r))};
  const std::optional<duration> expected = f.predicted ? f.predicted->most : std::nullopt;
  if (!expected || waited <= 2 * *expected + slack || r.found.unserved.empty()) {
    return r.shortfalls.push_back({"no_takeover_yet", {rough_time(ns_after_fault(r))}});
  }
  const message why{
      "stuck_standby",
      {rough_time(ns_after_fault(r)), rough_time(static_cast<double>(expected->count()))}};
  add_finding(r.progress, {.key = r.found.unserved.front().key,
                           .state = progress_state::stuck,
                           .blocked_ns = waited.count(),
                           .allowed_ns = expected->count(),
                           .summary = why});
}

}  // namespace lockmark::run
