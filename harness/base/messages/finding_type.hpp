// What a message reports. Code decides by this type, never by a message's id or text. The catalog
// gives each released id its type.
#pragma once

#include <cstdint>

namespace lockmark {

enum class finding_type : std::uint8_t {
  other,  // no code treats it specially

  // The machine was busy.
  short_stalls,
  freeze,
  cpu_pressure,
  thread_lag,  // of a load thread that had CPU time to spare
  steal,
  starved,

  // lockmark was the limit.
  generator_cpu,
  ipc_limit,
  ipc_unknown,
  late_plan,

  // The timings are doubtful, or the load was not delivered.
  long_ipc,
  too_few_begun,
  too_few_clients,
  dropped,
  burst_unfinished,
  locks_not_held,
  split_results,
  client_changed,
  ended_early,
  still_running,

  // Mutual exclusion was not tested.
  untested_without_contention,
  untested_without_holds,
  untested_without_attempts,
  untested_otherwise,

  // What the lock or its cluster did.
  few_grants,
  overload,
  stopped_granting,
  lost_locks,
  some_errors,
  client_starvation,
  cluster_change,

  // Remarks on a run or a row.
  even_arrivals,
  idle_key,
  key_queue,
  late_retry,
  waited_for_client,
  drift,
  ipc_overhead,
  partly_checked,
  few_samples,
  low_peak,
  runs_left_out,
  run_missing,
};

constexpr bool is_host_noise(finding_type t) {
  return t >= finding_type::short_stalls && t <= finding_type::starved;
}

constexpr bool is_generator_limit(finding_type t) {
  return t >= finding_type::generator_cpu && t <= finding_type::late_plan;
}

constexpr bool is_noise(finding_type t) {
  return is_host_noise(t) || is_generator_limit(t);
}

constexpr bool is_untested(finding_type t) {
  return t >= finding_type::untested_without_contention && t <= finding_type::untested_otherwise;
}

}  // namespace lockmark
