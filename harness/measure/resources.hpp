// The connections, subscriptions and watches that a run has on its servers.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "harness/api/driver.hpp"

namespace lockmark::run {

// Marks the server counters that are current levels.
inline constexpr std::string_view level_prefix = "now.";

// The server counts all its clients, so the last three are relative to `before`.
struct resource_use {
  std::string name;
  std::int64_t before = 0;  // the level before the run's clients connected
  std::int64_t start = 0;   // when the load began
  std::int64_t peak = 0;
  std::int64_t end = 0;  // at the last reading, which is after the load if the server replied

  std::int64_t growth() const { return end - start; }
};

class resource_meter {
 public:
  explicit resource_meter(const server_counters& before = {});

  void load_begins(const server_counters& reading);
  void see(const server_counters& reading);

  bool has_levels() const { return !all_.empty(); }
  const std::vector<resource_use>& result() const { return all_; }

 private:
  std::vector<resource_use> all_;
};

}  // namespace lockmark::run
