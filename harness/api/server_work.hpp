// How every backend reports the causes of latency inside its servers.
//
// A driver adds these reports to its counters, and says only what the server did. The harness
// decides whether that explains a wait (harness/analysis/diagnosis/server_causes.hpp). A name is a
// fixed phrase or the name of a command. It never contains a key, an argument or SQL text.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "harness/api/driver.hpp"

namespace lockmark {

enum class work_kind : std::uint8_t { other_clients, log_sync, replication, background };

enum class work_effect : std::uint8_t {
  stalls_server,  // every request waits while it runs
  delays_writes,  // each request that writes waits for it once
  sampled_wait,   // the total is the time for which the run's own requests waited for it
};

inline constexpr std::array<std::string_view, 4> work_kind_names{"other_clients", "log_sync",
                                                                 "replication", "background"};
inline constexpr std::array<std::string_view, 3> work_effect_names{"stalls_server", "delays_writes",
                                                                   "sampled_wait"};

constexpr std::string_view name_of(work_kind kind) {
  return work_kind_names.at(static_cast<std::size_t>(kind));
}

struct server_work {
  work_kind kind = work_kind::background;
  work_effect effect = work_effect::stalls_server;
  std::string name{};    // a noun phrase: "the log sync", "HGETALL"
  std::string server{};  // keeps the reports of several servers apart
  // Totals since the server started. A server without a total time gives the usual length.
  std::uint64_t events = 0;
  std::uint64_t total_us = 0;
  std::uint64_t each_us = 0;
};

// These reports are counters whose names start with the first prefix. A counter with the second
// prefix is no total, so its last value counts instead of its growth.
inline constexpr std::string_view report_prefix = "report.";
inline constexpr std::string_view last_value_prefix = "report.last.";

// "KIND/EFFECT/NAME@SERVER", which ends the names of the work's counters.
inline std::string id_of(const server_work& work) {
  const std::string_view effect = work_effect_names.at(static_cast<std::size_t>(work.effect));
  return std::string(name_of(work.kind)) + "/" + std::string(effect) + "/" + work.name + "@" +
         work.server;
}

inline void report_work(server_counters& to, const server_work& work) {
  const std::string id = id_of(work);
  to["report.events." + id] += work.events;
  to["report.us." + id] += work.total_us;
  if (work.each_us > 0) to["report.last.us." + id] = work.each_us;
}

// The items that the cluster stores, without their copies. `unit` is a plural, such as "nodes".
inline void report_items(server_counters& to, const std::string& unit, std::uint64_t count) {
  to["report.items." + unit] = count;
}

// The CPU time of all threads of one node. `nodes`: in the whole cluster, as far as it is known.
// `error`: the most that the cost and the rounding of two readings add to their difference.
inline void report_cpu(server_counters& to, const std::string& node, double seconds,
                       std::uint64_t nodes, std::chrono::microseconds error = {}) {
  if (seconds <= 0 || !(seconds < 1e12)) return;
  to["report.cpu_us." + node] = static_cast<std::uint64_t>(seconds * 1e6);
  to["report.last.nodes"] = nodes;
  to["report.last.cpu_error_us"] = static_cast<std::uint64_t>(error.count());
}

// What the server received from all its clients, in a unit of `traffic`. The difference to what the
// run has sent shows other clients.
inline constexpr const char* received_bytes = "report.received_bytes";
inline constexpr const char* received_commands = "report.received_commands";
// Requests that are no part of that traffic, and each cost as much as many commands.
inline constexpr const char* maintenance_requests = "report.maintenance_requests";
inline constexpr const char* statistics_requests = "report.statistics_requests";

// Names a server process whose totals are part of a reading. Two readings can be subtracted only if
// they have the same sources, with start times that differ by no more than `start_tolerance_s`.
// A server that reports no start time needs a name that changes with each restart.
inline constexpr std::string_view source_prefix = "source.";
inline constexpr std::uint64_t start_tolerance_s = 2;  // uptimes are rounded, and replies take time
inline void mark_source(server_counters& in, const std::string& name, std::uint64_t started_s = 0) {
  in[std::string(source_prefix) + name] = started_s;
}

// A start time for mark_source(). Its origin is arbitrary, and keeps it positive.
inline std::uint64_t start_time_s(time_point now, std::uint64_t uptime_s) {
  constexpr std::uint64_t origin_s = std::uint64_t{1} << 40U;
  return origin_s + static_cast<std::uint64_t>(to_ns(now) / 1'000'000'000) - uptime_s;
}

// How often a driver reads a cluster member's address again, to find out whether it is a balancer.
// Each member counts only its own requests, so such an address gives no usable counters.
inline constexpr int balancer_readings = 5;

// Marks a counter that lacks the latest work of open sessions. It is complete `delay` after they
// have closed, and a result has it only if "now.connections" shows that they did.
inline constexpr std::string_view late_prefix = "late.";
inline void mark_late(server_counters& in, const std::string& counter,
                      std::chrono::milliseconds delay) {
  in[std::string(late_prefix) + counter] = static_cast<std::uint64_t>(delay.count());
}

// The storage of a server that has a quota. `is_trimmed`: it is known to remove old data by itself.
inline void report_storage(server_counters& to, std::uint64_t bytes, std::uint64_t quota,
                           bool is_trimmed) {
  to["report.bytes"] = bytes;
  to["report.last.free_bytes"] = quota > bytes ? quota - bytes : 0;
  to["report.last.trimmed"] = is_trimmed ? 1 : 0;
}

}  // namespace lockmark
