// Values of run.json: what is unknown, empty or not finite is null.
#pragma once

#include <fmt/core.h>

#include <cmath>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "harness/analysis/result.hpp"

namespace lockmark::run {

using json = nlohmann::ordered_json;

inline json number(double value) {
  return std::isfinite(value) ? json(value) : json();
}
inline json ratio(double part, double whole) {
  return whole > 0 ? number(part / whole) : json();
}
inline json text(const std::string& value) {
  return value.empty() ? json() : json(value);
}
inline json time_ns(std::int64_t ns, bool censored) {
  return censored ? json(fmt::format("> {}", ns)) : json(ns);
}
inline json time_ns(const stats::quantile_ns& t) {
  return time_ns(t.value_ns, t.censored);
}

inline json message_json(const message& m) {
  return {{"id", text(m.id)}, {"values", m.values}};
}
inline json messages_json(const std::vector<message>& all) {
  json list = json::array();
  for (const message& m : all) list.push_back(message_json(m));
  return list;
}

// Defined in result_sections.cpp: who was granted the lock; the machines that the load came from;
// the build, the host, the server and the whole job.
// The longest time that a client waited for the lock, without the time in the backlog.
std::int64_t longest_client_wait_ns(const result& r);
json fairness_section(const result& r);
json hosts_section(const result& r);
json provenance_section(const result& r);

// Defined in result_json.cpp. A mean that includes censored attempts is a lower bound as well.
// `longest_other`: of waits that count only toward the maximum.
json over_all_attempts(const stats::attempts& all, const stats::interval_bootstrap& series,
                       std::uint64_t seed, const stats::quantile_ns& longest_other);

// Defined in late_grants.cpp.
json late_grants_section(const result& r);

// Defined in attempts_json.cpp.
json operations_section(const result& r);
json roles_section(const result& r);
json burst_section(const result& r);
json writes_section(const result& r);
json standby_section(const result& r);
json deadlocks_section(const result& r);

// Defined in load_json.cpp.
json bottleneck_section(const result& r);
json noise_section(const result& r);
json server_section(const result& r);
json stages_section(const result& r);
json trace_section(const result& r);

// Defined in waits_json.cpp.
json waits_section(const result& r);
json resources_section(const result& r);

// Defined in verdict_json.cpp.
json progress_section(const result& r);
json unexcused_section(const result& r);
json errors_section(const result& r);
json cluster_section(const result& r);

}  // namespace lockmark::run
