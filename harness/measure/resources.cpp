#include "harness/measure/resources.hpp"

#include <algorithm>

namespace lockmark::run {
namespace {

std::int64_t as_level(std::uint64_t reported) {
  return static_cast<std::int64_t>(std::min<std::uint64_t>(reported, INT32_MAX));
}

}  // namespace

resource_meter::resource_meter(const server_counters& before) {
  for (const auto& [name, level] : before) {
    if (!name.starts_with(level_prefix)) continue;
    all_.push_back({.name = name.substr(level_prefix.size()), .before = as_level(level)});
  }
}

void resource_meter::load_begins(const server_counters& reading) {
  see(reading);
  for (resource_use& use : all_) use.start = use.end;
}

void resource_meter::see(const server_counters& reading) {
  for (resource_use& use : all_) {
    const auto level = reading.find(std::string(level_prefix) + use.name);
    if (level == reading.end()) continue;
    use.end = as_level(level->second) - use.before;
    use.peak = std::max(use.peak, use.end);
  }
}

}  // namespace lockmark::run
