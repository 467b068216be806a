// Reads back what drivers have reported through harness/api/server_work.hpp.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/api/server_work.hpp"
#include "harness/measure/server_cpu.hpp"

namespace lockmark::run {

struct server_report {
  std::vector<server_work> work;  // only work that took some time
  std::string item_unit;
  std::uint64_t items = 0;
  std::uint64_t bytes = 0;
  std::optional<std::uint64_t> free_bytes;  // until the quota is full
  bool is_trimmed = false;
  std::vector<node_cpu> cpu;
  double cpu_error_s = 0;   // of each node; see report_cpu()
  std::uint64_t nodes = 0;  // including those without a CPU time
  std::uint64_t received_bytes = 0;
  std::uint64_t received_commands = 0;
  std::uint64_t maintenance_requests = 0;
  std::uint64_t statistics_requests = 0;
};

// Removes the reports from one reading, or from the growth between two readings.
server_report take_report(server_counters& from);

// Such work is reported from its first occurrence on.
bool is_work_of_other_clients(std::string_view counter);

}  // namespace lockmark::run
