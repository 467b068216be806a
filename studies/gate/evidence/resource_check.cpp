#include "studies/gate/evidence/resource_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace lockmark::gate {
namespace {

std::int64_t bounded(double count) {
  return std::llround(std::clamp(count, -1e9, 1e9));
}

}  // namespace

void resource_check::see(const report::recorded_run& run, bool is_candidate) {
  if (!run.run.complete) return;
  if (is_candidate) {
    clients_ = bounded(static_cast<double>(run.run.clients()));
    is_closed_loop_ = run.run.is_closed_loop();
  }
  const std::string& process = run.run.id;
  for (const auto& [name, use] : run.resources) {
    history& h = is_candidate ? resources_[name].candidate : resources_[name].baseline;
    if (h.process == process) {
      ++h.later_blocks;
      h.growth += bounded(use.growth);
      h.rising_blocks += bounded(use.growth) > 0 ? 1 : 0;
    } else {
      h.process = process;
      h.carried = 0;
    }
    h.levels.push_back(h.carried + bounded(use.peak));
    h.peak_by_process[process] = std::max(h.peak_by_process[process], h.levels.back());
    h.carried += bounded(use.end);
  }
}

bool resource_check::history::keeps_rising() const {
  constexpr std::int64_t fewest_rises = 5;
  return rising_blocks >= fewest_rises && growth >= rising_blocks &&
         2 * rising_blocks > later_blocks;
}

void resource_check::judge(const sides& seen, resource_comparison& found) const {
  constexpr std::int64_t fewest_blocks = 3;
  constexpr std::int64_t own_connections = 4;
  const history& theirs = seen.baseline;
  const history& own = seen.candidate;
  const std::int64_t limit = (2 * found.baseline.peak) + clients_ + own_connections;
  const auto is_excessive = [limit](std::int64_t level) { return level > limit; };
  const auto processes_with_excess = std::ranges::count_if(
      own.peak_by_process, is_excessive, [](const auto& process) { return process.second; });
  const bool has_excess =
      std::ranges::count_if(own.levels, is_excessive) >= fewest_blocks && processes_with_excess > 1;
  // In an open loop, a pool may take many blocks to reach one connection for each client.
  const bool may_be_filling =
      !is_closed_loop_ && found.candidate.peak <= clients_ + own_connections;
  const bool rises = own.keeps_rising() && !may_be_filling;
  const bool is_baseline_flat =
      theirs.later_blocks > 0 && 4 * theirs.rising_blocks <= theirs.later_blocks;
  if (!rises && !has_excess) return;

  const std::string in_blocks = fmt::format("{} of {} blocks", own.rising_blocks, own.later_blocks);
  if (!has_excess && !is_baseline_flat) {
    found.how = decision::inconclusive;
    found.why = fmt::format(
        "{}: their number rose in {} of the candidate, and in {} of {} of the baseline, so either "
        "side may leak them; the resources line of lockmark run shows the growth of one side",
        found.name, in_blocks, theirs.rising_blocks, theirs.later_blocks);
    return;
  }
  found.how = decision::regression;
  found.why = fmt::format("{}: the candidate had up to {} on the server, against the baseline's {}",
                          found.name, found.candidate.peak, found.baseline.peak);
  if (rises) found.why += fmt::format(", and their number rose in {} after its first", in_blocks);
}

std::vector<resource_comparison> resource_check::result() const {
  std::vector<resource_comparison> all;
  for (const auto& [name, seen] : resources_) {
    if (seen.baseline.levels.empty() || seen.candidate.levels.empty()) continue;
    resource_comparison found{name,
                              {std::ranges::max(seen.baseline.levels), seen.baseline.growth},
                              {std::ranges::max(seen.candidate.levels), seen.candidate.growth}};
    judge(seen, found);
    all.push_back(std::move(found));
  }
  return all;
}

}  // namespace lockmark::gate
