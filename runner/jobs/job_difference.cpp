#include "runner/jobs/job_difference.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "harness/job/redaction.hpp"

namespace lockmark::cli {
namespace {

// True for keys that say how long and how often to measure, not what.
bool is_measure(std::string_view key) {
  constexpr std::array<std::string_view, 6> keys{"warmup", "floor", "probe",
                                                 "seed",   "lock",  "prefix"};
  return key.starts_with("stop.") || key.starts_with("options.") ||
         std::ranges::find(keys, key) != keys.end();
}

}  // namespace

std::string other_job(const report::recorded_run& run, const config::job& job) {
  const config::job there =
      config::parse_job(run.provenance.job, fmt::format("job of run {}", run.name));
  const auto mine = config::write_all(config::job_options(), config::redacted(job));
  const auto its = config::write_all(config::job_options(), config::redacted(there));
  for (const auto& [key, value] : its) {
    if (is_measure(key)) continue;
    const auto same = [&key = key](const auto& setting) { return setting.first == key; };
    const auto at = std::ranges::find_if(mine, same);
    const std::string here = at == mine.end() ? "none" : at->second;
    // A run records the lock's natural workload in place of "auto".
    if (key == "workload" && here == "auto") continue;
    if (here != value)
      return fmt::format("{} is {} in the stored run but {} in this job", key, value, here);
  }
  for (const auto& [key, value] : mine) {
    const auto same = [&key = key](const auto& setting) { return setting.first == key; };
    if (!is_measure(key) && std::ranges::find_if(its, same) == its.end()) {
      return fmt::format("{} is not set in the stored run but is {} in this job", key, value);
    }
  }
  return "";
}

}  // namespace lockmark::cli
