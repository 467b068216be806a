// Findings that belong to one of a target's servers.
#pragma once

#include <optional>
#include <string>

#include "harness/analysis/diagnosis/wait_analysis.hpp"

namespace lockmark::run {

// The server that has nearly all errors, if the target has several.
struct failing_server {
  std::string address;
  std::uint64_t errors = 0;
  std::uint64_t all_errors = 0;  // of all servers
  std::string example;           // the most common of them
};
std::optional<failing_server> find_failing_server(const result& r,
                                                  std::uint64_t fewest_errors = fewest_failures);

// The same as a cause, if the errors are many.
std::optional<cause> find_server_errors(const result& r);

// The nodes whose calls took far longer than those of the others.
std::optional<cause> find_slow_server(const result& r, const wait_analysis& waits);

// The node whose slowest request took far longer than any request to another node.
struct paused_server {
  std::string address;
  double longest_ns = 0;
  double others_ns = 0;
};
std::optional<paused_server> find_paused_server(const result& r);

// One period in which the calls to a cluster took far longer than in the rest of the run, although
// their keys were free. It names the member whose clients alone got no replies.
std::optional<cause> find_cluster_stall(const result& r);

// The member that the client was connected to at that time. Empty if it is unknown, or if no client
// was connected to another one.
std::string server_of(const result& r, std::uint32_t client, std::int64_t at_ns);

}  // namespace lockmark::run
