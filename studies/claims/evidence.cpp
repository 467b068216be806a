#include "studies/claims/evidence.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "harness/base/lists.hpp"
#include "harness/output/rows/caveats.hpp"

namespace lockmark::claims {
namespace {

bool took_place(const report::recorded_run& r) {
  return r.run.complete && !r.verdict.incomplete;
}

bool is_violated(const report::recorded_run& r) {
  return r.violations() > 0;
}

bool has_valid_timings(const report::recorded_run& r) {
  return took_place(r) && r.verdict.valid == true;
}

// Violations count even if the run is INVALID.
bool is_evidence(const report::recorded_run& r) {
  return took_place(r) || is_violated(r);
}

// A gap or a recovery takes as long as a fault or a timeout, whatever the load generator's speed.
bool is_bound_in(const report::recorded_run& r, const report::figure& what) {
  if (what.name == "recovery" || what.name == "longest_gap") return false;
  return !r.verdict.bound.empty() && report::affected_metrics_of(r).includes(what);
}

}  // namespace

std::string show(const figure& f, const report::figure& of) {
  const auto one = [&of](double value) { return report::value_text(of, value); };
  std::string median = one(f.median());
  if (f.may_be_lower) median.insert(0, "at most ");
  if (f.may_be_higher) median.insert(0, "at least ");
  if (f.values.size() == 1) return median;
  return fmt::format("{} ({} to {})", median, one(f.values.front()), one(f.values.back()));
}

const std::vector<report::recorded_run>& evidence::of_label(std::string_view label) const {
  static const std::vector<report::recorded_run> none;
  const auto found = runs_.find(label);
  return found == runs_.end() ? none : found->second;
}

std::optional<figure> evidence::of(std::string_view label, const report::figure& what) const {
  std::vector<double> values;
  bool all_are_bounds = true;
  bool any_refused = false;
  for (const auto& r : of_label(label)) {
    const bool is_timed = what.in == report::unit::time || what.in == report::unit::rate ||
                          what.name == "success_rate";
    if (is_timed ? !has_valid_timings(r) : !took_place(r)) continue;
    const auto read = report::read_figure(what, r);
    if (!read.value) return std::nullopt;
    values.push_back(*read.value);
    any_refused = any_refused || read.refused;
    all_are_bounds = all_are_bounds && is_bound_in(r, what);
  }
  if (values.empty()) return std::nullopt;
  std::ranges::sort(values);
  return figure{.values = std::move(values),
                .may_be_lower = all_are_bounds && what.in == report::unit::time,
                .may_be_higher = any_refused || (all_are_bounds && what.in == report::unit::rate)};
}

std::uint64_t evidence::violated_runs(std::string_view label) const {
  return static_cast<std::uint64_t>(std::ranges::count_if(of_label(label), is_violated));
}

std::uint64_t evidence::runs(std::string_view label) const {
  return static_cast<std::uint64_t>(std::ranges::count_if(of_label(label), is_evidence));
}

std::string evidence::invalid_runs_text() const {
  std::vector<std::string> parts;
  for (const auto& [label, all] : runs_) {
    const auto first = std::ranges::find_if_not(all, has_valid_timings);
    if (first == all.end()) continue;
    const std::vector<std::string>& reasons = first->verdict.reasons;
    const std::string& reason =
        !first->run.why.empty() || reasons.empty() ? first->run.why : reasons[0];
    parts.push_back(fmt::format("{}: {} of {} runs were INVALID and their timings were left out{}",
                                label,
                                std::ssize(all) - std::ranges::count_if(all, has_valid_timings),
                                all.size(), reason.empty() ? "" : " (" + reason + ")"));
  }
  return joined(parts, {}, "; ");
}

bool evidence::has_incomplete_run() const {
  return std::ranges::any_of(
      runs_, [](const auto& each) { return !std::ranges::all_of(each.second, took_place); });
}

std::optional<std::uint64_t> evidence::fewest_cores() const {
  std::optional<std::uint64_t> fewest;
  for (const auto& r : runs_ | std::views::values | std::views::join)
    fewest = std::min(fewest.value_or(r.provenance.host.cores), r.provenance.host.cores);
  return fewest;
}

std::uint64_t evidence::never_recovered(std::string_view label) const {
  const auto& all = of_label(label);
  return static_cast<std::uint64_t>(std::count_if(all.begin(), all.end(), [](const auto& r) {
    return is_evidence(r) && !r.faults.empty() && !r.faults.back().recovery_ns;
  }));
}

order compare(const figure& a, const figure& b) {
  if (a.most() < b.least()) return order::below;
  if (a.least() > b.most()) return order::above;
  return order::unclear;
}

}  // namespace lockmark::claims
