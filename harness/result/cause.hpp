// One reason why the clients of a run waited, and the thresholds for naming it.
#pragma once

#include <cstdint>
#include <string_view>

#include "harness/base/messages.hpp"

namespace lockmark::run {

// The values are explained under "Bottleneck" in docs/design/measurement.md.
enum class cause_kind : std::uint8_t {
  none,
  unknown,
  clients,
  hot_key,
  late_wake,
  slow_acquire,
  slow_release,
  pool,
  hidden_pool,
  server,
  load_generator,
  deadlock,
  errors,
  outage,
  hang
};

std::string_view name_of(cause_kind kind);

// What would have to grow for more throughput, or what interrupted it.
enum class resource : std::uint8_t {
  clients,
  keys,
  pool,
  server,
  load_generator,
  host,
  stalls,
  outage
};

struct cause {
  cause_kind kind = cause_kind::unknown;
  message advice{""};  // the finding, and a remedy if one is known to help
  resource limit = resource::server;
  double ns = 0;  // of the clients' time
};

// A cause is named if it has this share of the clients' waiting time. A second one also needs half
// as much as the first.
inline constexpr double named_wait_share = 0.2;
// Queuing for keys or connections is normal below this share of the time in attempts.
inline constexpr double notable_queue_share = 0.25;
// Above these shares of the time, a resource is saturated.
inline constexpr double saturated_cpu_share = 0.85;
inline constexpr double saturated_fsync_share = 0.7;
inline constexpr double full_key_share = 0.9;
// Clients that spend less of their time in attempts saturate nothing, even if they sometimes meet.
inline constexpr double idle_clients_share = 0.1;
// Healthy servers work this long for a write, and stall an average attempt for this long.
inline constexpr double usual_step_ns = 2e6;
inline constexpr double usual_stall_ns = 2e5;
// A latency belongs to a slow tail if it exceeds both this time and this many usual latencies.
inline constexpr double slow_tail_ns = 1e7;
inline constexpr double slow_tail_factor = 10;
// A lock's cost is shown from this many commands, or items left on the server, per grant.
inline constexpr double many_commands_per_grant = 50;
inline constexpr double many_items_per_grant = 0.25;

}  // namespace lockmark::run
