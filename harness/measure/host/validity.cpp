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
// A machine on which something waits for a core so often is short of them.
constexpr double much_waiting = 0.1;
// An open loop works like a closed one if this share of its attempts waited for a client.
constexpr double queued_share_of_closed_loop = 0.9;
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

// A faster load generator would get no more out of a saturated server.
bool has_measured_server(const self_measurement& m) {
  return m.server_saturated && (m.closed_loop || m.queued_share >= queued_share_of_closed_loop);
}

double share_lost_to_lag(const self_measurement& m) {
  const bool has_lasting_queue =
      m.thread_queue > std::min(1.0, noise::lasting_queue_share * m.clients_per_worker);
  if (m.lag_per_call_ns <= noise::small_lag_share * m.call_ns) return 0;
  if (!has_lasting_queue && m.lag_per_call_ns <= noise::usual_wake_ns) return 0;
  return noise::lag_factor * m.lag_per_call_ns / m.call_ns;
}

// If lockmark and a local server queue for the same cores, replies are late because the server
// lacks the CPU time that lockmark uses. No thread lag shows that. A single client takes turns with
// the server anyway.
double share_lost_to_cores(const self_measurement& m) {
  const bool is_crowded =
      fills_machine(m) && m.run_queue_cores.value_or(0) >= noise::queuing_threads;
  if (!is_crowded || m.clients_per_worker <= 1 || m.process_cpu <= noise::small_lag_share) return 0;
  return noise::safety_factor * m.process_cpu;
}

// The ways in which lockmark added a delay that it cannot measure. In an open loop, the start of an
// attempt shows a lack of CPU time. In a closed loop, a thread's only client waits for its own
// work, and a thread that waits for a core does not know since when.
std::vector<message> harness_limits(const self_measurement& m) {
  std::vector<message> limits;
  if (m.closed_loop && m.busiest_worker > most_busy_worker * m.clients_per_worker) {
    limits.push_back(
        msg<"busy_worker">(arg::share(m.busiest_worker), arg::share(most_busy_worker)));
  }
  if (m.busy_proxies > most_busy_worker) {
    limits.push_back(msg<"busy_proxies">(arg::share(m.busy_proxies), arg::share(most_busy_worker)));
  }
  if (m.closed_loop && m.process_cpu > most_process_cpu) {
    limits.push_back(msg<"busy_harness">(arg::share(m.process_cpu), arg::share(most_process_cpu)));
  }
  if (m.pipe_share > most_pipe_share && m.key_that_needs_calls.empty()) {
    limits.push_back(msg<"pipe_limit">(arg::share(m.pipe_share)));
  } else if (m.pipe_share > most_pipe_share) {
    limits.push_back(msg<"pipe_limit_of_job">(arg::share(m.pipe_share), m.key_that_needs_calls));
  }
  if (has_measured_server(m)) limits.clear();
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
  if (host.start_delays.count() > 0 && m.timer_lag_p99_ns > usual_ns) {
    found.push_back(msg<"late_attempts">(arg::ns(m.timer_lag_p99_ns), arg::ns(usual_ns)));
  }
  if (m.thread_lag_p99_ns > std::max(usual_ns, m.timer_lag_p99_ns)) {
    found.push_back(msg<"late_replies">(arg::ns(m.thread_lag_p99_ns), arg::ns(usual_ns)));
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

// A thread with CPU time to spare was waiting for a core, or got its replies in bursts. Like host
// noise, that does not hide a slower server from a gate.
message thread_lag_finding(const self_measurement& m) {
  if (share_lost_to_lag(m) == 0) {
    const double queued = m.run_queue_cores.value_or(0) / m.sharing.cores;
    return msg<"cpu_waiting">(arg::share(m.cpu_waiting.value_or(std::min(1.0, queued))));
  }
  const arg::ns lag(m.lag_per_call_ns);
  const arg::share share(m.lag_per_call_ns / m.call_ns);
  return m.busiest_worker > most_busy_worker
             ? msg<"saturated_thread">(lag, share, arg::share(m.busiest_worker))
             : msg<"thread_lag">(lag, share);
}

// Attempts or replies that are late while an idle thread wakes in time have waited for lockmark.
bool was_late_alone(const self_measurement& m, const noise::stalls& host) {
  const std::int64_t late_ns = std::max(m.timer_lag_p99_ns, m.thread_lag_p99_ns);
  return static_cast<double>(late_ns) > noise::usual_wake_ns && late_ns > 2 * m.hiccup_p999_ns &&
         host.time_share(static_cast<double>(late_ns) / 2) < notable_stalled_share / 10;
}

// Sets the range of the metrics, and adds its reasons.
void judge_noise(const self_measurement& m, const noise::evidence& seen, validity& v) {
  const std::optional<message> starved = starved_by_others(m);
  const std::vector<message> limits = harness_limits(m);
  const auto range_with = [&seen](double lost_share) {
    return noise::range_of(seen, std::min(lost_share, noise::largest_loss));
  };
  const double stolen = m.steal > noise::least_steal ? m.steal : 0;
  const double own = share_lost_to_threads(m);
  const noise::range of_host = range_with(stolen);
  v.range = own > 0 ? range_with(stolen + own) : of_host;
  const bool is_delayed = own > 0 && (v.range.marks_any() || m.clients_all_busy);
  if (starved) v.reasons.push_back(*starved);
  std::vector<message> found;
  if (of_host.marks_any() || m.frozen.worst_share > notable_stalled_share)
    found = host_findings(m, seen.stalls);
  if (is_delayed) {
    // A thread that was stopped has a lag too, so a stop comes first.
    const message lag = thread_lag_finding(m);
    std::erase(found, lag);
    found.insert(found.begin() + (m.frozen.share > 0 && !found.empty() ? 1 : 0), lag);
  }
  v.reasons.insert(v.reasons.end(), limits.begin(), limits.end());
  std::ranges::move(found, std::back_inserter(v.reasons));
  // A busy machine also slows the load threads, and the messages to an external client.
  const bool is_certain = has_finding(limits, finding_type::generator_cpu) ||
                          has_finding(limits, finding_type::ipc_unknown);
  const bool was_quiet = stolen == 0 && m.frozen.share == 0;
  const bool is_likely =
      has_finding(v.reasons, finding_type::generator_cpu) ||
      (!limits.empty() && !of_host.changes_answer) ||
      (was_quiet && (is_delayed || was_late_alone(m, seen.stalls) || fills_machine(m)));
  v.is_own_limit = is_certain || (is_likely && !starved);
  if (!starved && limits.empty()) return;
  const double waiting = m.run_queue_cores.value_or(0);
  v.range =
      range_with(limits.empty() ? stolen + own + (waiting / (waiting + m.sharing.run_cores)) : 1);
  v.range.marks_tps = v.range.changes_answer = true;
  v.range.marks_from = noise::quantiles.front();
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
}

}  // namespace

validity judge(const self_measurement& m, noise::evidence seen) {
  // Beside a saturated server, short waits for a core are part of the load.
  if (has_measured_server(m)) {
    seen.stalls.wake_delays = seen.stalls.start_delays = {};
    seen.thread_lag = nullptr;
  }
  if (fills_machine(m)) seen.shortest_stall_ns = noise::time_slice_ns;
  if (std::optional<double>& busy = seen.stalls.utilization; busy && share_lost_to_cores(m) > 0)
    busy = std::max(*busy, std::min(1.0, m.sharing.run_cores / m.sharing.cores));
  validity v;
  judge_noise(m, seen, v);
  v.bound = v.range.marks_any();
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
  v.valid = defects.empty() && !v.incomplete;
  if (!m.closed_loop) judge_open_loop(m, v);
  // An open loop times each attempt from its due time, even on an agent that started late.
  const bool has_only_delays =
      !m.debug_build && !is_inconsistent && !(m.late_hosts && m.closed_loop);
  v.only_noise = !v.valid && !v.incomplete && has_only_delays;
  return v;
}

double share_lost_to_threads(const self_measurement& m) {
  return has_measured_server(m) ? 0 : std::max(share_lost_to_lag(m), share_lost_to_cores(m));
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
