#include "runner/jobs/run_names.hpp"

#include <fmt/core.h>

#include <random>

#include "harness/base/time/clock.hpp"

namespace lockmark::cli {

std::string new_run_id() {
  std::string id = compact_utc(wall_time_ns());
  std::erase(id, '-');
  return id + fmt::format("{:04x}", std::random_device{}() & 0xffffU);
}

names names_of(const config::job& job, const std::string& run_id) {
  return {run_id, key_space::numbered(job.key_count()), job.prefix};
}

}  // namespace lockmark::cli
