#include "harness/report/caveats.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "harness/report/formats.hpp"

namespace lockmark::report {
namespace {

// A stall shorter than this share of p99 cannot move it noticeably.
constexpr double negligible_stall_share = 0.05;
// With more CPU steal than this, stalls are too frequent to leave the median alone.
constexpr double steal_that_moves_median = 0.2;

// Runs before format 1.4 have no ids.
std::vector<std::string> reason_ids(const json& content) {
  std::vector<std::string> ids;
  for (const json& m : content.at("verdict").value("messages", json::array())) {
    ids.push_back(shown(m.at("id"), ""));
  }
  return ids;
}

bool is_rare_delay(const std::string& id) {
  return id == "late_attempts" || id.starts_with("hiccups");
}

bool stalls_reach_tail(const json& content) {
  const json& stalls = content.at("durations").at("hiccup");
  const json& stall = stalls.at(stalls.at("p999_ns").is_null() ? "max_ns" : "p999_ns");
  const reading p99 = read_figure(known_figure("p99"), content);
  return !stall.is_number() || real_of(stall) > negligible_stall_share * p99.value.value_or(0);
}

}  // namespace

bool affected_metrics::includes(const figure& f) const {
  if (f.in == unit::rate) return throughput;
  if (f.in != unit::time) return false;
  return f.name.ends_with("p50") ? median : tail;
}

affected_metrics affected_metrics_of(const json& content) {
  const std::vector<std::string> ids = reason_ids(content);
  if (ids.empty() || !std::ranges::all_of(ids, is_host_noise)) return {};
  affected_metrics affected{.throughput = false, .median = false, .tail = false};
  for (const std::string& id : ids) {
    if (id == "starved") return {};
    if (is_rare_delay(id)) affected.tail = true;
    if (id.ends_with("_froze")) affected.throughput = affected.tail = true;
    if (id != "steal") continue;
    affected.throughput = true;
    affected.median = real_of(content.at("harness").at("steal_share")) > steal_that_moves_median;
    affected.tail = affected.tail || affected.median || stalls_reach_tail(content);
  }
  return affected;
}

bool is_generator_limit(const std::string& reason_id) {
  return is_host_noise(reason_id) || reason_id.starts_with("busy_") || reason_id == "throttled" ||
         reason_id == "pipe_unknown" || reason_id.starts_with("pipe_limit") ||
         reason_id == "late_plan";
}

bool can_limit(const std::string& reason_id, const figure& f) {
  constexpr affected_metrics tail_only{.throughput = false, .median = false, .tail = true};
  if (is_rare_delay(reason_id) || reason_id == "cpu_waiting") return tail_only.includes(f);
  return is_generator_limit(reason_id);
}

bool is_host_noise(const std::string& reason_id) {
  return is_rare_delay(reason_id) || reason_id == "steal" || reason_id == "cpu_waiting" ||
         reason_id == "starved" || reason_id.ends_with("_froze");
}

}  // namespace lockmark::report
