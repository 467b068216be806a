// The sections of a run's record about the load, and about what it cost the servers.
#include <algorithm>

#include "harness/analysis/diagnosis/server_causes.hpp"
#include "harness/analysis/sections.hpp"
#include "harness/api/external_session.hpp"

namespace lockmark::run {
namespace {

stored::stage stage_section(const result& r, const stage_result& stage) {
  stored::stage s;
  s.at_s = to_seconds(stage.offered.start);
  s.length_s = to_seconds(stage.offered.length);
  s.from_per_s = stage.offered.from_per_s;
  s.to_per_s = stage.offered.to_per_s;
  s.attempts = stage.attempts;
  s.dropped = stage.dropped;
  s.success_rate = ratio(stage.granted, stage.attempts + static_cast<std::int64_t>(stage.dropped));
  s.tps = number(stage.tps);
  s.response_p50_ns = stage.p50.transform(time_of);
  s.response_p99_ns = stage.p99.transform(time_of);
  s.response_p50_refused = stage.p50 && stage.p50->refused;
  s.response_p99_refused = stage.p99 && stage.p99->refused;
  s.granted_p50_ns = stage.granted_p50_ns.transform(exact_time);
  s.follows_spike = stage.follows_spike;
  if (stage.recovery) s.recovery_ns = stage.recovery->count();
  if (!r.job.ramps_clients()) return s;
  s.from_clients = std::llround(stage.offered.from_clients);
  s.to_clients = std::llround(stage.offered.to_clients);
  return s;
}

stored::trace_section trace_section(const result& r, const trace::summary& trace) {
  stored::trace_section s;
  s.file = r.job.trace_file;
  s.rows = trace.rows;
  s.span_s = to_seconds(trace.span);
  if (!r.paced) s.speed = r.job.trace_speed;
  for (const trace::hot_key& key : trace.hottest)
    s.hottest_keys.push_back({key.name, key.requests, ratio(key.requests, trace.rows)});
  s.distinct_keys = trace.estimated_keys;
  s.read_as = {trace.read_as.format, trace.read_as.time, trace.read_as.key, std::nullopt};
  if (trace.median_hold) {
    s.median_hold_ns = trace.median_hold->count();
    s.read_as.hold = trace.read_as.hold;
  }
  for (const trace::skipped_rows& rows : trace.read_as.skipped)
    s.skipped.push_back({rows.reason, rows.count, rows.first_line});
  s.warnings = trace.read_as.warnings;
  return s;
}

// Over the whole life of the load, warm-up and drain included, because server counters cover it.
stored::cost_section cost_section(const result& r) {
  stored::cost_section s;
  s.grants = r.grants_in_all;
  s.reconnects = r.sent.reconnects;
  s.server = {r.server.begin(), r.server.end()};
  if (const auto commands = r.server.find("commands"); commands != r.server.end())
    s.server_commands_per_grant = ratio(commands->second, r.grants_in_all);
  // The traffic of a client in a process of its own is unknown here.
  if (!r.totals[series::pipe].empty() || declared_in(r.server_is).runs_cycles) return s;
  s.client_commands_per_grant = ratio(r.sent.commands, r.grants_in_all);
  s.round_trips_per_grant = ratio(r.sent.round_trips, r.grants_in_all);
  s.bytes_out_per_grant = ratio(r.sent.bytes_out, r.grants_in_all);
  s.bytes_in_per_grant = ratio(r.sent.bytes_in, r.grants_in_all);
  s.wakeups_per_grant = ratio(r.sent.wakeups, r.grants_in_all);
  return s;
}

stored::server_cpu_section server_cpu_section(const server_cpu& cpu) {
  return {.unknown = cpu.why_unknown,
          .source = cpu.source,
          .cycles_per_s = cpu.cycles_per_s,
          .connections = cpu.connections,
          .nodes = cpu.nodes,
          .busiest_node = cpu.busiest_node,
          .busiest_node_ns_per_cycle = rounded(cpu.busiest_ns_per_cycle),
          .cores = cpu.cores,
          .idle_cores = cpu.idle_cores,
          .main_thread_share = cpu.main_thread_share,
          .core_wait_share = cpu.core_wait_share};
}

stored::node_section node_section(const std::string& address, const node_totals& node) {
  const stats::histogram& times = node.latency;
  stored::node_section s;
  s.address = address;
  s.requests = static_cast<std::uint64_t>(times.count());
  s.errors = node.errors;
  if (times.empty()) return s;
  s.mean_ns = rounded(times.mean_ns());
  s.p50_ns = std::min(times.value_at_quantile(0.5), times.max_ns());
  s.p99_ns = std::min(times.value_at_quantile(0.99), times.max_ns());
  s.max_ns = times.max_ns();
  return s;
}

stored::server_section server_section(const result& r) {
  stored::server_section s;
  for (const server_work& w : r.server_did.work)
    s.work.push_back({std::string(name_of(w.kind)), w.name, w.server, w.events, 1000 * w.total_us});
  s.item_unit = r.server_did.item_unit;
  s.items_per_grant = number(items_per_grant(r));
  s.costs = texts_of(server_costs(r));
  return s;
}

}  // namespace

void add_load_sections(const result& r, stored::run_record& to) {
  for (const stage_result& stage : r.stages) to.stages.push_back(stage_section(r, stage));
  if (r.trace) to.trace = trace_section(r, *r.trace);
  to.cost_per_acquire = cost_section(r);
  if (r.server_cpu) {
    to.server_cpu_ns_per_cycle = rounded(r.server_cpu->ns_per_cycle);
    to.server_cpu = server_cpu_section(*r.server_cpu);
  }
  for (const auto& [address, node] : r.totals.nodes)
    to.nodes.push_back(node_section(address, node));
  for (const resource_use& use : r.resources) {
    to.resources.emplace_back(use.name,
                              stored::resource_use{.before = static_cast<double>(use.before),
                                                   .peak = static_cast<double>(use.peak),
                                                   .end = static_cast<double>(use.end),
                                                   .growth = static_cast<double>(use.growth())});
  }
  to.server = server_section(r);
}

}  // namespace lockmark::run
