#include "harness/output/rows/row.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_report.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/base/noise_thresholds.hpp"
#include "harness/output/rows/cause.hpp"
#include "harness/output/rows/operations.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

message drift_of(const stored::verdict_section::drift_section& drifting) {
  const stored::time &first = drifting.first_p50_ns, &last = drifting.last_p50_ns;
  if (!first || !last) return msg<"drifting">();
  return (last->ns < first->ns
              ? msg<"p50_fell">
              : msg<"p50_rose">)(arg::latency(static_cast<double>(first->ns), first->censored),
                                 arg::latency(static_cast<double>(last->ns), last->censored));
}

// The time taken out for the way to a client in a process of its own; with 0 it is not known.
std::optional<message> pipe_of(const stored::distribution& pipe) {
  if (pipe.mean_ns.value_or(0) == 0) return std::nullopt;
  if (!pipe.p99_ns) return msg<"pipe">(arg::latency(*pipe.mean_ns));
  return msg<"pipe_and_p99">(arg::latency(*pipe.mean_ns), arg::latency(*pipe.p99_ns));
}

// Below this share of the time, clients that share a key hardly contend for it.
constexpr double mostly_held = 0.7;

// Why a key that several clients want was not held most of the time.
std::optional<message> contention_of(const stored::run_record& s) {
  const stored::number &held = s.handoff.held_share, &idle = s.handoff.idle_while_wanted_share;
  if (!s.run.is_closed_loop() || s.run.keys != 1 || s.run.clients() == 1 || s.standby)
    return std::nullopt;
  if (!held || !idle || *held > mostly_held) return std::nullopt;
  return (*idle > (1 - *held) / 2
              ? msg<"held_less_by_handoffs">
              : msg<"held_less_by_demand">)(arg::share(*held), arg::share(*idle));
}

std::vector<message> reasons_of(const stored::run_record& s) {
  std::vector<message> reasons = s.verdict.messages;
  if (!s.run.complete) {
    const std::string why = headline_of(s.run.why);
    reasons.insert(reasons.begin(),
                   why.empty() ? msg<"incomplete">() : msg<"incomplete_because">(why));
  }
  for (message& m : cluster_messages(s)) reasons.push_back(std::move(m));
  if (s.verdict.drifting.drifts) reasons.push_back(drift_of(s.verdict.drifting));
  for (const message& m : s.fairness.starvation) reasons.push_back(m);
  if (s.earlier.latency_includes_hold) reasons.push_back(msg<"latency_includes_hold">());
  if (auto contention = contention_of(s)) reasons.push_back(std::move(*contention));
  if (auto pipe = pipe_of(s.durations.pipe)) reasons.push_back(std::move(*pipe));
  return reasons;
}

// A longer network makes another row of the same lock.
std::string topology_of(const stored::run_section& run) {
  if (run.rtt_jitter_ns > 0) {
    return fmt::format(
        "{} +{} to {}", run.topology, duration_text(run.rtt_ns),
        ns_text(static_cast<double>(run.rtt_ns) + static_cast<double>(run.rtt_jitter_ns)));
  }
  return run.rtt_ns == 0 ? run.topology : run.topology + " +" + duration_text(run.rtt_ns);
}

// Of the run's server, or of each of several. If the job writes, that of its rows.
std::string durability_of(const stored::run_record& s) {
  std::vector<std::string> all;
  for (const auto& [name, value] : s.has_writes() ? s.writes.server : s.provenance.server) {
    if (name.starts_with("server.") && name.ends_with(".durability")) all.push_back(value);
  }
  return joined(distinct(all), {}, " / ");
}

void read_progress_and_errors(const stored::verdict_section& verdict, row& r) {
  if (const stored::errors_section& errors = verdict.errors; !errors.texts.empty()) {
    r.errors = errors.total.value_or(0);
    r.top_error = errors.texts.front().text;
    r.top_error_count = errors.texts.front().count;
    r.unexpected_errors = errors.unexpected;
    // Many errors are among the verdict's own reasons.
    if (errors.unexpected && !errors.many) r.reasons.push_back(errors.message);
  }
  r.progress = verdict.progress.state;
  if (verdict.progress.keys.empty()) return;
  // A blocked key is idle for another reason than slow hand-offs or low demand.
  erase_findings(r.reasons, finding_type::idle_key);
  r.progress_note = verdict.progress.keys.front().message;
  r.reasons.insert(r.stuck() ? r.reasons.begin() : r.reasons.end(), *r.progress_note);
}

utilization utilization_of(const stored::run_record& s) {
  const stored::bottleneck_section& shares = s.verdict.bottleneck;
  const stored::harness_section& own = s.harness;
  const double cores = std::max(1.0, static_cast<double>(s.provenance.host.cores));
  const double server_cores = s.server_cpu.source == "process" ? s.server_cpu.cores : 0;
  const double own_cores = own.cpu_cores_used.value_or(0);
  const double worker = s.durations.thread_lag.count > 0 ? 0 : own.busiest_worker_share.value_or(0);
  return {.server_cpu = shares.server_cpu_share.value_or(0),
          .server_disk = shares.server_fsync_share.value_or(0),
          .server_thread = s.server_cpu.main_thread_share,
          .server_core_wait = s.server_cpu.core_wait_share,
          .load_thread = std::max(worker, own.proxies_share.value_or(0)),
          .machine_cpu = (own_cores + server_cores) / cores,
          .scarce_cores =
              own.run_queue_cores.value_or(0) < noise::queuing_threads ? 0 : own_cores / cores,
          .client_queues = shares.key_wait_share.value_or(0) + shares.pool_wait_share.value_or(0)};
}

void read_writes(const stored::writes_section& writes, row& r) {
  r.write_mode = writes.mode;
  r.is_control = writes.control;
  r.protection = writes.protection;
  const std::string version = stored::value_named(writes.server, "server.version");
  const std::string product = stored::value_named(writes.server, "server.flavour");
  r.database = (product.empty() ? writes.target.substr(0, writes.target.find(':')) : product) +
               " " + version.substr(0, version.find_first_of("- "));
}

std::uint64_t clients_of(const stored::run_record& s) {
  std::uint64_t most_in_ramp = 0;
  for (const stored::stage& stage : s.stages)
    most_in_ramp =
        std::max({most_in_ramp, stage.from_clients.value_or(0), stage.to_clients.value_or(0)});
  return most_in_ramp > 0 ? most_in_ramp : s.run.clients();
}

void add_footnotes(const stored::run_record& s, row& r) {
  if (s.late_grants.timeout_ignored) {
    r.reasons.push_back(msg<"verdict_timeout_ignored">(s.late_grants.count.value_or(0)));
  }
  // No column shows lost locks.
  for (const verdicts::obligation& o : r.obligations.all()) {
    if (o.why.is(finding_type::lost_locks)) r.reasons.push_back(o.why);
  }
  if (r.partly_checked) r.reasons.push_back(*r.partly_checked);
  if (s.verdict.even_arrivals) r.reasons.push_back(*s.verdict.even_arrivals);
  // If nothing was measured, the figures have that reason already.
  if (r.untested && !r.untested->is(finding_type::untested_without_attempts))
    r.reasons.push_back(*r.untested);
}

std::size_t place_of(metric_name name) {
  return static_cast<std::size_t>(&known_figure(name) - figures().data());
}

}  // namespace

const std::optional<interval>& row::interval_of(const figure& f) const {
  static const std::optional<interval> none;
  return intervals.empty() ? none : intervals[place_of(f.name)];
}

const reading& row::operator[](metric_name name) const {
  return values[place_of(name)];
}

reading& row::operator[](metric_name name) {
  return values[place_of(name)];
}

std::string row::cell(metric_name name) const {
  const figure& f = known_figure(name);
  return cell_text(f, (*this)[name], is_bound(f));
}

std::uint64_t row::samples() const {
  // A run folder that is not ours may claim any number.
  constexpr double most = 0x1.fffffffffffffp63;
  const double claimed = (*this)["samples"].value.value_or(0);
  return claimed > 0 ? static_cast<std::uint64_t>(std::min(claimed, most)) : 0;
}

void row::mark_low_peak(const message& why) {
  reasons.push_back(why);
  if (!bound) affected = {.from_quantile = HUGE_VAL, .tps_gain = 1};
  bound = affected.throughput = true;
}

void row::add_obligations(const verdicts::ledger& of_run) {
  obligations.add(of_run);
  if (obligations.has(verdicts::kind::completed, verdicts::state::refuted))
    complete = valid = false;
}

bool often_fails(const row& r) {
  constexpr double usual_success = 0.99;
  return r["success_rate"].value.value_or(1) < usual_success;
}

bool has_refused_percentile(const row& r) {
  return std::ranges::any_of(figures(), [&r](const figure& f) {
    return (f.from == source::response || f.from == source::writes) && r[f.name].refused;
  });
}

record headline_fields(const row& r) {
  record fields{{"latency_span", r.writes() ? "operation" : "acquire"}};
  for (const headline_metric& m : headline_metrics) {
    const figure& f = known_figure(r.headline(m.name));
    if (!m.field.empty()) fields.emplace_back(m.field, value_json(f, r[f.name]));
  }
  return fields;
}

bool needs_grants_text(const row& r) {
  const bool has_bound = r[r.headline("p50")].censored || r[r.headline("p99")].censored;
  return (has_bound || has_refused_percentile(r)) && r[r.headline("granted_p50")].value;
}

std::string grants_text(const row& r, std::string_view separator) {
  std::vector<std::string> parts;
  for (const char* name : {"p50", "p99"}) {
    const std::string granted = fmt::format("granted_{}", name);
    const std::string_view metric = r.headline(granted);
    if (r[metric].value) parts.push_back(fmt::format("{} {}", name, r.cell(metric)));
  }
  return parts.empty() ? "too few" : joined(parts, {}, separator);
}

std::uint64_t token_findings(const stored::run_record& run) {
  // As in run::result::violations(); each hold accesses the guarded resource twice.
  const stored::safety_section& s = run.safety;
  const auto overlaps = std::max(s.certain_violations, s.guard.lost_updates);
  const auto stale = std::max(s.stale_tokens, (s.guard.stale_accesses.value_or(0) + 1) / 2);
  return stale - std::min(stale, overlaps);
}

row row_of(const recorded_run& run) {
  const stored::verdict_section& verdict = run.verdict;
  row r = lock_in(run);
  r.run = run.name;
  r.origin = provenance_of_run(run);
  r.topology = topology_of(run.run);
  r.cluster = run.run.topology_kind;
  r.reimplements = run.run.reimplements;
  r.scenario = run.run.scenario;
  for (std::size_t i = 0; i < r.values.size(); ++i) r.values[i] = read_figure(figures()[i], run);
  r.operations = operation_rows(run);
  r.connections = run.run.connections;
  r.clients = clients_of(run);
  r.has_one_client_per_instance = run.run.clients_per_instance == 1;
  r.busy = utilization_of(run);
  r.server_cpu_unknown = run.server_cpu.unknown;
  if (run.has_writes()) read_writes(run.writes, r);
  r.safety_class = verdict.safety_class;
  r.durability = durability_of(run);
  r.at_rate = !run.run.is_closed_loop();
  r.complete = run.run.complete;
  r.valid = r.complete && verdict.valid == true;
  r.fell_short = !r.complete || verdict.incomplete;
  r.only_noise = r.complete && verdict.only_noise;
  r.bound = r.valid && !verdict.bound.empty();
  if (r.bound) r.affected = affected_metrics_of(run);
  r.reasons = reasons_of(run);
  read_progress_and_errors(verdict, r);
  r.only_stale_tokens = run.violations() > 0 && run.violations() == token_findings(run);
  r.untested = verdict.untested;
  r.partly_checked = verdict.checked.message;
  r.obligations = verdicts::ledger_of_run(run);
  add_footnotes(run, r);
  return r;
}

std::vector<row> by_backend(std::vector<row> rows, std::span<const std::string_view> backends) {
  const auto group = [](const row& r) { return std::pair(r.scenario, r.sweep); };
  const auto scenarios = distinct(rows, group);
  const auto topologies = distinct(rows, &row::topology);
  const auto lock = [](const row& r) { return std::pair(r.lock, r.client_source()); };
  const auto locks = distinct(rows, lock);
  const auto place = [&](const row& r) {
    const std::string_view backend = std::string_view(r.lock).substr(0, r.lock.find('/'));
    return std::tuple(std::ranges::find(scenarios, group(r)), r.is_of_broken_lock,
                      std::ranges::find(backends, backend), std::ranges::find(locks, lock(r)),
                      std::ranges::find(topologies, r.topology));
  };
  std::stable_sort(rows.begin(), rows.end(),
                   [&](const row& a, const row& b) { return place(a) < place(b); });
  return rows;
}

}  // namespace lockmark::report
