#include "studies/gate/evidence/side_changes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/lists.hpp"
#include "harness/base/stats/median.hpp"
#include "harness/output/run/waits.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::gate {
namespace {

constexpr double notable_growth = 0.1;

std::string from_to(double from_ns, double to_ns) {
  const auto text = [](double ns) { return report::duration_text(std::llround(ns)); };
  return fmt::format("from {} to {}", text(from_ns), text(to_ns));
}

}  // namespace

void side_changes::side::see(const report::recorded_run& run) {
  if (const auto& shares = run.waits.all) {
    const auto mean_ns = static_cast<double>(run.waits.mean_ns.value_or(stored::time_value{}).ns);
    for (const report::wait_part& p : report::wait_parts)
      wait_ns[p.name].push_back(mean_ns * (*shares).*p.share);
  }
  if (const auto& mean_ns = run.durations.release.mean_ns) release_ns.push_back(*mean_ns);
  // With fewer grants, lockmark's own queries would look like commands of the lock.
  constexpr double fewest_grants = 20;
  if (run.cost_per_acquire.grants.value_or(fewest_grants) < fewest_grants) return;
  const std::map<std::string, double> counted = report::commands_per_grant(run);
  runs_with_commands += counted.empty() ? 0 : 1;
  for (const auto& [name, per_grant] : counted) commands[name].push_back(per_grant);
}

double side_changes::side::usual_commands(const std::string& name) const {
  std::vector<double> per_grant = found_in(commands, name);
  per_grant.resize(runs_with_commands);
  return stats::median(per_grant);
}

std::string side_changes::grown_part() const {
  if (baseline_.wait_ns.empty() || candidate_.wait_ns.empty()) return "";
  const auto from = [this](const auto& p) { return stats::median(baseline_.wait_ns.at(p.name)); };
  const auto to = [this](const auto& p) { return stats::median(candidate_.wait_ns.at(p.name)); };
  const auto growth = [&](const report::wait_part& p) { return to(p) - from(p); };
  const report::wait_part& part = *std::ranges::max_element(report::wait_parts, {}, growth);
  double whole_ns = 0;
  for (const report::wait_part& p : report::wait_parts) whole_ns += from(p);
  if (growth(part) <= notable_growth * whole_ns) return "";
  return fmt::format("the mean wait {} (\"{}\") grew {}", part.phrase, part.name,
                     from_to(from(part), to(part)));
}

std::string side_changes::slower_release() const {
  constexpr double notable_ratio = 1.5;
  if (baseline_.release_ns.empty() || candidate_.release_ns.empty()) return "";
  const double from = stats::median(baseline_.release_ns),
               to = stats::median(candidate_.release_ns);
  return to > notable_ratio * from ? "the mean release time grew " + from_to(from, to) : "";
}

std::string side_changes::added_commands() const {
  constexpr double least_per_grant = 0.5;
  if (baseline_.runs_with_commands == 0) return "";
  std::vector<std::string> added;
  for (const auto& [name, values] : candidate_.commands) {
    const double from = baseline_.usual_commands(name), to = candidate_.usual_commands(name);
    if (to - from < std::max(least_per_grant, notable_growth * from)) continue;
    added.push_back(fmt::format("{} from {:.1f} to {:.1f}", name, from, to));
  }
  return added.empty() ? "" : "the server ran more commands for each grant: " + joined(added);
}

std::vector<std::string> side_changes::timing_texts() const {
  std::vector<std::string> all{grown_part(), slower_release()};
  std::erase(all, "");
  return all;
}

std::vector<std::string> side_changes::texts() const {
  std::vector<std::string> all = timing_texts();
  if (std::string added = added_commands(); !added.empty()) all.push_back(std::move(added));
  return all;
}

}  // namespace lockmark::gate
