// The sentences that open every capacity report.
#include <fmt/format.h>

#include "harness/base/lists.hpp"
#include "harness/capacity/report.hpp"
#include "harness/report/text.hpp"

namespace lockmark::capacity {

std::vector<std::string> answer_of(const findings& r) {
  const std::string objectives = joined(r.objectives, print_objective, " and ");
  if (!r.rate) {
    return {fmt::format("No rate has been confirmed for {} with {}.", r.what.lock, objectives)};
  }
  const auto per_s = [](double rate) { return report::rate_text(rate) + "/s"; };
  const char* const at_least =
      r.nothing_failed || r.limited_by_harness || r.generator_saturated ? "at least " : "";
  std::vector<std::string> lines{fmt::format("{} sustains {}{} with {}.", r.what.lock, at_least,
                                             per_s(r.rate->value), objectives)};
  if (r.trace) {
    const double headroom = r.rate->value / r.trace->rate_per_s;
    lines.push_back(fmt::format(
        "That is {:.{}f} times the traffic in the trace, which has {} from {:.0f} s to {:.0f} s.{}",
        headroom, headroom < 10 ? 2 : 1, per_s(r.trace->rate_per_s), r.trace->from_s, r.trace->to_s,
        headroom < 1 ? " There is no headroom." : ""));
  }
  if (!r.nothing_failed) {
    lines.push_back(fmt::format("The limit is about {} (95 % interval: {} to {}).",
                                per_s(r.estimate_per_s), per_s(r.rate->low), per_s(r.rate->high)));
  }
  if (r.limited_by_harness) {
    lines.emplace_back(
        "The load generator started attempts late, so the lock may sustain a higher rate. Add "
        "cores or use --agents.");
  } else if (!r.bottleneck.empty()) {
    lines.push_back(fmt::format("Bottleneck at full load: {}.", r.bottleneck));
  }
  return lines;
}

}  // namespace lockmark::capacity
