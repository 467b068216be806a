// The CPU time that one lock cycle costs the servers.
//
// The cost is the CPU time of the nodes under load, less what they use without load in the same
// time, divided by the cycles. It falls as the rate rises, because a busy server handles more
// requests each time it wakes. So it is valid only together with its rate.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/messages/messages.hpp"

namespace lockmark::run {

// The threads and the waiting are known only of a process on this machine.
struct node_cpu {
  std::string name;
  double cpu_s = 0;
  double busiest_thread_s = 0;
  double core_wait_s = 0;  // of all threads, while they were ready to run
};

struct cpu_period {
  double seconds = 0;
  std::vector<node_cpu> nodes{};
};

// The cores that each node uses without load, by its name.
using idle_cores = std::map<std::string, double>;

// A server that uses more of a core without load is still starting, or has other clients.
inline constexpr double quiet_cores = 0.02;

struct cpu_evidence {
  cpu_period load;
  std::uint64_t cycles = 0;
  idle_cores idle{};
  double idle_error = 0;  // the most that the measurement itself adds to each node's idle cores
  std::uint64_t unread_nodes = 0;
  double others_share = 0;           // of the server's work, as far as its counters show
  bool has_costly_requests = false;  // from other clients, which `others_share` does not weigh
};

struct server_cpu {
  std::string source{};  // "process" or "statistics"; empty if there is neither
  std::string connections{};
  std::optional<double> ns_per_cycle{};  // of all nodes
  std::optional<message> why_unknown{};
  std::string busiest_node{};
  std::optional<double> busiest_ns_per_cycle{};
  std::uint64_t nodes = 0;
  double cycles_per_s = 0;
  double cores = 0;  // including the idle cost
  double idle_cores = 0;
  // The share of a core that one thread used, if it did most of its node's work.
  double main_thread_share = 0;
  // The share of their runnable time in which the threads waited for a core.
  double core_wait_share = 0;
};

// REQUIRES: `idle.seconds` is positive.
idle_cores cores_of(const cpu_period& idle);
bool is_quiet(const idle_cores& idle, double error);

// Leaves `source` and `connections` empty. REQUIRES: the load has a node and a length.
server_cpu cost_of_cycle(const cpu_evidence& seen);

}  // namespace lockmark::run
