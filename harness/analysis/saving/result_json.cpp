#include "harness/analysis/saving/result_json.hpp"

#include "harness/analysis/diagnosis/writes.hpp"
#include "harness/analysis/sections.hpp"
#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/connections.hpp"

namespace lockmark::run {
namespace {

constexpr const char* run_schema_version = "1.25";

stored::run_section run_section(const result& r) {
  stored::run_section s;
  s.id = r.run_id;
  s.scenario = r.scenario;
  s.lock = r.lock;
  s.implementation = r.implementation;
  s.features = to_string(features_of(r));
  s.workload = r.workload;
  s.topology = r.topology;
  s.topology_kind = r.cluster_label();
  s.reimplements = r.reimplements;
  s.target = r.target;
  s.arguments = r.arguments;
  if (!r.arguments.empty()) s.arguments[0] = without_home(r.arguments.front());
  s.seed = r.job.seed;
  s.loop = config::text_form<config::loop_kind>::print(r.job.loop);
  s.instances = r.job.instances;
  s.clients_per_instance = r.job.clients;
  s.keys = r.job.key_count();
  s.connections = config::print_connections(r.job.connections);
  s.wait_ns = r.job.shortest_wait().count();
  s.lease_ns = r.job.lease.count();
  s.rtt_ns = r.job.rtt.count();
  s.rtt_jitter_ns = r.job.rtt_jitter.count();
  if (r.started_wall_ns > 0) s.started_utc = iso8601_utc(r.started_wall_ns);
  s.window_s = r.window_s();
  s.warmup_s = r.warmup_s;
  s.status = name_of(r.how);
  s.complete = r.how == ending::complete;
  if (s.complete) return s;
  s.why = r.full_why();
  s.short_why = r.why;
  return s;
}

// The longest time in the window without a grant: the cost of a failover.
stored::run_record::gap_section gap_section(const result& r) {
  if (r.window_ns <= 0 || r.found.longest_gap_ns < r.found.coverage.gap_resolution_ns) return {};
  return {.length_ns = r.found.longest_gap_ns, .began_ns = window_time_ns(r, r.found.gap_began_ns)};
}

stored::run_record::durations_section durations_section(const result& r) {
  const auto of = [&r](series s) { return distribution_section(r.totals[s]); };
  return {.hold = of(series::hold),
          .release = of(series::release),
          .timer_lag = of(series::timer_lag),
          .queue_lag = of(series::queue_lag),
          .loop_lag = of(series::loop_lag),
          .pipe = of(series::pipe),
          .renewal = of(series::renewal),
          .pool_wait = of(series::pool_wait),
          .hiccup = distribution_section(r.hiccup),
          .thread_lag = of(series::thread_lag)};
}

// Shares of the time of the checked keys together. On one key with constant demand,
// X * (mean hold + mean hand-off) = 1: a check of the bookkeeping, not a finding.
stored::run_record::handoff_section handoff_section(const result& r) {
  // A lock with several concurrent holders is not handed from one to the next.
  const bool one_holds = r.holders == 1 && r.job.read_share == 0;
  if (r.lock_has.has(feature::optimistic) || !one_holds) return {};
  const auto keys = static_cast<double>(r.job.key_count());
  const double time_ns = static_cast<double>(r.window_ns) * keys * r.found.coverage.key_time_share;
  const double used_ns =
      static_cast<double>(r.found.held_ns) + static_cast<double>(r.found.handed_ns);
  const bool has_identity = r.job.key_count() == 1 && r.found.grants > 0;
  return {.transfer = distribution_section(r.found.transfer),
          .self_reacquire = distribution_section(r.found.self_reacquire),
          .idle_while_wanted_share = ratio(r.found.idle_while_wanted_ns, time_ns),
          .held_share = ratio(r.found.held_ns, time_ns),
          .saturated_identity = has_identity ? ratio(used_ns, time_ns) : std::nullopt};
}

stored::harness_section harness_section(const result& r) {
  stored::harness_section s;
  s.workers = r.workers;
  s.participants = r.job.participants;
  s.cpu_cores_used = number(r.harness_cpu);
  s.busiest_worker_share = number(r.busiest_worker);
  s.proxies_share = number(r.self.busy_proxies);
  s.steal_share = number(r.self.steal);
  s.times_throttled = r.self.times_throttled;
  s.cpu_waiting_share = number(r.self.cpu_waiting);
  s.other_programs_cores = number(r.self.other_programs_cores);
  s.run_queue_cores = number(r.self.run_queue_cores);
  if (!r.self.closed_loop) {
    s.offered_per_s = number(r.self.offered_per_s);
    s.achieved_per_s = number(r.self.achieved_per_s);
  }
  if (r.floor) {
    s.floor = {.cycles_per_s = number(r.floor->cycles_per_s),
               .response_p50_ns = exact_time(r.floor->response_p50_ns),
               .response_p99_ns = exact_time(r.floor->response_p99_ns)};
  }
  s.littles_law = {.clients_in_flight_mean = number(r.found.clients_in_flight),
                   .relative_difference = number(r.self.littles_law_difference),
                   .fails = r.self.littles_law_fails};
  return s;
}

verdicts::ledger open_limits(const result& r) {
  return verdicts::plan_of_run(r.limits).only({verdicts::kind::limit});
}

}  // namespace

// `lockmark run` adds `limits`, `what_if` and `waits.requests` afterwards.
stored::run_record record_of(const result& r) {
  stored::run_record s;
  s.schema_version = run_schema_version;
  s.run = run_section(r);
  s.counts = counts_section(r.totals.counts);
  if (r.job.writes()) {
    s.success_rate = ratio(r.totals.writes.endings.successful(), r.totals.counts.due());
    s.tps = ratio(r.totals.writes.commits, selling_time_s(r));
    s.writes = writes_section(r);
  } else {
    if (r.totals.counts.due() > 0) s.success_rate = number(r.success_rate());
    if (r.window_ns > 0) s.tps = number(r.tps());
  }
  s.samples = r.attempts();
  s.late_grants = late_grants_section(r);
  s.longest_gap = gap_section(r);
  for (const mark& m : r.marks)
    s.marks.push_back({.kind = m.kind, .text = m.text, .at_s = m.at_s, .for_s = m.for_s});
  s.durations = durations_section(r);
  s.waits = waits_section(r);
  s.handoff = handoff_section(r);
  s.harness = harness_section(r);
  s.client = r.client;
  add_verdict_sections(r, s);
  add_attempt_sections(r, s);
  add_load_sections(r, s);
  add_context_sections(r, s);
  verdicts::add_conclusion(s, open_limits(r));
  return s;
}

stored::json to_json(const result& r) {
  return stored::content_of(record_of(r));
}

stored::json to_json_while_running(const result& known) {
  stored::run_record s = record_of(known);
  s.run.status = "running";
  s.run.complete = false;
  s.run.why = s.run.short_why = "the run has not ended yet, or was killed";
  s.run.window_s = 0;
  s.verdict.held = s.verdict.valid = std::nullopt;
  s.verdict.untested.reset();
  s.verdict.violations.reset();
  s.verdict.stuck = false;
  s.verdict.progress = {};
  s.verdict.checked = {};
  verdicts::add_conclusion(s, open_limits(known));
  return stored::content_of(s);
}

std::string dump(const stored::json& content) {
  return content.dump(2, ' ', false, stored::json::error_handler_t::replace) + "\n";
}

}  // namespace lockmark::run
