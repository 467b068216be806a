#include "harness/analysis/saving/result_json.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>

#include "harness/analysis/diagnosis/failure_causes.hpp"
#include "harness/analysis/diagnosis/load_causes.hpp"
#include "harness/analysis/diagnosis/writes.hpp"
#include "harness/analysis/json_values.hpp"
#include "harness/analysis/saving/client_json.hpp"
#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/api/external_session.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/connections.hpp"

namespace lockmark::run {
namespace {

constexpr std::array<double, 6> quantiles{0.5, 0.9, 0.95, 0.99, 0.999, 0.9999};

std::size_t keys_of(const result& r) {
  return r.job.key_count();
}

// The row of exec/lock lists what a client may have. On an unknown server, none of that is assumed.
features features_of(const result& r) {
  return r.target.starts_with("tcp://") ? declared_in(r.server_is).has : r.lock_has;
}

json run_section(const result& r) {
  const bool complete = r.how == ending::complete;
  json j;
  j["id"] = r.run_id;
  j["scenario"] = text(r.scenario);
  j["lock"] = r.lock;
  j["implementation"] = text(r.implementation);
  j["features"] = to_string(features_of(r));
  j["workload"] = r.workload;
  j["topology"] = r.topology;
  j["topology_kind"] = r.cluster_label();
  j["reimplements"] = text(r.reimplements);
  j["target"] = r.target;
  j["arguments"] = r.arguments;
  if (!r.arguments.empty()) j["arguments"][0] = without_home(r.arguments.front());
  j["seed"] = r.job.seed;
  j["loop"] = config::text_form<config::loop_kind>::print(r.job.loop);
  j["instances"] = r.job.instances;
  j["clients_per_instance"] = r.job.clients;
  j["keys"] = keys_of(r);
  j["connections"] = config::print_connections(r.job.connections);
  j["wait_ns"] = r.job.shortest_wait().count();
  j["lease_ns"] = r.job.lease.count();
  j["rtt_ns"] = r.job.rtt.count();
  j["rtt_jitter_ns"] = r.job.rtt_jitter.count();
  j["started_utc"] = r.started_wall_ns > 0 ? json(iso8601_utc(r.started_wall_ns)) : json();
  j["window_s"] = r.window_s();
  j["warmup_s"] = r.warmup_s;
  j["status"] = name_of(r.how);
  j["complete"] = complete;
  j["why"] = complete ? json() : text(r.why);
  j["short_why"] = complete ? json() : text(r.why.substr(0, r.leftovers_at));
  return j;
}

// The rule of three: after n opportunities without a failure, its probability is below 3/n with
// 95 % confidence.
json exposure(const result& r) {
  const bool optimistic = r.lock_has.has(feature::optimistic);
  const std::uint64_t chances = r.found.chances;
  json j;
  j["of"] = optimistic ? "commits that met another" : "requests that met a hold";
  j["chances"] = chances;
  j["owner_changes"] = optimistic ? json() : json(r.found.transfers);
  j["violation_share_below_95"] = r.violations() == 0 && chances > 0
                                      ? json(std::min(1.0, 3.0 / static_cast<double>(chances)))
                                      : json();
  return j;
}

std::string share_in_percent(double share) {
  // A share below 1 is never shown as 100 %.
  const double percent = share < 1 ? std::min(100 * share, 99.9) : 100;
  const int decimals = percent > 0 ? 2 - static_cast<int>(std::floor(std::log10(percent))) : 0;
  return fmt::format("{:.{}f} %", percent, decimals);
}

json checked_section(const result& r) {
  const coverage& c = r.found.coverage;
  const std::uint64_t keys = keys_of(r) - c.dropped_keys;
  const double key_share = static_cast<double>(keys) / static_cast<double>(keys_of(r));
  const auto seconds = [&](const std::optional<std::int64_t>& at_ns) {
    return at_ns ? json(static_cast<double>(*at_ns - r.window_start_ns) / 1e9) : json();
  };
  const std::string grants = share_in_percent(c.grant_share());
  const message note = c.stopped_ns
                           ? message{"checked_until", {grants}}
                           : message{"checked_keys", {share_in_percent(key_share), grants}};
  return {{"all", !c.is_partial()},
          {"keys", keys},
          {"key_share", key_share},
          {"grant_share", c.grant_share()},
          {"sampled_from_s", seconds(c.narrowed_ns)},
          {"stopped_at_s", seconds(c.stopped_ns)},
          {"message", c.is_partial() ? message_json(note) : json()}};
}

json verdict_section(const result& r) {
  const bool bound = r.verdict.valid && r.verdict.bound;
  const std::optional<message> untested = r.untested();
  json j;
  j["held"] = untested ? json() : json(r.violations() == 0);
  j["untested"] = untested ? message_json(*untested) : json();
  j["violations"] = r.violations();
  j["cause"] = r.cluster.cause ? message_json(*r.cluster.cause) : json();
  const std::optional<cause> starved = find_starved_role(r);
  j["starved_role"] = starved ? message_json(starved->advice) : json();
  j["stuck"] = r.progress.stuck();
  j["progress"] = progress_section(r);
  j["unexcused"] = unexcused_section(r);
  j["probe"] = r.probe ? json{{"state", name_of(r.probe->state)}, {"text", r.probe->text}} : json();
  j["errors"] = errors_section(r);
  j["valid"] = r.verdict.valid;
  j["incomplete"] = r.verdict.incomplete;
  j["only_noise"] = r.verdict.only_noise;
  j["bound"] = bound ? json(">=") : json();
  j["noise"] = noise_section(r);
  j["saturated"] = r.verdict.saturated;
  j["bottleneck"] = bottleneck_section(r);
  j["reasons"] = texts_of(r.verdict.reasons);
  j["messages"] = messages_json(r.verdict.reasons);
  j["safety_class"] = lockmark::name_of(r.promises);
  j["exposure"] = exposure(r);
  j["checked"] = checked_section(r);
  const std::optional<message> even = arrivals_without_contention(r);
  j["even_arrivals"] = even ? message_json(*even) : json();
  j["drifting"] = {{"known", r.steady.known},
                   {"drifts", r.steady.known ? json(r.steady.drifts) : json()},
                   {"change_per_minute", json()},
                   {"first_p50_ns", r.steady.known ? time_ns(r.steady.first) : json()},
                   {"last_p50_ns", r.steady.known ? time_ns(r.steady.last) : json()}};
  return j;
}

json counts_section(const result& r) {
  json j;
  j["attempts"] = r.attempts();
  for (std::size_t c = 0; c < counter_names.size(); ++c) {
    j[std::string(counter_names[c])] = r.totals.counts[static_cast<counter>(c)];
  }
  return j;
}

json estimate_json(double q, std::int64_t n, bool supported, const stats::quantile_ns& value,
                   const stats::confidence_interval& interval) {
  return {{"q", q},
          {"n", n},
          {"supported", supported},
          {"refused", value.refused},
          {"value_ns", supported ? time_ns(value) : json()},
          {"low_ns", supported ? time_ns(interval.low) : json()},
          {"high_ns", supported ? time_ns(interval.high) : json()}};
}

// The longest time in the window without a grant: the cost of a failover.
json gap_section(const result& r) {
  const bool known =
      r.window_ns > 0 && r.found.longest_gap_ns >= r.found.coverage.gap_resolution_ns;
  return {{"length_ns", known ? json(r.found.longest_gap_ns) : json()},
          {"began_ns", known ? json(r.found.gap_began_ns - r.window_start_ns) : json()}};
}

json quantiles_section(const result& r) {
  // The checker also sees the waits of clients that died or never returned.
  const stats::quantile_ns longest_wait{longest_client_wait_ns(r),
                                        r.totals.longest_uncounted.censored};
  json j;
  j["response"] = over_all_attempts(r.responses(), r.bootstrap, r.job.seed,
                                    longest_of(longest_wait, r.totals.longest_uncounted));
  j["service"] =
      over_all_attempts(r.totals.all_attempts(series::service), {}, r.job.seed, longest_wait);
  return j;
}

// Quantiles that the count supports; the maximum always.
json distribution(const stats::histogram& h) {
  const auto at = [&](double q) {
    return stats::is_supported(q, h.count()) ? json(h.value_at_quantile(q)) : json();
  };
  return {{"count", h.count()},
          {"mean_ns", h.empty() ? json() : number(h.mean_ns())},
          {"p50_ns", at(0.5)},
          {"p90_ns", at(0.9)},
          {"p99_ns", at(0.99)},
          {"p999_ns", at(0.999)},
          {"max_ns", h.empty() ? json() : json(h.max_ns())}};
}

json durations_section(const result& r) {
  json j;
  for (const series s : {series::hold, series::release, series::timer_lag, series::queue_lag,
                         series::loop_lag, series::pipe, series::renewal, series::pool_wait}) {
    j[std::string(series_names[static_cast<std::size_t>(s)])] = distribution(r.totals[s]);
  }
  j["hiccup"] = distribution(r.hiccup);
  return j;
}

// Shares of the time of the checked keys together. On one key with constant demand,
// X * (mean hold + mean hand-off) = 1: a check of the bookkeeping, not a finding.
json handoff_section(const result& r) {
  // A lock with several concurrent holders is not handed from one to the next.
  const bool one_holds = r.holders == 1 && r.job.read_share == 0;
  const bool has = !r.lock_has.has(feature::optimistic) && one_holds;
  const auto keys = static_cast<double>(keys_of(r));
  const double time_ns = static_cast<double>(r.window_ns) * keys * r.found.coverage.key_time_share;
  const auto held_ns = static_cast<double>(r.found.held_ns);
  const auto handed_ns = static_cast<double>(r.found.handed_ns);
  const bool one_key = keys_of(r) == 1;
  json j;
  j["transfer"] = has ? distribution(r.found.transfer) : json();
  j["self_reacquire"] = has ? distribution(r.found.self_reacquire) : json();
  j["idle_while_wanted_share"] =
      has ? ratio(static_cast<double>(r.found.idle_while_wanted_ns), time_ns) : json();
  j["held_share"] = has ? ratio(held_ns, time_ns) : json();
  j["saturated_identity"] =
      has && one_key && r.found.grants > 0 ? ratio(held_ns + handed_ns, time_ns) : json();
  return j;
}

// Over the whole life of the load, warm-up and drain included, because server counters cover it.
json cost_section(const result& r) {
  const auto grants = static_cast<double>(r.grants_in_all);
  const auto each = [&](std::uint64_t n) { return ratio(static_cast<double>(n), grants); };
  // The traffic of a client in a process of its own is unknown here.
  const bool seen = r.totals[series::pipe].empty() && !declared_in(r.server_is).runs_cycles;
  const auto seen_each = [&](std::uint64_t n) { return seen ? each(n) : json(); };
  const auto commands = r.server.find("commands");
  json j;
  j["grants"] = r.grants_in_all;
  j["client_commands_per_grant"] = seen_each(r.sent.commands);
  j["round_trips_per_grant"] = seen_each(r.sent.round_trips);
  j["bytes_out_per_grant"] = seen_each(r.sent.bytes_out);
  j["bytes_in_per_grant"] = seen_each(r.sent.bytes_in);
  j["wakeups_per_grant"] = seen_each(r.sent.wakeups);
  j["reconnects"] = r.sent.reconnects;
  j["server_commands_per_grant"] = commands == r.server.end() ? json() : each(commands->second);
  j["server"] = r.server.empty() ? json() : json(r.server);
  return j;
}

json whole_or_null(const std::optional<double>& ns) {
  return ns ? json(std::llround(*ns)) : json();
}

json server_cpu_section(const server_cpu& cpu) {
  json j{{"unknown", cpu.why_unknown ? message_json(*cpu.why_unknown) : json()}};
  if (cpu.source.empty()) return j;
  j.update({{"source", cpu.source},
            {"cycles_per_s", cpu.cycles_per_s},
            {"connections", cpu.connections},
            {"nodes", cpu.nodes},
            {"busiest_node", cpu.busiest_node},
            {"busiest_node_ns_per_cycle", whole_or_null(cpu.busiest_ns_per_cycle)},
            {"cores", cpu.cores},
            {"idle_cores", cpu.idle_cores},
            {"main_thread_share", cpu.main_thread_share},
            {"core_wait_share", cpu.core_wait_share}});
  return j;
}

json nodes_section(const totals_by_node& nodes) {
  json all = json::array();
  for (const auto& [address, node] : nodes) {
    const stats::histogram& times = node.latency;
    const auto if_any = [&times](std::int64_t ns) { return times.empty() ? json() : json(ns); };
    all.push_back({{"address", address},
                   {"requests", times.count()},
                   {"errors", node.errors},
                   {"mean_ns", times.empty() ? json() : json(std::llround(times.mean_ns()))},
                   {"p50_ns", if_any(std::min(times.value_at_quantile(0.5), times.max_ns()))},
                   {"p99_ns", if_any(std::min(times.value_at_quantile(0.99), times.max_ns()))},
                   {"max_ns", if_any(times.max_ns())}});
  }
  return all;
}

json marks_section(const result& r) {
  json all = json::array();
  for (const mark& m : r.marks) {
    all.push_back({{"at_s", m.at_s}, {"for_s", m.for_s}, {"kind", m.kind}, {"text", m.text}});
  }
  return all;
}

json prediction_json(const std::optional<faults::prediction>& p) {
  if (!p) return {};
  return {{"least_ns", p->least.count()},
          {"most_ns", p->most ? json(p->most->count()) : json()},
          {"why", p->why}};
}

json faults_section(const result& r) {
  json all = json::array();
  for (const fault_finding& f : r.faults) {
    all.push_back({{"kind", f.kind},
                   {"text", f.text},
                   {"at_s", f.at_s},
                   {"for_s", f.for_s},
                   {"recovery_ns", f.recovery_ns ? json(*f.recovery_ns) : json()},
                   {"keys", f.keys.size()},
                   {"keys_never", f.keys_never.size()},
                   {"violations", f.violations},
                   {"violations_among_others", f.violations_among_others},
                   {"predicted", prediction_json(f.predicted)},
                   {"agrees", f.agrees ? json(*f.agrees) : json()},
                   {"blocked_ns", f.blocked_ns},
                   {"harmless", f.is_harmless}});
  }
  return all;
}

json hold_json(const result& r, const check::hold& h) {
  const std::uint64_t per_instance = std::max<std::uint64_t>(1, r.job.clients);
  return {{"client", h.client},
          {"who",
           fmt::format("instance {} client {}", h.client / per_instance, h.client % per_instance)},
          {"granted_ns", h.granted_ns - r.window_start_ns},
          {"release_sent_ns", h.release_sent_ns - r.window_start_ns},
          {"token", h.token},
          {"open_at_end", h.open_at_end}};
}

// In columns: two hundred objects would be most of the file.
json holds_json(const result& r, const char* which, const check::holds_of_key& of) {
  json j{{"which", which}, {"key", of.key}};
  for (const char* column : {"client", "granted_ns", "release_sent_ns", "overlaps"}) {
    j[column] = json::array();
  }
  for (const check::hold& h : of.holds) {
    j["client"].push_back(h.client);
    j["granted_ns"].push_back(h.granted_ns - r.window_start_ns);
    j["release_sent_ns"].push_back(h.release_sent_ns - r.window_start_ns);
  }
  for (const auto& [from_ns, to_ns] : of.overlaps) {
    j["overlaps"].push_back(
        {{"from_ns", from_ns - r.window_start_ns}, {"to_ns", to_ns - r.window_start_ns}});
  }
  return j;
}

json guard_json(const result& r) {
  if (!r.found.guard) return json();
  const check::guard_counts& g = *r.found.guard;
  // Without a write, the guard cannot see whether grants have tokens.
  const bool lacks_tokens =
      g.writes == 0 && features_of(r) != r.lock_has && !features_of(r).has(feature::fencing_token);
  return {{"writes", g.writes},
          {"lost_updates", g.lost_updates},
          {"stale_accesses", g.stale_accesses},
          {"writes_without_token", g.writes_without_token},
          {"misjudged_without_order", g.misjudged_without_order},
          {"fenced", g.fenced && !lacks_tokens}};
}

json safety_section(const result& r) {
  json examples = json::array();
  for (const check::violation& v : r.found.violations) {
    examples.push_back({{"key", v.key},
                        {"overlap_ns", v.overlap_ns},
                        {"clock_error_ns", v.clock_error_ns},
                        {"certain", v.certain},
                        {"first", hold_json(r, v.first)},
                        {"second", hold_json(r, v.second)}});
  }
  json j;
  j["holders_allowed"] = r.holders == 0 ? json() : json(r.holders);
  j["certain_violations"] = r.found.certain_violations;
  j["possible_violations"] = r.found.possible_violations;
  j["stale_tokens"] = r.found.stale_tokens;
  j["lost_updates"] = r.found.lost_updates;
  j["broken_promises"] = r.totals.counts[counter::broken_promises];
  j["orphaned"] = {
      {"holds", r.found.orphaned},
      {"longest_ns", r.found.longest_orphaned_ns > 0 ? json(r.found.longest_orphaned_ns) : json()}};
  j["guard"] = guard_json(r);
  j["examples"] = std::move(examples);
  j["holds"] = json::array();
  const auto add_holds = [&](const char* which, const check::holds_of_key& of) {
    if (!of.holds.empty()) j["holds"].push_back(holds_json(r, which, of));
  };
  add_holds("first", r.found.first_holds);
  add_holds("violation", r.found.violation_holds);
  return j;
}

json harness_section(const result& r) {
  json floor;
  if (r.floor) {
    floor = {{"cycles_per_s", number(r.floor->cycles_per_s)},
             {"response_p50_ns", r.floor->response_p50_ns},
             {"response_p99_ns", r.floor->response_p99_ns}};
  }
  json j;
  j["workers"] = r.workers;
  j["participants"] = r.job.participants;
  j["cpu_cores_used"] = number(r.harness_cpu);
  j["busiest_worker_share"] = number(r.busiest_worker);
  j["proxies_share"] = number(r.self.busy_proxies);
  j["steal_share"] = number(r.self.steal);
  j["times_throttled"] = r.self.times_throttled;
  j["cpu_waiting_share"] = r.self.cpu_waiting ? number(*r.self.cpu_waiting) : json();
  j["other_programs_cores"] =
      r.self.other_programs_cores ? number(*r.self.other_programs_cores) : json();
  j["run_queue_cores"] = r.self.run_queue_cores ? number(*r.self.run_queue_cores) : json();
  j["offered_per_s"] = r.self.closed_loop ? json() : number(r.self.offered_per_s);
  j["achieved_per_s"] = r.self.closed_loop ? json() : number(r.self.achieved_per_s);
  j["floor"] = std::move(floor);
  j["littles_law"] = {{"clients_in_flight_mean", number(r.found.clients_in_flight)},
                      {"relative_difference", number(r.self.littles_law_difference)},
                      {"fails", r.self.littles_law_fails}};
  return j;
}

verdicts::ledger open_limits(const result& r) {
  return verdicts::plan_of_run(r.limits).only({verdicts::kind::limit});
}

}  // namespace

json over_all_attempts(const stats::attempts& all, const stats::interval_bootstrap& series,
                       std::uint64_t seed, const stats::quantile_ns& longest_other) {
  json j;
  const std::int64_t n = all.count();
  const bool censored = all.censored > 0;
  j["n"] = n;
  j["granted"] = all.granted.count();
  j["not_granted"] = all.censored;
  const stats::histogram failed = all.failed != nullptr ? all.failed->both() : stats::histogram{};
  stats::histogram timed = all.granted;
  timed.merge(failed);
  const stats::quantile_ns longest = longest_of({timed.max_ns(), censored}, longest_other);
  j["mean_ns"] =
      n > 0 ? time_ns(std::llround(timed.empty() ? 0 : timed.mean_ns()), censored) : json();
  j["max_ns"] = n > 0 || longest.value_ns > 0 ? time_ns(longest) : json();
  json list = json::array();
  for (const auto& e : stats::estimate_quantiles(all, series, quantiles, seed)) {
    list.push_back(estimate_json(e.q, e.n, e.supported, e.value, e.interval));
  }
  j["quantiles"] = std::move(list);
  j["of_grants"] = distribution(all.granted);
  j["of_failures"] = distribution(failed);
  return j;
}

json to_json(const result& r) {
  json j;
  j["schema_version"] = "1.25";
  j["run"] = run_section(r);
  j["verdict"] = verdict_section(r);
  j["counts"] = counts_section(r);
  j["success_rate"] = r.totals.counts.due() > 0 ? number(r.success_rate()) : json();
  j["tps"] = r.window_ns > 0 ? number(r.tps()) : json();
  if (r.job.writes()) {
    const write_totals& w = r.totals.writes;
    j["success_rate"] = ratio(static_cast<double>(w.endings.successful()),
                              static_cast<double>(r.totals.counts.due()));
    j["tps"] = ratio(static_cast<double>(w.commits), selling_time_s(r));
  }
  j["samples"] = r.attempts();
  j["late_grants"] = late_grants_section(r);
  j["longest_gap"] = gap_section(r);
  j["marks"] = marks_section(r);
  j["faults"] = faults_section(r);
  j["cluster"] = cluster_section(r);
  j["stages"] = stages_section(r);
  j["trace"] = trace_section(r);
  j["operations"] = operations_section(r);
  j["roles"] = roles_section(r);
  j["burst"] = burst_section(r);
  j["standby"] = standby_section(r);
  j["deadlocks"] = deadlocks_section(r);
  j["writes"] = writes_section(r);
  j["quantiles"] = quantiles_section(r);
  j["durations"] = durations_section(r);
  j["waits"] = waits_section(r);
  j["handoff"] = handoff_section(r);
  j["fairness"] = fairness_section(r);
  j["cost_per_acquire"] = cost_section(r);
  j["server_cpu_ns_per_cycle"] = r.server_cpu ? whole_or_null(r.server_cpu->ns_per_cycle) : json();
  j["server_cpu"] = r.server_cpu ? server_cpu_section(*r.server_cpu) : json();
  j["nodes"] = nodes_section(r.totals.nodes);
  j["resources"] = resources_section(r);
  j["server"] = server_section(r);
  j["safety"] = safety_section(r);
  j["harness"] = harness_section(r);
  j["hosts"] = hosts_section(r);
  j["client"] = r.client ? client_section(*r.client) : json();
  j["what_if"] = json();  // `lockmark run` adds it afterwards
  j["provenance"] = provenance_section(r);
  verdicts::add_conclusion(j, open_limits(r));
  return j;
}

json to_json_while_running(const result& known) {
  json j = to_json(known);
  j["run"]["status"] = "running";
  j["run"]["complete"] = false;
  j["run"]["why"] = j["run"]["short_why"] = "the run has not ended yet, or was killed";
  j["run"]["window_s"] = json();
  j["verdict"]["held"] = json();
  j["verdict"]["untested"] = json();
  j["verdict"]["violations"] = json();
  j["verdict"]["stuck"] = json();
  j["verdict"]["progress"] = json();
  j["verdict"]["valid"] = json();
  j["verdict"]["checked"] = json();
  verdicts::add_conclusion(j, open_limits(known));
  return j;
}

std::string dump(const json& content) {
  return content.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

}  // namespace lockmark::run
