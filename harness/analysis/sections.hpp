// The functions that fill the sections of a run's record from its result.
#pragma once

#include <cmath>
#include <cstdint>
#include <optional>
#include <vector>

#include "harness/analysis/result.hpp"
#include "harness/analysis/stored/run_record.hpp"

namespace lockmark::run {

// A number that is not finite is unknown.
inline stored::number number(stored::number value) {
  return value && std::isfinite(*value) ? value : std::nullopt;
}
inline stored::number rounded(stored::number value) {
  return number(value).transform([](double known) { return std::round(known); });
}
template <class Part, class Whole>
stored::number ratio(Part part, Whole whole) {
  return whole > 0 ? number(static_cast<double>(part) / static_cast<double>(whole)) : std::nullopt;
}
inline stored::time_value time_of(const stats::quantile_ns& t) {
  return {t.value_ns, t.censored};
}
inline stored::time_value exact_time(std::int64_t ns) {
  return {ns};
}
// Times in a record count from the start of the measurement, so those of the warm-up are negative.
inline double window_time_ns(const result& r, std::int64_t at_ns) {
  return static_cast<double>(at_ns - r.window_start_ns);
}
// Nothing if there are no values.
inline std::optional<std::int64_t> quantile_of(const stats::histogram& values, double q) {
  return values.empty() ? std::nullopt : std::optional(values.value_at_quantile(q));
}

// saving/attempt_sections.cpp
stored::counts_section counts_section(const tally& counts);
stored::distribution distribution_section(const stats::histogram& values);
// A mean that includes censored attempts is a lower bound as well. `longest_other`: of waits that
// count only toward the maximum.
stored::latencies over_all_attempts(const stats::attempts& all,
                                    const stats::interval_bootstrap& series, std::uint64_t seed,
                                    const stats::quantile_ns& longest_other);
// Adds the latencies, and the sections of mixes, roles, bursts, standby and deadlocks.
void add_attempt_sections(const result& r, stored::run_record& to);

// saving/load_sections.cpp: the server's work and cost, the stages and the trace.
void add_load_sections(const result& r, stored::run_record& to);

// saving/result_sections.cpp: fairness, the load's hosts and the provenance.
void add_context_sections(const result& r, stored::run_record& to);
// The longest time that a client waited for the lock, without the time in the backlog.
std::int64_t longest_client_wait_ns(const result& r);

// saving/verdict_sections.cpp: the verdict, safety, faults and the cluster.
void add_verdict_sections(const result& r, stored::run_record& to);
std::vector<stored::counted_text> counted_texts(const error_counts& errors);
// The features that the run may rely on.
features features_of(const result& r);

// saving/wait_sections.cpp
stored::waits_section waits_section(const result& r);

// late_grants.cpp
stored::run_record::late_grants_section late_grants_section(const result& r);

// diagnosis/writes.cpp
stored::writes_section writes_section(const result& r);

}  // namespace lockmark::run
