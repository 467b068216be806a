#include "runner/jobs/job_difference.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "harness/job/job_keys.hpp"
#include "harness/job/redaction.hpp"

namespace lockmark::cli {

std::string other_job(const report::recorded_run& run, const config::job& job) {
  const config::job there =
      config::parse_job(run.provenance.job, fmt::format("job of run {}", run.name));
  const auto compared_settings = [](const config::job& of) {
    auto all = config::write_all(config::job_keys(), config::redacted(of));
    std::erase_if(all, [](const auto& setting) {
      return config::find_job_key(setting.first)->comparison == config::key_comparison::may_differ;
    });
    return all;
  };
  const auto mine = compared_settings(job);
  const auto its = compared_settings(there);
  constexpr auto key_of = &std::pair<std::string, std::string>::first;
  for (const auto& [key, value] : its) {
    const auto at = std::ranges::find(mine, key, key_of);
    const std::string here = at == mine.end() ? "none" : at->second;
    // A run records the lock's natural workload in place of "auto".
    if (key == "workload" && here == "auto") continue;
    if (here != value)
      return fmt::format("{} is {} in the stored run but {} in this job", key, value, here);
  }
  for (const auto& [key, value] : mine) {
    if (!std::ranges::contains(its, key, key_of))
      return fmt::format("{} is not set in the stored run but is {} in this job", key, value);
  }
  return "";
}

}  // namespace lockmark::cli
