#include "program/runner/limits.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/errors.hpp"

namespace lockmark::cli {

std::vector<gate::threshold> read_limits(const limit_texts& texts) {
  std::vector<gate::threshold> all;
  for (const bool required : {false, true}) {
    for (const std::string& text : required ? texts.require : texts.fail) {
      const auto limit = gate::parse_threshold(text, required);
      if (!limit) {
        throw usage_error("{}: {}", required ? "--require" : "--fail", limit.error().sentence);
      }
      all.push_back(*limit);
    }
  }
  return all;
}

std::vector<std::string> broken_limits(const std::vector<gate::threshold>& limits,
                                       const report::recorded_run& run) {
  std::vector<std::string> all;
  for (const gate::threshold& limit : limits) {
    if (auto said = gate::broken_by(limit, run)) all.push_back(std::move(*said));
  }
  return all;
}

std::function<bool(const run::live_view&)> watch_limits(std::vector<gate::threshold> limits) {
  if (limits.empty()) return {};
  return [limits = std::move(limits)](const run::live_view& so_far) {
    if (so_far.now != run::phase::measuring) return false;
    return std::ranges::any_of(
        limits, [&](const gate::threshold& limit) { return gate::is_lost(limit, so_far); });
  };
}

}  // namespace lockmark::cli
