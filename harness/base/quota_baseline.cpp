#include "harness/base/quota_baseline.hpp"

#include <fmt/core.h>

#include <cstdlib>
#include <fstream>
#include <iomanip>

#include "harness/base/memory_file.hpp"

namespace lockmark {
namespace {

constexpr const char* baselines_variable = "LOCKMARK_GATE_QUOTAS";

// The file is in memory, and disappears with the command's first process.
std::string baselines_file() {
  if (const char* const inherited = std::getenv(baselines_variable)) return inherited;
  static const memory_file own("");
  return own.path().string();
}

}  // namespace

std::int64_t quota_baseline(const std::string& quota, std::int64_t used) {
  std::ifstream known(baselines_file());
  std::string name;
  for (std::int64_t first = 0; known >> std::quoted(name) >> first;) {
    if (name == quota) return first;
  }
  std::ofstream(baselines_file(), std::ios::app) << std::quoted(quota) << ' ' << used << '\n';
  return used;
}

std::string quota_baseline_variable() {
  return fmt::format("{}={}", baselines_variable, baselines_file());
}

}  // namespace lockmark
