// The latency and the errors of each server node, and which node each instance was connected to.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "harness/base/stats/histogram.hpp"

namespace lockmark::run {

// The latency covers only requests that never wait for a key. These are all requests of a driver
// that reports them through instance::on_request, and otherwise the releases and commits.
struct node_totals {
  stats::histogram latency{2};  // of the requests that did not fail
  std::uint64_t errors = 0;
  std::int64_t longest_failure_ns = 0;  // only from instance::on_request

  bool empty() const { return latency.empty() && errors == 0; }
  void merge(const node_totals& other) {
    latency.merge(other.latency);
    errors += other.errors;
    longest_failure_ns = std::max(longest_failure_ns, other.longest_failure_ns);
  }
  void reset() {
    latency.reset();
    errors = 0;
    longest_failure_ns = 0;
  }
};

// By "HOST:PORT", or by the path of a Unix socket.
using totals_by_node = std::map<std::string, node_totals, std::less<>>;

// Of counted attempts. An acquire includes its retries and its wait for the key.
struct call_totals {
  std::int64_t acquires = 0;
  std::int64_t acquire_ns = 0;
  std::int64_t releases = 0;
  std::int64_t silent_ns = 0;  // whole intervals in which it waited, and finished no cycle

  call_totals& operator+=(const call_totals& other) {
    acquires += other.acquires;
    acquire_ns += other.acquire_ns;
    releases += other.releases;
    silent_ns += other.silent_ns;
    return *this;
  }
};

// A period in which an instance used one server. Its ends are known to within one interval.
struct node_visit {
  std::uint32_t instance = 0;
  std::int64_t since_ns = 0;
  std::string server{};
  call_totals calls{};
};

// By instance and start.
using node_visits = std::map<std::pair<std::uint32_t, std::int64_t>, node_visit>;

inline void add_visit(node_visits& to, const node_visit& visit) {
  const auto [at, is_new] = to.try_emplace({visit.instance, visit.since_ns}, visit);
  if (!is_new) at->second.calls += visit.calls;
}

}  // namespace lockmark::run
