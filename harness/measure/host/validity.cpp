#include "harness/measure/host/validity.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>

#include "harness/base/messages/catalog_validity.hpp"
#include "harness/measure/host/proc_files.hpp"

namespace lockmark::run {
namespace {

// Proposals, not norms: chosen so that a run on an idle machine passes all of them.
constexpr double most_busy_worker = 0.8;
constexpr double most_process_cpu = 0.8;
constexpr double least_achieved = 0.99;
constexpr double most_of_floor = 0.5;
// A machine on which something waits for a core so often is short of them.
constexpr double much_waiting = 0.1;
// Stalls for this share of the time can bias samples or leave arrivals unserved.
constexpr double notable_stalled_share = 0.01;
// What waits for a client's process to read it counts as the pipe, whether the machine or the
// client is late. Below 1 ms it is the switches between two processes.
constexpr std::int64_t tolerated_pipe_ns = 1'000'000;
constexpr double tolerated_pipe_share = 0.5;
constexpr double most_pipe_share = 0.05;
constexpr double most_unplanned_share = 0.02;
// The throughput may then be more than twice what was measured.
constexpr double most_frozen_of_a_bound = 0.5;
// A run is starved if all of these are reached.
constexpr double starving_share_of_others = 0.1;  // of the cores
constexpr double starving_ticks_of_others = 4;    // on each core; fewer may be rounding errors
constexpr double starving_busy_share = 0.5;       // of the cores, with the run's own use
constexpr double starving_run_queue = 0.05;       // threads
constexpr double starving_wait_per_cpu = 0.1;     // the run's waiting time over its CPU time

// Not even a bound is left.
bool frozen_for_good(const self_measurement& m) {
  return m.frozen.worst_share > most_frozen_of_a_bound || m.frozen.suspended_ns > 0;
}

// Why the harness was slow.
std::vector<message> harness_limits(const self_measurement& m) {
  std::vector<message> limits;
  if (m.busiest_worker > most_busy_worker) {
    limits.push_back(
        msg<"busy_worker">(arg::share(m.busiest_worker), arg::share(most_busy_worker)));
  }
  if (m.busy_proxies > most_busy_worker) {
    limits.push_back(msg<"busy_proxies">(arg::share(m.busy_proxies), arg::share(most_busy_worker)));
  }
  if (m.process_cpu > most_process_cpu) {
    limits.push_back(msg<"busy_harness">(arg::share(m.process_cpu), arg::share(most_process_cpu)));
  }
  if (m.pipe_share > most_pipe_share && m.key_that_needs_calls.empty()) {
    limits.push_back(msg<"pipe_limit">(arg::share(m.pipe_share)));
  } else if (m.pipe_share > most_pipe_share) {
    limits.push_back(msg<"pipe_limit_of_job">(arg::share(m.pipe_share), m.key_that_needs_calls));
  }
  // A faster load generator would get no more out of a saturated server.
  if (m.closed_loop && m.server_saturated) limits.clear();
  if (m.pipe_unknown) limits.push_back(msg<"pipe_unknown">());
  if (m.unplanned_share > most_unplanned_share)
    limits.push_back(msg<"late_plan">(arg::share(m.unplanned_share)));
  if (m.times_throttled > 0) limits.push_back(msg<"throttled">(m.times_throttled));
  return limits;
}

// Waiting alone proves nothing, because a run can fill the cores by itself or exceed its quota.
// Neither does the CPU use of other programs, because the run may not have needed their cores.
std::optional<message> starved_by_others(const self_measurement& m) {
  const core_sharing& s = m.sharing;
  if (!m.other_programs_cores || !m.run_queue_cores || s.seconds <= 0) return std::nullopt;
  const double others = *m.other_programs_cores;
  const double least_share =
      std::max(starving_share_of_others, starving_ticks_of_others * proc_tick_s / s.seconds);
  const bool cores_were_taken =
      others >= least_share * s.cores && others + s.run_cores >= starving_busy_share * s.cores;
  const bool run_waited =
      *m.run_queue_cores >= std::max(starving_run_queue, starving_wait_per_cpu * s.run_cores);
  if (!cores_were_taken || !run_waited) return std::nullopt;
  return msg<"starved">(arg::number(others), s.cores, arg::number(*m.run_queue_cores));
}

// The evidence behind a range that matters.
std::vector<message> host_findings(const self_measurement& m, const noise::stalls& host) {
  constexpr auto usual_ns = static_cast<std::int64_t>(noise::usual_wake_ns);
  std::vector<message> found;
  if (m.frozen.share > 0) found.push_back(m.frozen.sentence);
  if (host.start_delays != nullptr && m.timer_lag_p99_ns > usual_ns) {
    found.push_back(msg<"late_attempts">(arg::ns(m.timer_lag_p99_ns), arg::ns(usual_ns)));
  }
  if (m.hiccup_p999_ns > m.reported_p99_ns) {
    found.push_back(msg<"hiccups">(arg::ns(m.hiccup_p999_ns), arg::ns(m.reported_p99_ns)));
  }
  if (m.steal > noise::least_steal) {
    found.push_back(msg<"steal">(arg::share(m.steal), arg::share(noise::least_steal)));
  }
  if (found.empty()) found.push_back(msg<"host_stalls">(arg::ns(std::llround(host.longest_ns()))));
  if (m.cpu_waiting.value_or(0) >= much_waiting) {
    found.push_back(msg<"cpu_waiting">(arg::share(*m.cpu_waiting)));
  }
  return found;
}

// Sets the range of the metrics, and adds its reasons. Returns whether lockmark was at a limit.
bool judge_noise(const self_measurement& m, const noise::evidence& seen, validity& v) {
  const std::optional<message> starved = starved_by_others(m);
  const std::vector<message> limits = harness_limits(m);
  double lost = m.steal > noise::least_steal ? std::min(m.steal, noise::largest_loss) : 0;
  v.range = noise::range_of(seen, lost);
  if (starved) v.reasons.push_back(*starved);
  v.reasons.insert(v.reasons.end(), limits.begin(), limits.end());
  if (v.range.marks_any() || m.frozen.worst_share > notable_stalled_share) {
    std::ranges::move(host_findings(m, seen.stalls), std::back_inserter(v.reasons));
  }
  // Attempts that start late while an idle thread wakes in time have waited for lockmark itself.
  const bool was_late_alone = lost == 0 && m.frozen.share == 0 &&
                              static_cast<double>(m.timer_lag_p99_ns) > noise::usual_wake_ns &&
                              m.timer_lag_p99_ns > 2 * m.hiccup_p999_ns &&
                              seen.stalls.time_share(static_cast<double>(m.timer_lag_p99_ns) / 2) <
                                  notable_stalled_share / 10;
  const bool was_crowded = lost == 0 && m.frozen.share == 0 && fills_machine(m);
  // A busy machine also slows the messages to an external client.
  const bool is_certain = has_finding(limits, finding_type::generator_cpu) ||
                          has_finding(limits, finding_type::ipc_unknown);
  const bool is_likely =
      was_late_alone || was_crowded || (!limits.empty() && !v.range.changes_answer);
  v.is_own_limit = is_certain || (is_likely && !starved);
  if (!starved && limits.empty()) return false;
  const double waiting = m.run_queue_cores.value_or(0);
  lost = limits.empty() ? lost + (waiting / (waiting + m.sharing.run_cores)) : 1;
  v.range = noise::range_of(seen, std::min(lost, noise::largest_loss));
  v.range.marks_tps = v.range.changes_answer = true;
  v.range.marks_from = noise::quantiles.front();
  return !limits.empty();
}

// The pipe that was taken out is so long that what is left is an estimate, too low by as much as
// the client was late to read. No bound: a slow pipe raises no response, and a late client does.
std::optional<message> long_pipe(const self_measurement& m) {
  const auto judged = [](const char* quantile, std::int64_t pipe_ns,
                         std::int64_t response_ns) -> std::optional<message> {
    const double share_ns = tolerated_pipe_share * static_cast<double>(response_ns);
    const auto limit_ns = std::max(tolerated_pipe_ns, static_cast<std::int64_t>(share_ns));
    if (pipe_ns <= limit_ns) return std::nullopt;
    return msg<"long_pipe">(arg::ns(pipe_ns), quantile, arg::ns(limit_ns), arg::ns(response_ns));
  };
  if (auto found = judged("p50", m.pipe_p50_ns, m.reported_p50_ns)) return found;
  return judged("p99", m.pipe_p99_ns, m.reported_p99_ns);
}

void judge_open_loop(const self_measurement& m, validity& v) {
  v.saturated = m.dropped > 0 || (m.clients_all_busy && !m.backlog_passed);
  if (m.dropped > 0) v.reasons.push_back(msg<"dropped">(m.dropped));
  const double due_per_s = m.achieved_per_s * static_cast<double>(m.attempts + m.dropped + 1) /
                           static_cast<double>(m.attempts + 1);
  if (due_per_s < least_achieved * m.offered_per_s - m.chance_per_s) {
    v.valid = false;
    v.incomplete = true;
    v.reasons.push_back(msg<"too_few_begun">(arg::rate(due_per_s), arg::rate(m.offered_per_s)));
  }
  // A floor below the rate that the run achieved was measured during a stall.
  if (m.floor_rate_per_s && *m.floor_rate_per_s > most_of_floor * m.achieved_per_s &&
      m.offered_per_s > most_of_floor * *m.floor_rate_per_s) {
    v.valid = false;
    v.reasons.push_back(
        msg<"near_floor">(arg::rate(m.offered_per_s), arg::rate(*m.floor_rate_per_s)));
  }
}

}  // namespace

validity judge(const self_measurement& m, noise::evidence seen) {
  // Beside a saturated server, short waits for a core are part of the load.
  if (m.closed_loop && m.server_saturated)
    seen.stalls.wake_delays = seen.stalls.start_delays = nullptr;
  if (fills_machine(m)) seen.shortest_stall_ns = noise::time_slice_ns;
  validity v;
  const bool is_limited = judge_noise(m, seen, v);
  v.bound = v.range.marks_any() && (m.closed_loop || !is_limited);
  v.incomplete = frozen_for_good(m);

  // Samples for Little's law are seldom taken while a stall or the run's own threads have the core.
  const double unsampled = std::max(m.busiest_worker, m.sharing.run_cores) +
                           seen.stalls.time_share(noise::usual_wake_ns);
  const bool was_quiet = v.reasons.empty() && m.hiccup_p999_ns <= m.reported_p99_ns &&
                         seen.stalls.time_share(noise::usual_wake_ns) < notable_stalled_share;
  const bool is_inconsistent =
      m.littles_law_fails && was_quiet &&
      std::abs(m.littles_law_difference) > noise::safety_factor * unsampled;
  std::vector<message> defects;
  if (m.debug_build) defects.push_back(msg<"debug_build">());
  if (m.late_hosts) defects.push_back(*m.late_hosts);
  if (is_inconsistent) defects.push_back(msg<"littles_law">(arg::share(m.littles_law_difference)));
  if (auto pipe = long_pipe(m)) defects.push_back(std::move(*pipe));
  if (m.frozen.suspended_ns > 0) {
    defects.push_back(msg<"machine_suspended">(arg::ns(m.frozen.suspended_ns),
                                               arg::ns(m.frozen.suspended_at_ns)));
  }
  v.reasons.insert(v.reasons.begin(), defects.begin(), defects.end());
  v.valid = defects.empty() && !v.incomplete && (m.closed_loop || !is_limited);
  if (!m.closed_loop) judge_open_loop(m, v);
  // An open loop times each attempt from its due time, even on an agent that started late.
  const bool has_only_delays =
      !m.debug_build && !is_inconsistent && !(m.late_hosts && m.closed_loop);
  v.only_noise = !v.valid && !v.incomplete && has_only_delays;
  return v;
}

bool fills_machine(const self_measurement& m) {
  return m.sharing.cores > 0 && m.sharing.run_cores >= full_machine_share * m.sharing.cores;
}

// Other programs do not matter as long as the run's own threads seldom need a core. For agents,
// only the time that their tasks waited for one is known.
bool lacks_idle_cores(const self_measurement& m, bool has_agents, std::uint64_t processes) {
  if (has_agents || !m.run_queue_cores) return m.cpu_waiting.value_or(0) > 3 * much_waiting;
  // A process that is short of CPU time is nearly always running or waiting for a core.
  const double runnable = m.sharing.run_cores + *m.run_queue_cores;
  return fills_machine(m) ||
         runnable >=
             full_machine_share * std::max<double>(m.sharing.cores, static_cast<double>(processes));
}

}  // namespace lockmark::run
