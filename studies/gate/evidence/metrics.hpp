// The gate's metrics, read from run folders.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/job/job.hpp"
#include "harness/output/rows/figures.hpp"
#include "harness/output/rows/read.hpp"
#include "studies/gate/decision/decision.hpp"
#include "studies/gate/decision/session.hpp"

namespace lockmark::gate {

// All of them, in display order. Counts are exact if no client ever waits for another; otherwise
// chance decides how often a client asks.
std::vector<metric> known_metrics(bool counts_are_exact);

// A metric that only some jobs have: "recovery" after a fault, or one of an operation, such as
// "checkout.acquire_p99". Also finds the known metrics.
std::optional<metric> metric_named(std::string_view name);

// "checkout" of "checkout.acquire_p99"; empty for a metric of all attempts.
std::string_view operation_in(std::string_view metric);

// The metrics of a job, in display order.
std::vector<metric> metrics_of(const config::job& job, bool counts_are_exact);

// The metric whose blocks a pooled metric combines: "acquire_p99" for "pooled_p99". Any other name
// is returned unchanged.
std::string_view typical_name(std::string_view metric);

// REQUIRES: metric_named() finds it.
const report::figure& figure_of(std::string_view metric);

// "p50, p99, ..."
std::string known_metric_names();

// True if every client of the job has its own key, so that each acquire costs the same.
bool nobody_waits(const config::job& job);

// Nothing if the run has no such figure: no hand-off between clients, no count of the commands sent
// by a client in its own process. A censored time counts as its lower bound, and is
// doubted by block_of. Throws usage_error for
// a quantile of too few attempts; `who`: "the baseline".
std::optional<double> value_of(std::string_view metric, const report::recorded_run& whole,
                               std::string_view who);

// Whether the metric times hand-offs, and the run had too few of them.
bool lacks_events_for(const metric& m, const report::recorded_run& run);

// The metrics that the run has. Throws usage_error if it lacks one that was requested by name.
std::vector<metric> measured_by(const std::vector<metric>& wanted, bool by_name,
                                const report::recorded_run& run, std::string_view who);

// Why a run is INVALID or a bound: "attempts began 1.2 ms late ...; ...".
std::string reasons_of(const report::recorded_run& run);

// True if the run is INVALID or a bound only because of host stalls, or delays on the way to an
// external client.
bool has_only_noise(const report::recorded_run& run);

// True if those delays were so long that the acquire times without them are only estimates.
bool has_slow_pipe(const report::recorded_run& run);

// True if only a stall of the host cut the load short, which a repetition can make up for.
bool was_only_stalled(const report::recorded_run& run);

// True if the run's lock client stopped replying, although the server did not.
bool has_hung_client(const report::recorded_run& run);

// True if lockmark or the machine slowed the run down: its timings are bounds.
bool is_bound(const report::recorded_run& run);

enum class pairing : std::uint8_t {
  paired,
  paired_executables,  // the load generators differ, so their speed is part of the comparison
  stored,
};

// A run as a block of a session, with its doubts: a bound or a censored time is not measured.
// Throws usage_error if it lacks a metric.
block block_of(const std::vector<metric>& metrics, const report::recorded_run& run,
               std::string_view who, pairing how = pairing::paired);

// Text for people: "62.1 us", "15,200/s", "99.98 %", "2.000".
// A percentile among failures has no time to show.
std::string value_text(std::string_view metric, double value, bool not_granted = false);

// Identifies a machine: name, kernel, CPU model and cores.
std::string host_fingerprint(const report::recorded_run& run);

}  // namespace lockmark::gate
