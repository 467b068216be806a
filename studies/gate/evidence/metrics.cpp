#include "studies/gate/evidence/metrics.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "harness/base/errors.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/stats/confidence.hpp"
#include "harness/job/operations.hpp"
#include "harness/output/rows/caveats.hpp"
#include "harness/output/rows/operations.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/text/text.hpp"
#include "studies/gate/decision/counts.hpp"
#include "studies/gate/decision/latencies.hpp"
#include "studies/gate/decision/metric_names.hpp"
#include "studies/gate/evidence/slow_candidate.hpp"

namespace lockmark::gate {
namespace {

using optional_number = std::optional<double>;

constexpr double tolerated_of_counts = 0.005;

constexpr std::string_view server_count_name = "server_commands_per_acquire";

struct pooled_metric {
  std::string_view name;
  std::string_view typical;
  summary_kind summary;
};

constexpr std::array pooled_metrics{
    pooled_metric{"pooled_p99", "acquire_p99", summary_kind::pooled_tail},
    pooled_metric{"total_throughput", "throughput", summary_kind::total}};

constexpr std::array metrics_by_operation{"acquire_p50", "acquire_p99", "success_rate"};
constexpr std::string_view takeover_name = "recovery";
constexpr double tolerated_of_takeover = 0.10;

// For a job that writes.
std::vector<metric> metrics_of_writes() {
  return {{.name = "operation_p50", .tolerated = report::known_figure("p50").gate.tolerated},
          {.name = "operation_p99", .tolerated = report::known_figure("p99").gate.tolerated}};
}

// The run as a metric sees it.
report::recorded_run scoped(std::string_view metric, const report::recorded_run& run) {
  const std::string_view operation = operation_in(metric);
  return operation.empty() ? run : report::operation_of(run, operation);
}

// Stand-ins for zero, so that a ratio exists: half an event, or one nanosecond.
double least_of(const report::figure& f, const report::recorded_run& run) {
  if (f.in == report::unit::share) return 0.5 / static_cast<double>(run.samples);
  if (f.in == report::unit::rate) return 0.5 / run.run.window_s;
  return 1;
}

// The percentile of a slow candidate can be a bound without any failure.
bool is_among_early_failures(const report::figure& f, const report::reading& r,
                             const report::recorded_run& run) {
  return run.has_bounded_percentiles ? r.refused : f.q > 0 && failed_early(r, run);
}

// A count of zero in the first pair means that the metric does not apply. Later it is a value, such
// as that of a client that kept its lock, and half an event stands in for it.
optional_number zero_count(const metric& m, const report::recorded_run& run, double grants) {
  const report::figure& f = figure_of(m.name);
  if (!f.gate.counted || report::read_figure(f, run).value != 0.0) return std::nullopt;
  return 0.5 / std::max(1.0, grants);
}

bool is_noise_reason(const message& reason) {
  return reason.is(finding_type::long_ipc) || is_host_noise(reason.type());
}

// Two sides that both make their calls through the pipe lose the same time to it, so that limit is
// left to compare_protocols().
std::vector<message> doubting_reasons(const report::recorded_run& run) {
  std::vector<message> reasons = run.verdict.messages;
  erase_findings(reasons, finding_type::ipc_limit);
  return reasons;
}

// The IPC overhead that a run subtracts may be time in which the client did not read its request.
// If it is high, the gate adds it back, so that such a client cannot look fast.
double doubtful_overhead_ns(const report::figure& f, const report::recorded_run& run) {
  const auto reaches_figure = [&f](const message& reason) {
    return reason.is(finding_type::long_ipc) && (f.q > 0.5 || reason.arguments.at(1).text == "p50");
  };
  if (f.q == 0 || std::ranges::none_of(doubting_reasons(run), reaches_figure)) return 0;
  const stored::distribution& pipe = run.durations.pipe;
  return (f.q > 0.5 ? pipe.p99_ns : pipe.p50_ns).value_or(pipe.max_ns.value_or(0));
}

value_doubt doubt_of(const metric& m, const report::recorded_run& run, pairing how) {
  value_doubt d;
  if (m.exact) return d;
  const report::figure& f = figure_of(m.name);
  // The random order of a pair exposes both sides to the same host noise.
  const bool is_noise = how == pairing::paired && has_only_noise(run);
  if (is_bound(run) && !is_noise && how != pairing::paired_executables) {
    d.may_be_better = report::affected_metrics_of(run).includes(f);
  }
  if (d.may_be_better)
    d.why = fmt::format("was limited by the load generator ({})", reasons_of(run));
  const report::recorded_run own = scoped(m.name, run);
  const report::reading r = report::read_figure(f, own);
  d.may_be_worse = r.censored;
  if (r.is_upper_bound) {
    d.may_be_better = true;
    d.why = fmt::format("has only an upper bound ({}), because no client was waiting",
                        report::cell_text(f, r));
  } else if (is_among_early_failures(f, r, own)) {
    d.observed = r.value;
    d.why = fmt::format("has this percentile among {} attempts (grants: {})",
                        r.refused ? "refused" : "failed", report::grants_text(report::row_of(own)));
  } else if (r.censored) {
    if (f.q > 0 && !run.has_bounded_percentiles) d.observed = r.value;
    d.why = fmt::format("has only a lower bound ({}), because {}", report::cell_text(f, r),
                        run.has_bounded_percentiles ? "it was too slow to make enough attempts"
                                                    : "too many attempts were not granted");
  }
  return d;
}

}  // namespace

std::vector<metric> known_metrics(bool counts_are_exact) {
  std::vector<const report::figure*> figures;
  for (const report::figure& f : report::figures()) {
    if (!f.gate.name.empty()) figures.push_back(&f);
  }
  std::ranges::stable_sort(figures, {}, [](const auto* f) { return f->gate.place; });
  std::vector<metric> all;
  for (const report::figure* f : figures) {
    const bool exact = f->gate.counted && counts_are_exact;
    all.push_back({.name = std::string(f->gate.name),
                   .higher_is_better = f->is == report::better::more,
                   .tolerated = exact ? tolerated_of_counts : f->gate.tolerated,
                   .exact = exact,
                   .is_counted_by_server = f->gate.name == server_count_name});
  }
  for (const pooled_metric& pooled : pooled_metrics) {
    metric m = *std::ranges::find(all, pooled.typical, &metric::name);
    m.name = pooled.name;
    m.summary = pooled.summary;
    all.push_back(std::move(m));
  }
  return all;
}

std::string_view operation_in(std::string_view metric) {
  const std::size_t dot = metric.find('.');
  return dot == std::string_view::npos ? "" : metric.substr(0, dot);
}

std::optional<metric> metric_named(std::string_view name) {
  if (name == takeover_name)
    return metric{.name = std::string(name), .tolerated = tolerated_of_takeover};
  for (const metric& m : metrics_of_writes()) {
    if (m.name == name) return m;
  }
  const std::string_view operation = operation_in(name);
  const std::string_view bare = name.substr(operation.empty() ? 0 : operation.size() + 1);
  if (!operation.empty() && std::ranges::count(metrics_by_operation, bare) == 0)
    return std::nullopt;
  for (metric& m : known_metrics(true)) {
    if (m.name != bare) continue;
    m.name = name;
    return m;
  }
  return std::nullopt;
}

// A standby job has too few attempts for any other metric.
std::vector<metric> metrics_of(const config::job& job, bool counts_are_exact) {
  if (job.is_standby()) return {*metric_named(takeover_name)};
  std::vector<metric> all = known_metrics(counts_are_exact);
  if (job.writes()) std::ranges::move(metrics_of_writes(), std::back_inserter(all));
  if (job.operations.empty()) return all;
  for (const config::operation& o : config::operations_of(job)) {
    for (const char* name : metrics_by_operation) all.push_back(*metric_named(o.name + "." + name));
  }
  return all;
}

std::string_view typical_name(std::string_view metric) {
  const auto* const pooled = std::ranges::find(pooled_metrics, metric, &pooled_metric::name);
  return pooled == pooled_metrics.end() ? metric : pooled->typical;
}

const report::figure& figure_of(std::string_view metric) {
  if (metric == takeover_name || std::ranges::count(metrics_of_writes(), metric, &metric::name) > 0)
    return report::known_figure(metric);
  metric.remove_prefix(metric.find('.') + 1);
  return *std::ranges::find(report::figures(), typical_name(metric),
                            [](const report::figure& f) { return f.gate.name; });
}

std::string known_metric_names() {
  const auto name = [](const metric& m) { return option_name_of(m.name); };
  return fmt::format("{}, {}, {}", joined(known_metrics(true), name),
                     joined(metrics_of_writes(), name), takeover_name);
}

bool nobody_waits(const config::job& job) {
  const bool alone = job.has_private_keys() || job.clients_in_all() == 1;
  // The cost of a mix depends on which operations were drawn.
  return alone && !job.renew && job.faults.empty() && job.operations.empty();
}

std::optional<double> value_of(std::string_view metric, const report::recorded_run& whole,
                               std::string_view who) {
  const report::recorded_run run = scoped(metric, whole);
  const report::figure& f = figure_of(metric);
  const report::reading r = report::read_figure(f, run);
  if (r.too_few) {
    throw usage_error(
        "{} needs {} attempts per run, but {} had {}; use longer runs (--block) or omit this "
        "metric (--metrics)",
        option_name_of(metric), stats::samples_needed(f.q), who, *r.too_few);
  }
  if (!r.value) return std::nullopt;
  if (f.gate.counted) return *r.value > 0 ? r.value : std::nullopt;
  if (is_among_early_failures(f, r, run)) return std::max(1.0, ranking_value(r, run));
  const double least = least_of(f, run);
  return std::isfinite(least) ? optional_number(std::max(least, *r.value)) : std::nullopt;
}

bool lacks_events_for(const metric& m, const report::recorded_run& run) {
  return figure_of(m.name).from == report::source::handoff && !value_of(m.name, run, "");
}

std::vector<metric> measured_by(const std::vector<metric>& wanted, bool by_name,
                                const report::recorded_run& run, std::string_view who) {
  std::vector<metric> all;
  for (const metric& m : wanted) {
    if (value_of(m.name, run, who)) {
      all.push_back(m);
    } else if (by_name) {
      throw usage_error(
          "--metrics: {} did not report {}, because that metric does not apply to this job and "
          "lock",
          who, option_name_of(m.name));
    }
  }
  return all;
}

block block_of(const std::vector<metric>& metrics, const report::recorded_run& run,
               std::string_view who, pairing how) {
  block b;
  b.process = run.run.id;
  b.seconds = std::max(1e-9, run.run.window_s);
  b.grants = run.cost_per_acquire.grants.value_or(0);
  for (const metric& m : metrics) {
    optional_number found = value_of(m.name, run, who);
    if (!found) found = zero_count(m, run, b.grants);
    if (!found) {
      throw usage_error(
          "cannot compare {}, because {} did not report it in run {}; omit this metric (--metrics)",
          option_name_of(m.name), who, run.name);
    }
    b.values.push_back(
        m.exact && m.is_counted_by_server
            ? without_overhead(*found, b.grants, static_cast<double>(run.run.clients()))
            : *found + doubtful_overhead_ns(figure_of(m.name), run));
    b.doubts.push_back(doubt_of(m, run, how));
  }
  b.control = run.harness.floor.cycles_per_s;
  b.violations = run.violations();
  return b;
}

std::string reasons_of(const report::recorded_run& run) {
  if (!run.verdict.reasons.empty()) return joined(run.verdict.reasons, {}, "; ");
  return run.run.why.empty() ? "no reason given" : run.run.why;
}

bool has_only_noise(const report::recorded_run& run) {
  const std::vector<message> reasons = doubting_reasons(run);
  return !reasons.empty() && std::ranges::all_of(reasons, is_noise_reason);
}

bool has_slow_pipe(const report::recorded_run& run) {
  return has_finding(doubting_reasons(run), finding_type::long_ipc);
}

bool was_only_stalled(const report::recorded_run& run) {
  const std::vector<message> reasons = doubting_reasons(run);
  const auto is_stall = [](const message& reason) {
    return is_noise_reason(reason) || reason.is(finding_type::too_few_begun);
  };
  return run.run.complete && !reasons.empty() && std::ranges::all_of(reasons, is_stall);
}

bool has_hung_client(const report::recorded_run& run) {
  const auto& hang = run.waits.hang;
  return run.run.status != "failed" && hang.server_replies == true && hang.of_client;
}

bool is_bound(const report::recorded_run& run) {
  const bool has_only_pipe_limit = !run.verdict.messages.empty() && doubting_reasons(run).empty();
  return !run.verdict.bound.empty() && !has_only_pipe_limit;
}

std::string value_text(std::string_view metric, double value, bool not_granted) {
  if (not_granted) return "not granted";
  const report::figure& f = figure_of(metric);
  return report::value_text(f, f.in == report::unit::share ? std::min(1.0, value) : value, 3);
}

std::string host_fingerprint(const report::recorded_run& run) {
  return stored::encode(run.provenance.host, {.subset = "name kernel cpu_model cores"}).dump();
}

}  // namespace lockmark::gate
