#include "drivers/zookeeper/inspection/statistics.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "harness/base/durability.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::zookeeper {
namespace {

// A sleeping thread can wake up this late on average without any pause, because it waits for a
// core.
constexpr std::uint64_t usual_lateness_ms = 5;

// These are no totals, so their growth means nothing. The last ones are the Prometheus provider's.
constexpr std::string_view gauges =
    "min_* max_* p50_* p95_* p99_* p999_* last_* *uptime outstanding_* synced_* pending_syncs "
    "num_alive_connections znode_count watch_count ephemerals_count approximate_data_size "
    "global_sessions local_sessions open_file_descriptor_count connection_drop_probability "
    "learners followers quorum_size observer_master_id jvm_* process_*";

// Also accepts a Java double with a whole value, such as "127.0" or "1.2345678E7".
std::optional<std::uint64_t> statistic_in(std::string_view text) {
  if (const auto exact = whole_number<std::uint64_t>(text)) return exact;
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool is_number = error == std::errc{} && end == text.data() + text.size();
  if (!is_number || !(value >= 0 && value < 1e18) || value != std::floor(value))
    return std::nullopt;
  return static_cast<std::uint64_t>(value);
}

}  // namespace

statistics read_statistics(std::string_view mntr) {
  statistics all;
  std::vector<std::string> timers;
  for (std::string_view line : split(mntr, '\n')) {
    if (!take_prefix(line, "zk_")) continue;
    const std::size_t tab = line.find('\t');
    if (tab == std::string_view::npos) continue;
    const std::string_view name = line.substr(0, tab);
    // Averages are only whole by chance, and series with labels have no counterpart by default.
    if (name.starts_with("avg_") || name.ends_with("_avg") || name.ends_with('}')) continue;
    if (const auto value = statistic_in(line.substr(tab + 1))) all.emplace(name, *value);
    constexpr std::string_view sum = "_sum";
    if (name.ends_with(sum)) timers.emplace_back(name.substr(0, name.size() - sum.size()));
  }
  for (const std::string& timer : timers) {
    for (const auto& [suffix, prefix] : {std::pair{"_count", "cnt_"}, std::pair{"_sum", "sum_"}}) {
      if (const auto entry = all.extract(timer + suffix)) all[prefix + timer] = entry.mapped();
    }
  }
  return all;
}

void report_statistics(const statistics& mntr, const std::string& server, server_counters& to) {
  // Since 3.6, each timer has a count and a sum. Each sample is in whole milliseconds.
  const auto report = [&](const std::string& timer, work_kind kind, const char* name) {
    if (!mntr.contains("cnt_" + timer)) return;
    report_work(to, {kind, work_effect::delays_writes, name, server, mntr.at("cnt_" + timer),
                     1000 * found_in(mntr, "sum_" + timer)});
  };
  report("fsynctime", work_kind::log_sync, "the log sync");
  report("quorum_ack_latency", work_kind::replication, "waiting for a quorum of the members");
  for (const auto& [name, value] : mntr) {
    if (name == "znode_count") report_items(to, "nodes", value);
    if (name == "sum_fsynctime") to["fsync_us." + server] = 1000 * value;
    if (name == "num_alive_connections") to["now.connections"] += value;
    if (name == "watch_count") to["now.watches"] += value;
    if (name == "packets_received") to["commands"] += value;
    if (!matches_any(gauges, name)) to[name] += value;
  }
}

std::string_view durability_of(std::span<const statistics> servers) {
  std::string_view found = durability::each_change_assumed;
  for (const statistics& mntr : servers) {
    if (!mntr.contains("cnt_fsynctime")) continue;
    if (mntr.at("cnt_fsynctime") > 0) {
      found = durability::each_change;
    } else if (found_in(mntr, "cnt_sync_processor_queue_flush_time_ms") > 0) {
      return durability::left_to_kernel;
    }
  }
  return found;
}

void pause_totals::add(const statistics& mntr) {
  if (!mntr.contains("cnt_jvm_pause_time_ms")) return;
  const reading now{mntr.at("cnt_jvm_pause_time_ms"), found_in(mntr, "sum_jvm_pause_time_ms")};
  const std::optional<reading> before = std::exchange(last_, now);
  // The counters start again after a restart or `srst`.
  if (!before || now.samples <= before->samples || now.late_ms < before->late_ms) return;
  const std::uint64_t late_ms = now.late_ms - before->late_ms;
  if (late_ms <= usual_lateness_ms * (now.samples - before->samples)) return;
  // The longest sample since the server started. The Prometheus provider does not report it.
  const std::uint64_t max_ms = found_in(mntr, "max_jvm_pause_time_ms");
  const std::uint64_t longest_ms = max_ms > 0 ? std::min(max_ms, late_ms) : late_ms;
  const std::uint64_t count = (late_ms + longest_ms / 2) / longest_ms;
  pauses_.events += count;
  pauses_.total_us += 1000 * std::min(late_ms, count * longest_ms);
}

void pause_totals::report(const std::string& server, server_counters& to) const {
  if (!last_) return;
  server_work work = pauses_;
  work.server = server;
  report_work(to, work);
}

}  // namespace lockmark::zookeeper
