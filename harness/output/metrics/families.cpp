#include "harness/output/metrics/families.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "harness/analysis/saving/build_info.hpp"
#include "harness/analysis/saving/result_json.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/job/operations.hpp"
#include "harness/output/metrics/family_builder.hpp"
#include "harness/output/rows/figures.hpp"
#include "harness/output/rows/headline.hpp"

namespace lockmark::metrics {
namespace {

using run::counter;
using run::series;

enum class stage : std::uint8_t { before, measuring, draining, ended };

// The state of a run that is shown, in progress or finished.
struct moment {
  const run::result& known;
  const run::interval& totals;
  const run::findings& found;
  const server_counters& server;
  traffic sent{};
  stage now = stage::before;
  std::int64_t in_flight = 0;
  std::int64_t holding = 0;
  double server_silent_s = 0;
  double elapsed_s = 0;                         // of the window
  const stored::run_record* written = nullptr;  // run.json, once the run is over
  std::optional<double> offered_per_s{};        // now, while the load runs
};

// All attempts: one that was not granted is later than every grant, and has no finite bucket. So
// its series have the bucket +Inf only, and a quantile over the sum of outcomes is of all attempts.
void add_acquires(family_builder& p, const moment& m) {
  p.histogram("lockmark_acquire_duration_seconds",
              "Latency, measured from the scheduled start (response) or the first request "
              "(service). Attempts that were not granted count as +Inf.");
  const run::tally& counts = m.totals.counts;
  const std::uint64_t in_doubt = counts[counter::doubt_deadline] + counts[counter::doubt_lost] +
                                 counts[counter::in_flight_at_end];
  const std::uint64_t refused = counts.not_granted() - in_doubt;
  for (const auto& [phase, s] :
       {std::pair("response", series::response), std::pair("service", series::service)}) {
    p.add({{"phase", phase}, {"outcome", "granted"}}, m.totals[s]);
    const auto failed_ns = static_cast<double>(m.totals.failed(s).times.both().sum_ns());
    const auto in_doubt_ns = static_cast<double>(m.totals.failed(s).in_doubt_ns);
    p.add_late({{"phase", phase}, {"outcome", "refused"}}, refused, failed_ns - in_doubt_ns);
    p.add_late({{"phase", phase}, {"outcome", "in_doubt"}}, in_doubt, in_doubt_ns);
  }
}

void add_durations(family_builder& p, const moment& m) {
  p.histogram("lockmark_hold_duration_seconds", "Time from the grant until the release is sent.");
  p.add({}, m.totals[series::hold]);
  p.histogram("lockmark_release_duration_seconds",
              "Time from sending a release to receiving the reply.");
  p.add({}, m.totals[series::release]);
  p.histogram("lockmark_handoff_duration_seconds",
              "Time from sending a release to the next grant of the same key.");
  p.add({{"kind", "transfer"}}, m.found.transfer);
  p.add({{"kind", "self_reacquire"}}, m.found.self_reacquire);
  p.histogram(
      "lockmark_send_lag_seconds",
      "Delay in starting an attempt, caused by a late timer or by waiting for a free client.");
  p.add({{"cause", "timer"}}, m.totals[series::timer_lag]);
  p.add({{"cause", "queue"}}, m.totals[series::queue_lag]);
  p.histogram("lockmark_loop_lag_seconds", "Wake-up delay of the load threads.");
  p.add({}, m.totals[series::loop_lag]);
}

void add_waits(family_builder& p, const moment& m) {
  p.counter("lockmark_wait_seconds_total",
            "Latency of all attempts, divided into queued, held, releasing and free.");
  const waits::split all = m.found.waits.all();
  for (const waits::part part : waits::all_parts) {
    p.add({{"part", std::string(waits::name_of(part))}}, all[part] / 1e9);
  }
}

void add_counters(family_builder& p, const run::tally& counts,
                  std::span<const run::counter_info> some) {
  for (const run::counter_info& c : some) {
    if (c.help == nullptr) continue;
    p.counter(("lockmark_" + std::string(c.name) + "_total").c_str(), c.help);
    p.add({}, counts[c.id]);
  }
}

void add_attempts(family_builder& p, const moment& m) {
  const run::tally& counts = m.totals.counts;
  p.counter("lockmark_attempts_total", "Acquire attempts by outcome.");
  for (const run::counter_info& c : run::counters_through(counter::in_flight_at_end))
    p.add({{"outcome", std::string(c.name)}}, counts[c.id]);
  add_counters(p, counts, run::counters_through(counter::tries));
  p.counter("lockmark_grants_total",
            "Grants in the measurement window. For optimistic locks, this counts commits.");
  p.add({}, m.found.grants);
  p.counter("lockmark_late_grants_total", "Grants that came after a wait timeout of 1 ms or more.");
  p.add({}, m.totals.late_grants);
  p.counter("lockmark_release_failures_total", "Releases that were not confirmed.");
  p.add({{"reason", "not_owner"}}, counts[counter::release_not_owner]);
  p.add({{"reason", "doubt"}}, counts[counter::release_doubt]);
  p.add({{"reason", "unavailable"}}, counts[counter::release_unavailable]);
  p.counter("lockmark_renewals_total", "Lease renewals by outcome.");
  p.add({{"outcome", "extended"}}, counts[counter::renewals]);
  p.add({{"outcome", "lost"}}, counts[counter::renewals_lost]);
  add_counters(p, counts, run::counters_after(counter::tries));
}

// These families exist only for jobs that write, mix operations or can deadlock.
void add_special_attempts(family_builder& p, const moment& m) {
  const config::job& job = m.known.job;
  if (job.writes()) {
    run::write_totals writes = m.totals.writes;
    p.counter("lockmark_writes_total", "Granted attempts by the outcome of their write.");
    for (std::size_t i = 0; i < run::write_ending_names.size(); ++i)
      p.add({{"outcome", std::string(run::write_ending_names.at(i))}}, writes.endings.counts.at(i));
    p.histogram("lockmark_write_duration_seconds",
                "Time from the scheduled start of an attempt until it has committed and "
                "released.");
    p.add({}, writes.operation_times());
  }
  if (job.has_steps()) {
    p.counter("lockmark_deadlocks_total", "Deadlocks that lockmark saw or the server broke.");
    p.add({}, std::max<std::uint64_t>(m.found.deadlocks.cycles, m.totals.deadlock_victims));
  }
  if (job.operations.empty()) return;
  p.counter("lockmark_operation_attempts_total", "Attempts of each operation of a mixed job.");
  std::size_t n = 0;
  for (const config::operation& o : config::operations_of(job)) {
    const run::tally counts =
        n < m.totals.operations.size() ? m.totals.operations[n++].counts : run::tally{};
    p.add({{"operation", o.name}, {"outcome", "granted"}}, counts[counter::granted]);
    p.add({{"operation", o.name}, {"outcome", "not_granted"}},
          counts.due() - counts[counter::granted]);
  }
}

void add_safety(family_builder& p, const moment& m) {
  p.counter("lockmark_transfers_total", "Changes of a key's owner since the load started.");
  p.add({}, m.found.transfers);
  p.counter("lockmark_chances_total",
            "Requests made while another client held the key, since the load started. Each such "
            "request tests mutual exclusion.");
  p.add({}, m.found.chances);
  p.counter("lockmark_unchecked_grants_total",
            "Grants that were not checked because checking could not keep up. Transfers, chances, "
            "violations, hand-offs and fairness do not cover them.");
  p.add({}, m.found.coverage.unchecked_grants);
  p.counter("lockmark_violations_total", "Safety violations since the load started.");
  p.add({{"kind", "certain"}}, m.found.certain_violations);
  p.add({{"kind", "possible"}}, m.found.possible_violations);
  p.add({{"kind", "stale_token"}}, m.found.stale_tokens);
  p.add({{"kind", "lost_update"}},
        m.found.lost_updates + (m.found.guard ? m.found.guard->lost_updates : 0));
  p.add({{"kind", "broken_promise"}}, m.totals.counts[counter::broken_promises]);
}

void add_traffic(family_builder& p, const moment& m) {
  p.counter("lockmark_client_commands_total", "Commands sent by the clients for each grant.");
  p.add({}, m.sent.commands);
  p.counter("lockmark_client_round_trips_total", "Round trips between clients and servers.");
  p.add({}, m.sent.round_trips);
  p.counter("lockmark_client_bytes_total", "Bytes sent and received by the clients.");
  p.add({{"direction", "in"}}, m.sent.bytes_in);
  p.add({{"direction", "out"}}, m.sent.bytes_out);
  p.counter("lockmark_client_wakeups_total", "Waiters woken by the server.");
  p.add({}, m.sent.wakeups);
  p.counter("lockmark_client_reconnects_total", "Client reconnections.");
  p.add({}, m.sent.reconnects);
}

// The largest of the commands that the server counts by name, and the sum of the rest.
void add_server(family_builder& p, const server_counters& server) {
  constexpr std::string_view prefix = "cmd.";
  std::vector<std::pair<std::uint64_t, std::string>> named;
  std::uint64_t in_all = 0;
  for (const auto& [name, count] : server) {
    if (!name.starts_with(prefix)) continue;
    named.emplace_back(count, name.substr(prefix.size()));
    in_all += count;
  }
  std::ranges::stable_sort(named, std::ranges::greater{}, [](const auto& n) { return n.first; });
  if (named.size() > most_commands) named.resize(most_commands);
  const auto total = server.find("commands");
  if (total != server.end()) in_all = std::max(in_all, total->second);
  p.counter("lockmark_server_commands_total", "Commands counted by the server.");
  for (const auto& [count, name] : named) {
    p.add({{"command", name}}, count);
    in_all -= count;
  }
  p.add({{"command", "other"}}, in_all);
}

void add_state(family_builder& p, const moment& m) {
  p.gauge("lockmark_in_flight", "Clients that are currently acquiring or holding a lock.");
  p.add({}, m.in_flight);
  p.gauge("lockmark_holders", "Clients that currently hold a lock.");
  p.add({}, m.holding);
  p.gauge("lockmark_lock_waiters", "Clients that are currently waiting for a lock.");
  p.add({}, std::max<std::int64_t>(0, m.in_flight - m.holding));
  p.gauge("lockmark_offered_per_second",
          "Current target rate of attempts per second, or 0 for a closed loop.");
  p.add({}, m.offered_per_s.value_or(run::offered_per_s(m.known.job)));
  p.gauge("lockmark_fairness_ratio",
          "Jain's index of grants per client over short windows, from 0 to 1.");
  p.add({}, m.found.fairness.jain_windowed());
  p.gauge("lockmark_longest_gap_seconds",
          "Longest time without a grant in the measurement window.");
  p.add({}, static_cast<double>(m.found.longest_gap_ns) / 1e9);
  p.gauge(
      "lockmark_outage_seconds",
      "Total length of the 32 longest gaps between grants, counting only those of 1 s or more.");
  p.add({}, outage_s(m.found));
  p.gauge("lockmark_server_silent_seconds",
          "Time for which no server has replied to requests, or 0 if a server is replying.");
  p.add({}, m.server_silent_s);
}

// One series per kind of fault, however many faults there are.
void add_faults(family_builder& p, const moment& m) {
  std::map<std::string, bool> on;
  for (const run::mark& f : m.known.marks) {
    if (!f.is_of_job) continue;
    const bool now =
        m.now != stage::ended && f.at_s <= m.elapsed_s && m.elapsed_s < f.at_s + f.for_s;
    on[f.kind] = on[f.kind] || now;
  }
  p.gauge("lockmark_fault_active", "1 while an injected fault of this kind is active.");
  for (const auto& [kind, active] : on) p.add({{"fault", kind}}, active);
}

// The figures of a run are of the whole of it.
void add_figures(family_builder& p, const moment& m) {
  p.gauge("lockmark_run_figure",
          "Final results of the run, as seconds, ratios, counts or rates per second. NaN until the "
          "run ends.");
  for (const report::figure& f : report::figures()) {
    const auto read = m.written == nullptr ? report::reading{} : report::read_figure(f, *m.written);
    const double value = read.value ? in_base_units(f, *read.value) : std::nan("");
    p.add({{"figure", std::string(f.name)}}, read.refused ? HUGE_VAL : value);
  }
}

// The counts of safety need the end of the run.
report::reading reading_so_far(std::string_view name, const report::figure& f, const moment& m) {
  const auto due = static_cast<double>(m.totals.counts.due());
  if (due == 0 || m.elapsed_s <= 0) return {};
  if (name == "success_rate") return {static_cast<double>(m.totals.successful()) / due};
  if (name == "tps")
    return {static_cast<double>(m.known.job.writes() ? m.totals.writes.commits : m.found.grants) /
            m.elapsed_s};
  if (f.q == 0) return {};
  const stats::quantile_ns time = m.totals.latency_at(f.q);
  return {static_cast<double>(time.value_ns), time.censored};
}

void add_headline(family_builder& p, const moment& m) {
  p.gauge("lockmark_run_headline",
          "Headline metrics of the run so far, as the terminal shows them.");
  for (const report::headline_metric& metric : report::headline_metrics) {
    const report::figure& f =
        report::known_figure(report::headline_source(metric.name, m.known.job.writes()));
    const auto read = m.written != nullptr ? report::read_figure(f, *m.written)
                                           : reading_so_far(metric.name, f, m);
    p.add({{"figure", std::string(metric.name)}}, exported_value(f, read));
  }
}

std::string_view verdict_of(const moment& m) {
  if (m.now != stage::ended) return "pending";
  if (!m.known.verdict.valid || m.known.how != run::ending::complete) return "invalid";
  return m.known.verdict.bound ? "bound" : "valid";
}

// Only one error text becomes a label, and only at the end, which bounds the number of series.
void add_progress_and_errors(family_builder& p, const moment& m) {
  const bool ended = m.now == stage::ended;
  const std::string_view now = ended ? run::name_of(m.known.progress.state()) : "pending";
  p.gauge("lockmark_run_progress", "Whether the lock is stuck. The current state has the value 1.");
  for (const char* state : {"pending", "ok", "unconfirmed", "expected", "stuck"}) {
    p.add({{"state", state}}, now == state);
  }
  const run::error_counts& errors = m.totals.errors;
  p.counter("lockmark_errors_total", "Failed calls and lost sessions since the load started.");
  p.add({}, errors.total());
  p.gauge("lockmark_run_top_error", "Occurrences of the most common error, once the run is over.");
  const auto top = ended && !errors.texts.empty() ? errors.texts[0] : run::error_counts::entry{};
  p.add({{"error", top.text.empty() ? "none" : top.text}}, top.count);
}

void add_run(family_builder& p, const moment& m) {
  const run::result& r = m.known;
  p.gauge("lockmark_run_phase", "Phase of the run. The current phase has the value 1.");
  p.add({{"phase", "measuring"}}, m.now == stage::measuring);
  p.add({{"phase", "draining"}}, m.now == stage::draining);
  p.add({{"phase", "ended"}}, m.now == stage::ended);
  p.gauge("lockmark_run_validity",
          "Validity of the measurement. The current verdict has the value 1.");
  for (const char* verdict : {"pending", "valid", "bound", "invalid"}) {
    p.add({{"verdict", verdict}}, verdict_of(m) == verdict);
  }
  p.gauge("lockmark_run_start_timestamp_seconds", "Start of the measurement window, as Unix time.");
  p.add({}, static_cast<double>(r.started_wall_ns) / 1e9);
  p.gauge("lockmark_run_window_seconds",
          "Length of the measurement window, or the time elapsed so far during a run.");
  p.add({}, m.elapsed_s);
  p.gauge("lockmark_run_info", "ID, target, workload and status of the run.");
  const std::string_view status = m.now == stage::ended ? run::name_of(r.how) : "running";
  p.add({{"run", r.run_id},
         {"target", r.target},
         {"workload", r.workload},
         {"status", std::string(status)}},
        1);
}

families of_moment(const moment& m) {
  family_builder p(lock_labels(m.known.lock, m.known.cluster_label(), m.known.scenario));
  add_acquires(p, m);
  add_durations(p, m);
  add_waits(p, m);
  add_attempts(p, m);
  add_special_attempts(p, m);
  add_safety(p, m);
  add_traffic(p, m);
  add_server(p, m.server);
  add_state(p, m);
  add_faults(p, m);
  add_run(p, m);
  add_progress_and_errors(p, m);
  add_figures(p, m);
  add_headline(p, m);
  families all = p.take();
  all.append_range(of_build());
  return all;
}

}  // namespace

double outage_s(const run::findings& found) {
  constexpr std::int64_t shortest_ns = 1'000'000'000;
  std::int64_t total_ns = 0;
  for (const run::gap& g : found.gaps) {
    // The longest gap excludes time in which lockmark itself was stalled.
    const std::int64_t length_ns = std::min(g.length_ns, found.longest_gap_ns);
    if (length_ns >= shortest_ns) total_ns += length_ns;
  }
  return static_cast<double>(total_ns) / 1e9;
}

families of_build() {
  const run::build_info b = run::this_build();
  family_builder p({});
  p.gauge("lockmark_build_info", "Version, revision and compiler of this lockmark build.");
  p.add({{"version", b.version}, {"revision", b.git_revision}, {"compiler", b.compiler}}, 1);
  return p.take();
}

families of_known(const run::result& known) {
  moment m{known, known.totals, known.found, known.server};
  if (known.started_wall_ns > 0) m.now = stage::measuring;
  return of_moment(m);
}

families of_view(const run::live_view& v, std::int64_t now_ns) {
  moment m{v.known, v.totals, v.found, v.server};
  m.sent = v.totals.sent;
  m.now = v.now == run::phase::measuring ? stage::measuring : stage::draining;
  m.in_flight = v.in_flight;
  m.holding = v.holding;
  if (v.known.job.has_timeline()) m.offered_per_s = v.offered_per_s;
  m.server_silent_s = v.server_silent_s;
  m.elapsed_s = static_cast<double>(now_ns - v.known.window_start_ns) / 1e9;
  return of_moment(m);
}

families of_result(const run::result& r) {
  moment m{r, r.totals, r.found, r.server};
  m.sent = r.sent;
  m.now = stage::ended;
  m.elapsed_s = r.window_s();
  const stored::run_record written = run::record_of(r);
  m.written = &written;
  return of_moment(m);
}

}  // namespace lockmark::metrics
