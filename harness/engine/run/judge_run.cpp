#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numeric>

#include "harness/analysis/diagnosis/client_queue.hpp"
#include "harness/analysis/diagnosis/deadlocks.hpp"
#include "harness/analysis/diagnosis/error_verdict.hpp"
#include "harness/analysis/diagnosis/load_causes.hpp"
#include "harness/analysis/diagnosis/server_causes.hpp"
#include "harness/analysis/diagnosis/shortfalls.hpp"
#include "harness/analysis/diagnosis/standby.hpp"
#include "harness/analysis/diagnosis/wait_analysis.hpp"
#include "harness/analysis/diagnosis/writes.hpp"
#include "harness/analysis/result.hpp"
#include "harness/api/external_session.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/base/messages/catalog_validity.hpp"
#include "harness/base/stats/stationarity.hpp"
#include "harness/engine/load/batching.hpp"
#include "harness/engine/run/demand.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/job/job_keys.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

// The standard deviation of the number of random arrivals in a window is its square root.
double chance_per_s(const config::job& job, double offered, double window_s) {
  if (job.loop == config::loop_kind::closed || job.loop == config::loop_kind::open) return 0;
  const bool sessions = job.loop == config::loop_kind::partly_open;
  const double each = sessions ? static_cast<double>(job.cycles) : 1;
  return window_s > 0 ? 3 * std::sqrt(offered * each / window_s) : 0;
}

bool replayed_whole_trace(const result& r) {
  const config::job& job = r.job;
  return r.trace && !r.paced && job.warmup == duration{} && job.trace_from == duration{} &&
         job.trace_to == duration{} &&
         static_cast<double>(r.window_ns) * job.trace_speed >
             static_cast<double>(r.trace->span.count());
}

// A cap that the job sets is no shortfall, but the reader should know that it applied.
void note_caps(result& r) {
  if (r.how != ending::complete || r.paced) return;
  const auto note = [&r](std::string text) {
    if (std::ranges::count(r.preflight, text) == 0) r.preflight.push_back(std::move(text));
  };
  if (r.trace && !replayed_whole_trace(r)) {
    note(fmt::format("only {} of the trace's {} requests were measured", r.totals.scheduled,
                     r.trace->rows));
  }
  if (r.attempts() < r.job.stop_samples && r.window_ns >= r.job.stop_at_most.count()) {
    note(fmt::format("stop.at_most ended the run after {} of the {} attempts in stop.samples",
                     r.attempts(), r.job.stop_samples));
  }
}

// An attempt does not renew its first keys while it waits for the next.
void note_long_waits(result& r) {
  if (r.violations() == 0 || !r.job.has_steps() || !r.lock_has.has(feature::lease)) return;
  if (r.totals[series::service].max_ns() < r.job.lease.count()) return;
  r.preflight.push_back(fmt::format(
      "some attempts waited for longer than the lease of {}, so their first keys may have expired; "
      "keep wait well below lease",
      config::print_duration(r.job.lease)));
}

// The mean rate that the job requested for the part of it that ran.
double requested_per_s(const result& r) {
  if (r.window_ns <= 0) return offered_per_s(r.job);
  if (replayed_whole_trace(r)) {
    return static_cast<double>(r.trace->rows) / r.window_s() * (1 - r.absent_share);
  }
  // The controller checks that a burst is complete.
  if (r.job.burst > 0) return static_cast<double>(r.attempts()) / r.window_s();
  if (r.paced || r.trace) return static_cast<double>(r.totals.scheduled) / r.window_s();
  double per_s = offered_per_s(r.job);
  if (!r.stages.empty()) {
    double arrivals = 0;
    for (const stage_result& s : r.stages) {
      arrivals += (s.offered.from_per_s + s.offered.to_per_s) / 2 * to_seconds(s.offered.length);
    }
    const auto cycles = static_cast<double>(std::max<std::uint64_t>(1, r.job.cycles));
    per_s = arrivals * cycles / r.window_s();
  }
  return per_s * (1 - r.absent_share);
}

void measure_delivery(result& r) {
  self_measurement& m = r.self;
  const tally& counts = r.totals.counts;
  const auto queued = static_cast<double>(r.totals[series::queue_lag].count());
  const auto due = static_cast<double>(std::max<std::uint64_t>(1, counts.due()));
  const auto unserved =
      static_cast<double>(counts[counter::dropped] + counts[counter::in_flight_at_end]);
  m.attempts = r.attempts();
  m.dropped = counts[counter::dropped];
  m.clients_all_busy = queued > 0 || counts[counter::in_flight_at_end] > r.job.clients_in_all();
  m.unserved_share = unserved / due;
  m.queued_share = std::min(1.0, (queued + unserved) / due);
  m.backlog_passed = !r.paced && has_backlog_passed(r);
  m.offered_per_s = requested_per_s(r);
  if (m.closed_loop || r.window_ns <= 0) return;
  m.achieved_per_s = static_cast<double>(r.attempts()) / r.window_s();
  // Each worker can miss the arrivals of a short stall at the end of the window.
  const double edge_share = std::min(0.04, 0.05 / r.window_s());
  m.chance_per_s = chance_per_s(r.job, m.offered_per_s, r.window_s()) +
                   edge_share * m.offered_per_s + r.workers / r.window_s();
  // A session that never got a client counts as one attempt instead of all its cycles.
  if (r.job.cycles > 0 && (m.clients_all_busy || m.dropped > 0)) m.chance_per_s = m.offered_per_s;
  if (r.paced) return;
  const std::uint32_t holders = r.lock_has.has(feature::optimistic) ? 0 : r.holders;
  arrival_load load = arrival_load_of(r.job, holders);
  m.clients_for_waiters = clients_for_waiters(r.job, holders);
  if (r.trace && r.trace->mean_hold) load.hold_s = to_seconds(*r.trace->mean_hold);
  m.least_clients = busy_clients(load, r.idle_latency);
}

// The mean number of clients in this phase.
double mean_clients_in(const result& r, series phase) {
  return static_cast<double>(r.totals[phase].sum_ns()) / static_cast<double>(r.window_ns);
}

// A client crosses the pipe for its acquire and again for its release. A key stays locked while its
// grant travels to lockmark and its release travels back, which takes as long as one call's IPC.
double pipe_share(const result& r) {
  const double in_pipe = mean_clients_in(r, series::pipe);
  const double clients = r.job.active_clients();
  const double places = static_cast<double>(r.job.key_count()) * r.holders;
  const bool excludes = r.holders > 0 && r.job.read_share == 0;
  return std::min(1.0, std::max(2 * in_pipe / clients, excludes ? in_pipe / places : 0));
}

// A library may pass a lock on between its threads without a request, so few commands alone prove
// nothing.
void check_that_grants_were_requested(result& r) {
  constexpr std::uint64_t fewest_grants = 100;
  constexpr std::uint64_t most_grants_per_command = 10;
  constexpr std::int64_t shortest_round_trip_ns = 5000;
  if (r.grants_in_all < fewest_grants || !r.has_server) return;
  const auto commands = r.server.find("commands");
  const bool is_counted = commands != r.server.end();
  if (is_counted && commands->second * most_grants_per_command >= r.grants_in_all) return;
  const stats::histogram& service = r.totals[series::service];
  const std::int64_t median_ns = service.value_at_quantile(0.5);
  if (!service.empty() && median_ns < shortest_round_trip_ns) {
    r.shortfalls.push_back(msg<"grants_without_requests">(median_ns));
  } else if (is_counted) {
    r.preflight.push_back(fmt::format(
        "the server counted only {} commands for {} grants, so most acquires sent no request; "
        "check for a forgotten await, and that the adapter uses the address from its setup",
        commands->second, r.grants_in_all));
  }
}

// Fills in the share of the exchange in result::self, and reports grants that cannot have come from
// the server.
void measure_external_client(result& r) {
  self_measurement& m = r.self;
  const stats::histogram& pipe = r.totals[series::pipe];
  m.pipe_p50_ns = pipe.value_at_quantile(0.5);
  m.pipe_p99_ns = pipe.value_at_quantile(0.99);
  m.pipe_unknown = !pipe.empty() && pipe.min_ns() == 0;
  const bool runs_cycles = declared_in(r.server_is).runs_cycles;
  if (r.window_ns <= 0 || (pipe.empty() && !runs_cycles)) return;
  check_that_grants_were_requested(r);
  if (r.job.arrives_by_rate()) return;
  if (pipe.empty()) {
    m.unplanned_share =
        mean_clients_in(r, series::timer_lag) / static_cast<double>(r.job.clients_in_all());
    return;
  }
  m.pipe_share = pipe_share(r);
  m.key_that_needs_calls = config::key_that_needs_calls(r.job);
}

// A participant that the job pauses starts its attempts late too.
bool may_pause_workers(const result& r) {
  return r.job.participants > 0 && has_harmful_faults(r.job);
}

// The IPC overhead of an external client includes the wait for a load thread.
bool has_thread_lag(const result& r) {
  return !may_pause_workers(r) && r.totals[series::pipe].empty() && r.window_ns > 0 &&
         r.self.clients_per_worker > 1;
}

// A mean that the host's stalls do not raise, because it leaves out the longest tenth.
double typical_ns(const stats::histogram& times) {
  double sum_ns = 0;
  for (const double q : {0.1, 0.3, 0.5, 0.7, 0.9})
    sum_ns += static_cast<double>(times.value_at_quantile(q));
  return sum_ns / 5;
}

// A release is the one call that never waits for a key.
void measure_thread_lag(result& r) {
  self_measurement& m = r.self;
  const double workers = std::max(1U, r.workers);
  m.clients_per_worker = std::max(1.0, r.job.active_clients() / workers);
  if (!has_thread_lag(r)) return;
  const stats::histogram& lag = r.totals[series::thread_lag];
  const stats::histogram& releases = r.totals[series::release];
  const double all_ns = typical_ns(lag) * static_cast<double>(lag.count());
  const double calls =
      static_cast<double>(r.totals.counts[counter::tries]) + static_cast<double>(releases.count());
  m.thread_queue = all_ns / static_cast<double>(r.window_ns) / workers;
  m.lag_per_call_ns = all_ns / std::max(1.0, calls);
  m.call_ns = std::max(m.lag_per_call_ns, typical_ns(releases));
  m.thread_lag_p99_ns = lag.value_at_quantile(0.99);
}

// The mean hold time without the delays of the host.
double planned_hold_ns(const result& r) {
  const double measured_ns = r.totals[series::hold].empty() ? 0 : r.totals[series::hold].mean_ns();
  return r.trace ? measured_ns
                 : std::min(measured_ns, 1e9 * arrival_load_of(r.job, r.holders).hold_s);
}

// However quiet the host is, the keys cannot be held for more than all of the time.
void limit_range_to_keys(result& r) {
  const double hold_ns = planned_hold_ns(r);
  if (hold_ns <= 0 || key_utilization(r) <= 0) return;
  const double most_gain = r.totals[series::hold].mean_ns() / hold_ns / key_utilization(r);
  noise::range& range = r.verdict.range;
  range.tps_gain = std::min(range.tps_gain, most_gain);
  range.failed_share = std::min(range.failed_share, r.success_rate() * (most_gain - 1));
}

// For an open loop with a standing backlog: its arrivals over the attempts that ended meanwhile.
std::optional<double> overload_of(const result& r) {
  const tally& n = r.totals.counts;
  if (r.paced || r.self.backlog_passed || r.self.queued_share < most_share || r.found.grants == 0)
    return std::nullopt;
  return quotient(n.due(), r.found.grants) *
         quotient(n[counter::granted], std::max<std::uint64_t>(1, n.answered()));
}

noise::evidence noise_evidence_of(const result& r) {
  const auto mean_ns = [&r](series s) { return r.totals[s].empty() ? 0 : r.totals[s].mean_ns(); };
  const auto quantile_ns = [&r](series s, double q) {
    return static_cast<double>(r.totals[s].value_at_quantile(q));
  };
  noise::evidence seen{.responses = r.responses(),
                       .tps = r.tps(),
                       .wait_ns = static_cast<double>(r.job.shortest_wait().count())};
  noise::stalls& host = seen.stalls;
  host.wake_delays = noise::delays(r.hiccup);
  if (!may_pause_workers(r)) host.start_delays = noise::delays(r.totals[series::timer_lag]);
  if (has_thread_lag(r)) seen.thread_lag = &r.totals[series::thread_lag];
  host.freezes_ns = r.self.frozen.lengths_ns;
  host.workers = std::max(1U, r.workers);
  host.window_ns = static_cast<double>(std::max<std::int64_t>(1, r.window_ns));
  host.attempt_ns =
      mean_ns(series::service) + (r.found.waits.contended > 0 ? mean_ns(series::release) : 0);

  const double hold_ns = planned_hold_ns(r);
  const double attempts_per_client =
      static_cast<double>(r.totals.counts.due()) / r.job.active_clients();
  if (r.job.arrives_by_rate() && r.job.burst == 0) {
    const double turn_ns = hold_ns + quantile_ns(series::release, 0.5);
    host.utilization = std::max(
        {busiest_key_share(r, turn_ns), server_cpu_share(r).value_or(0), overload_of(r).value_or(0),
         attempts_per_client * (turn_ns + quantile_ns(series::service, 0.1)) / host.window_ns});
  }
  if (r.job.clients_in_all() > 1 && !host.utilization) host.hold_ns = hold_ns;
  if (!host.utilization) seen.cycle_ns = host.window_ns / std::max(1.0, attempts_per_client);
  const waits::split waited = r.found.waits.all();
  const double at_lock_ns = std::max(1.0, waited.total_ns() - waited[waits::part::queued]);
  seen.fixed_latency_share =
      waited[waits::part::held] / at_lock_ns * hold_ns / std::max(1.0, mean_ns(series::hold));
  seen.delays_all_calls = share_lost_to_threads(r.self) > 0;
  const auto beyond_fastest_ns = [&](series s) {
    return mean_ns(s) - (seen.delays_all_calls ? 0 : quantile_ns(s, 0));
  };
  const double variable_ns =
      (beyond_fastest_ns(series::response) * (1 - seen.fixed_latency_share)) +
      (mean_ns(series::hold) - hold_ns) + beyond_fastest_ns(series::release) +
      (2 * mean_ns(series::pipe));
  seen.fixed_cycle_share =
      std::clamp(1 - (attempts_per_client * variable_ns / host.window_ns), 0.0, 1.0);
  // Even the fastest attempt may have waited in a backlog from the warm-up.
  if (host.utilization && overload_of(r)) seen.delays_all_calls = true;
  return seen;
}

// Why there is nothing to judge, for a run whose lock answered no attempt in the window.
std::string nothing_measured(const result& r) {
  const tally& counts = r.totals.counts;
  if (r.attempts() == 0) {
    return deadlocks_of(r) > 0 ? "nothing was measured: no attempt finished, because of a deadlock"
                               : "nothing was measured: no attempt finished";
  }
  std::string text = fmt::format(
      "nothing was measured: none of the {} attempts was granted or refused", r.attempts());
  const auto add = [&text](std::uint64_t n, std::string_view what) {
    if (n > 0) text += fmt::format("; {} {}", n, what);
  };
  add(counts[counter::doubt_deadline], "got no reply");
  add(counts[counter::doubt_lost], "failed with an error");
  add(counts[counter::unavailable], "reached no server");
  add(counts[counter::in_flight_at_end], "did not finish");
  return text;
}

// Few clients took most of the grants: Jain's index, times all clients, is how many of them share
// the grants in effect. Only of closed loops, where every client always wants the lock; with fewer
// than five grants a client, chance alone makes them uneven.
std::optional<message> few_took_most(const result& r) {
  std::vector<std::uint64_t> grants = r.found.grants_by_client;
  const auto all = static_cast<double>(std::accumulate(grants.begin(), grants.end(), 0ULL));
  const auto n = static_cast<double>(grants.size());
  if (r.job.arrives_by_rate() || r.job.ramps_clients() || all < 5 * n || all == 0)
    return std::nullopt;
  double squares = 0;
  for (const std::uint64_t g : grants) squares += static_cast<double>(g) * static_cast<double>(g);
  const double in_effect = all * all / squares;
  if (in_effect / n >= 0.5) return std::nullopt;
  const auto few = static_cast<std::ptrdiff_t>(std::ceil(in_effect - 1e-9));
  std::ranges::sort(grants, std::greater{});
  const auto took =
      static_cast<double>(std::accumulate(grants.begin(), grants.begin() + few, 0ULL));
  return msg<"few_took_most">(grants.size(), few,
                              arg::share(std::nearbyint(100 * took / all) / 100));
}

}  // namespace

std::optional<message> result::untested() const {
  if (violations() > 0) return std::nullopt;
  if (!answered()) return msg<"untested_nothing">(nothing_measured(*this));
  if (auto reason = why_writes_untested(*this)) return reason;
  if (found.chances > 0) return std::nullopt;
  if (lock_has.has(feature::optimistic)) return msg<"untested_no_conflict">();
  if (job.clients_in_all() == 1) return msg<"untested_one_client">();
  if (holders == 0) return msg<"untested_shared">();
  const std::vector<config::operation> mix = config::operations_of(job);
  if (job.has_private_keys()) {
    return mix.front().keys.kind == config::key_choice::shape::own ? msg<"untested_own_keys">()
                                                                   : msg<"untested_unique_keys">();
  }
  if (grants_in_all == 0) return msg<"untested_no_grant">();
  const bool never_holds =
      found.lasting_holds == 0 &&
      std::ranges::all_of(mix, &config::distribution::always_zero, &config::operation::hold);
  if (found.coverage.is_partial() && !never_holds) return msg<"untested_overload">();
  return found.lasting_holds == 0 ? msg<"untested_no_hold">() : msg<"untested_no_meeting">();
}

stability stability_of(const std::vector<timeline_point>& timeline) {
  std::vector<double> p50s;
  std::vector<stats::quantile_ns> points;
  for (const timeline_point& p : timeline) {
    if (p.attempts == 0 || p.response_p50.refused) continue;
    p50s.push_back(static_cast<double>(p.response_p50.value_ns));
    points.push_back(p.response_p50);
  }
  const double each_s = to_seconds(interval_length);
  const stats::trend trend = stats::find_trend(p50s, each_s);
  const auto end = [&](double value) -> stats::quantile_ns {
    const std::int64_t ns = std::llround(value);
    const auto nearest = std::ranges::min_element(
        points, {}, [ns](const stats::quantile_ns& p) { return std::abs(p.value_ns - ns); });
    return {ns, nearest != points.end() && nearest->censored};
  };
  return {p50s.size() >= 4, trend.non_stationary, end(trend.first), end(trend.last)};
}

std::vector<message> result::starvation() const {
  std::vector<message> all;
  if (job.is_standby() || job.burst > 0) return all;  // each client makes about one attempt
  if (how == ending::interrupted && found.grants == 0) return all;
  if (found.clients.never_granted > 0) {
    all.push_back(msg<"never_granted">(found.clients.attempted, found.clients.never_granted));
  }
  if (auto few = few_took_most(*this)) all.push_back(std::move(*few));
  return all;
}

void judge_run(result& r, double cores) {
  self_measurement& m = r.self;
  m.closed_loop = !r.job.arrives_by_rate();
  m.reported_p99_ns = r.totals[series::response].value_at_quantile(0.99);
  m.reported_p50_ns = r.totals[series::response].value_at_quantile(0.5);
  measure_external_client(r);
  m.timer_lag_p99_ns = r.totals[series::timer_lag].value_at_quantile(0.99);
  m.hiccup_p999_ns = r.late_wakes.value_at_quantile(0.999);
  measure_thread_lag(r);
  measure_delivery(r);
  m.server_saturated = server_cpu_share(r).value_or(0) >= saturated_cpu_share;
  m.busiest_worker = r.busiest_worker;
  m.process_cpu = r.harness_cpu / cores;
  r.verdict = judge(m, noise_evidence_of(r));
  limit_range_to_keys(r);
  r.account = account_for_time(r);
  apply_error_verdict(r);
  if (r.totals.counts.answered() == 0) {
    r.verdict.valid = r.verdict.bound = r.verdict.only_noise = false;
    r.verdict.reasons.insert(r.verdict.reasons.begin(), nothing_measured(r));
  }
  judge_takeover(r);
  apply_shortfalls(r);
  r.bottleneck = find_bottleneck(r);
  note_caps(r);
  note_long_waits(r);
}

}  // namespace lockmark::run
