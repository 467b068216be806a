#include "drivers/etcd/inspection/metrics_page.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <asio/error.hpp>
#include <charconv>
#include <chrono>
#include <limits>
#include <sstream>
#include <utility>
#include <vector>

#include "harness/api/server_work.hpp"
#include "harness/base/durability.hpp"

namespace lockmark::etcd {
namespace {

// A member needs up to 20 ms to render the page on a slow core. It rounds its user time and its
// system time to 10 ms each.
constexpr std::chrono::milliseconds cpu_reading_error{40};

// Takes a line off the front of `rest`, without its end.
std::string_view next_line(std::string_view& rest) {
  const auto end = std::min(rest.find('\n'), rest.size());
  std::string_view line = rest.substr(0, end);
  rest.remove_prefix(std::min(rest.size(), end + 1));
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

std::optional<double> value_in(std::string_view text) {
  double value = 0;
  const char* const end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc{} || rest != end || !(value >= 0)) return std::nullopt;
  return value;
}

// The value of a label: of `grpc_method="Txn",...` the part between the quotes.
std::string_view label_in(std::string_view labels, std::string_view name) {
  const std::string before = fmt::format("{}=\"", name);
  const auto at = labels.find(before);
  if (at == labels.npos) return {};
  const std::string_view value = labels.substr(at + before.size());
  return value.substr(0, std::min(value.find('"'), value.size()));
}

std::uint64_t whole_gauge(std::string_view page, const std::string& name, double factor = 1) {
  const double value = factor * gauge_in(page, name).value_or(0);
  return value < 1e18 ? static_cast<std::uint64_t>(value) : 0;
}

// etcd's samples of a peer's round trip are a moving average that starts at zero. Two probers each
// add one after 5 s and then every 30 s, with 13%, 66%, 88%, 95% ... of the real value. Together,
// the shortfalls equal this many samples.
constexpr double missing_round_trips = 2.8;
// The first two rounds depend too much on the first probe, which also opens the connection.
constexpr std::uint64_t fewest_round_trips = 6;

// The mean round trip to the peer that completes a majority. 0 for a single member, or if a peer
// has too few samples.
std::uint64_t quorum_round_trip_us(std::string_view page) {
  const std::string timer = "etcd_network_peer_round_trip_time_seconds";
  const std::string start = timer + "_count{";
  constexpr std::uint64_t unreached = std::numeric_limits<std::uint64_t>::max();
  std::vector<std::uint64_t> means_us;
  for (std::string_view rest = page; !rest.empty();) {
    const std::string_view line = next_line(rest);
    if (!line.starts_with(start)) continue;
    const std::string_view peer = label_in(line, "To");
    const auto name = [&](const char* part) {
      return fmt::format("{}_{}{{To=\"{}\"}}", timer, part, peer);
    };
    const std::uint64_t samples = whole_gauge(page, name("count"));
    if (samples < fewest_round_trips) return 0;
    const double weight = static_cast<double>(samples) - missing_round_trips;
    // A peer that was never reached has only zeros, and cannot be part of a majority.
    const std::uint64_t mean_us = whole_gauge(page, name("sum"), 1e6 / weight);
    means_us.push_back(mean_us > 0 ? mean_us : unreached);
  }
  std::ranges::sort(means_us);
  const std::uint64_t deciding_us = means_us.empty() ? 0 : means_us[(means_us.size() - 1) / 2];
  return deciding_us == unreached ? 0 : deciding_us;
}

}  // namespace

std::string_view member_id(std::string_view page) {
  return labelled_in(page, "etcd_server_id", "server_id");
}

bool has_peers(std::string_view page) {
  return !labelled_in(page, "etcd_network_peer_sent_bytes_total", "To").empty();
}

void mark_member(std::string_view page, const std::string& address, server_counters& to) {
  if (page.empty()) return;
  mark_source(to, fmt::format("{} {}", address, member_id(page)),
              whole_gauge(page, "process_start_time_seconds"));
}

void report_member(std::string_view page, const std::string& member, server_counters& to) {
  if (!gauge_in(page, "etcd_server_is_leader")) return;
  const auto timed = [&](const std::string& timer, server_work work) {
    work.server = member;
    work.events = whole_gauge(page, timer + "_count");
    work.total_us = whole_gauge(page, timer + "_sum", timer.ends_with("_seconds") ? 1e6 : 1e3);
    report_work(to, work);
  };
  timed("etcd_disk_wal_fsync_duration_seconds",
        {work_kind::log_sync, work_effect::delays_writes, "the log sync"});
  timed("etcd_disk_backend_commit_duration_seconds", {.name = "the sync of the database file"});
  timed("etcd_disk_backend_defrag_duration_seconds", {.name = "a defragmentation"});
  timed("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds", {.name = "a compaction"});
  if (whole_gauge(page, "etcd_server_is_leader") == 1) {
    report_work(to, {.kind = work_kind::replication,
                     .effect = work_effect::delays_writes,
                     .name = "the round trip between the members",
                     .server = member,
                     .events = whole_gauge(page, "etcd_server_proposals_committed_total"),
                     .each_us = quorum_round_trip_us(page)});
  }
  report_items(to, "revisions", whole_gauge(page, "etcd_debugging_mvcc_current_revision"));
  if (const std::uint64_t quota = whole_gauge(page, "etcd_server_quota_backend_bytes"); quota > 0) {
    report_storage(to, whole_gauge(page, "etcd_mvcc_db_total_size_in_use_in_bytes"), quota,
                   whole_gauge(page, "etcd_debugging_mvcc_compact_revision") > 0);
  }
}

void report_process(std::string_view page, server_counters& to) {
  if (!gauge_in(page, "etcd_server_is_leader")) return;
  std::uint64_t nodes = 1;
  for (std::string_view rest = page; !rest.empty();) {
    const std::string_view line = next_line(rest);
    if (line.starts_with("etcd_network_active_peers{") && line.ends_with(" 1")) ++nodes;
  }
  report_cpu(to, fmt::format("member {}", member_id(page)),
             gauge_in(page, "process_cpu_seconds_total").value_or(0), nodes, cpu_reading_error);
  const server_counters calls = counters_in(page);
  for (const char* method : {"cmd.Hash", "cmd.HashKV", "cmd.Snapshot", "cmd.Defragment"}) {
    if (const auto made = calls.find(method); made != calls.end())
      to[maintenance_requests] += made->second;
  }
  const auto scrapes = gauge_in(page, R"(promhttp_metric_handler_requests_total{code="200"})");
  if (scrapes && *scrapes < 1e18) to[statistics_requests] += static_cast<std::uint64_t>(*scrapes);
}

std::string_view durability_between(std::string_view before, std::string_view after) {
  const auto growth = [&](std::string_view name) {
    const auto from = gauge_in(before, name), to = gauge_in(after, name);
    return from && to ? *to - *from : -1;
  };
  const double syncs = growth("etcd_disk_wal_fsync_duration_seconds_count");
  // A load balancer may have chosen another member.
  if (member_id(before) != member_id(after) || syncs < 0) return durability::each_change_assumed;
  if (syncs > 0) return durability::each_change;
  // A member can apply a write while it is still syncing that one.
  const bool has_written = growth("etcd_server_proposals_applied_total") >= 2;
  return has_written ? durability::left_to_kernel : durability::each_change_assumed;
}

metrics_page read_page(std::string_view answer) {
  metrics_page page;
  std::string_view rest = answer;
  const std::string_view first = next_line(rest);
  if (!first.starts_with("HTTP/1.") || first.find(" 200") == first.npos) {
    page.failure = "does not serve /metrics";
    return page;
  }
  while (!rest.empty()) {
    const std::string_view line = next_line(rest);
    if (line.empty()) break;
    constexpr std::string_view date = "Date: ";
    if (line.starts_with(date)) page.date = line.substr(date.size());
  }
  page.text = rest;
  return page;
}

task<metrics_page> fetch_metrics(loop& l, transport& wire, host_port member,
                                 time_point deadline) {
  metrics_page page;
  std::error_code error = co_await wire.connect(member.host, member.port, deadline);
  // As of HTTP/1.0 the answer ends with the connection, and is in one piece.
  const std::string ask =
      fmt::format("GET /metrics HTTP/1.0\r\nHost: {}\r\n\r\n", authority_of(member));
  if (!error) error = co_await wire.write_all(ask, deadline);
  std::string all;
  std::array<char, 16384> room{};
  while (!error && all.size() < largest_page && l.now() < deadline) {
    const received got = co_await wire.read_some(room, deadline);
    error = got.error;
    all.append(room.data(), got.bytes);
  }
  wire.close();
  if (error == asio::error::eof) co_return read_page(all);
  page.failure = error ? error.message() : "exceeded the size or time limit for /metrics";
  co_return page;
}

server_counters counters_in(std::string_view page) {
  constexpr std::string_view name = "grpc_server_msg_received_total{";
  server_counters all;
  for (std::string_view rest = page; !rest.empty();) {
    const std::string_view line = next_line(rest);
    const auto end = line.rfind("} ");
    if (!line.starts_with(name) || end == line.npos) continue;
    const std::string_view labels = line.substr(name.size(), end - name.size());
    const std::string_view service = label_in(labels, "grpc_service");
    const bool is_etcds = service.starts_with("etcdserverpb.") || service.starts_with("v3lockpb.");
    const auto value = value_in(line.substr(end + 2));
    if (!is_etcds || !value || *value > 1e18) continue;
    const auto count = static_cast<std::uint64_t>(*value);
    all["commands"] += service == "etcdserverpb.Maintenance" ? 0 : count;
    all[fmt::format("cmd.{}", label_in(labels, "grpc_method"))] += count;
  }
  return all;
}

std::optional<double> gauge_in(std::string_view page, std::string_view name) {
  for (std::string_view rest = page; !rest.empty();) {
    const std::string_view line = next_line(rest);
    if (line.starts_with(name) && line.substr(name.size()).starts_with(' ')) {
      return value_in(line.substr(name.size() + 1));
    }
  }
  return std::nullopt;
}

std::string_view labelled_in(std::string_view page, std::string_view name, std::string_view label) {
  for (std::string_view rest = page; !rest.empty();) {
    const std::string_view line = next_line(rest);
    if (line.starts_with(name) && line.substr(name.size()).starts_with('{')) {
      return label_in(line, label);
    }
  }
  return {};
}

std::optional<std::int64_t> seconds_in(std::string_view date) {
  std::istringstream text{std::string(date)};
  std::chrono::sys_seconds when;
  if (!(text >> std::chrono::parse("%a, %d %b %Y %T GMT", when))) return std::nullopt;
  return when.time_since_epoch().count();
}

}  // namespace lockmark::etcd
