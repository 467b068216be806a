// The latency and the errors of each server node.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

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

}  // namespace lockmark::run
