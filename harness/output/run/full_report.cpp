// All facts of a run, in the order of its full report. Scripts select lines by these labels.
#include <fmt/format.h>

#include "harness/base/lists.hpp"
#include "harness/base/session_override.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/run/facts.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t report_label_width = 11;
// The page shows the other facts as tiles, charts and tables.
constexpr medium not_on_page = medium::text | medium::markdown;

// The end of the setup line: a shipped client's options, local servers' settings, and overrides.
std::string chosen_settings(const recorded_run& run, const row& r) {
  std::vector<std::string> options, settings, overrides;
  for (const auto& [name, value] : run.provenance.lock_options) {
    const bool is_shipped = r.is_external() && !r.is_own_client();
    if (is_shipped && name != "version") options.push_back(name + "=" + value);
  }
  const auto collect = [](const auto& facts, const char* prefix, std::vector<std::string>& to) {
    for (const auto& [key, value] : facts) {
      std::string_view name = key;
      if (take_prefix(name, prefix)) to.push_back(fmt::format("{}={}", name, value));
    }
  };
  collect(run.provenance.server, "server.setting.", settings);
  collect(run.provenance.server, "override.", overrides);
  collect(run.writes.server, "override.", overrides);
  const std::string transport = stored::value_named(run.provenance.server, session_fact::transport);
  return (transport.empty() ? "" : "; transport: " + transport) +
         (options.empty() ? "" : "; client options: " + joined(options)) +
         (settings.empty() ? "" : "; server settings: " + joined(settings)) +
         (overrides.empty() ? "" : "; session overrides: " + joined(distinct(overrides)));
}

std::string own_time_text(const row& r, const stored::number& ns, double q) {
  return ns && r.is_bound_at(q) ? "<= " + ns_text(ns) : ns_text(ns);
}

std::string latencies_text(const row& r, const stored::latencies& of) {
  std::string text;
  for (const stored::quantile& entry : of.quantiles) {
    if (entry.supported)
      text += fmt::format("{} {}  ", name_of_quantile(entry.q), quantile_text(r, entry));
  }
  return fmt::format("{}max {}  mean {}", text, time_text(of.max_ns, r.is_bound_at(1)),
                     time_text(of.mean_ns, r.is_bound_at(1)));
}

std::string handoff_text(const stored::run_record& run, const row& r) {
  const auto& handoff = run.handoff;
  if (!handoff.transfer) {
    const bool is_shared = run.safety.holders_allowed != 1U || !run.roles.empty();
    return fmt::format("not measured, because the lock {}",
                       is_shared ? "has several holders at once" : "is shared or is never held");
  }
  const auto times = [&r](const stored::distribution& d) -> std::string {
    if (d.count == 0) return "(none)";
    return fmt::format("p50 {} p99 {} (n={})", own_time_text(r, d.p50_ns, 0.5),
                       own_time_text(r, d.p99_ns, 1), d.count);
  };
  return fmt::format(
      "to another client {}; to the same client {}; keys were held {} of the time, and free with "
      "clients waiting {}",
      times(*handoff.transfer), handoff.self_reacquire ? times(*handoff.self_reacquire) : "",
      shown_share(handoff.held_share), shown_share(handoff.idle_while_wanted_share));
}

std::string fairness_text(const stored::run_record& run, const row& r) {
  const stored::fairness_section& f = run.fairness;
  std::string text = fmt::format(
      "Jain's index {} over short windows, {} over the run; {} of grants changed owner; {}longest "
      "wait {}",
      shown_number(f.jain_windowed, 2), shown_number(f.jain_run, 2),
      shown_share(f.owner_change_share),
      run.durations.queue_lag.count > 0 ? "not counting the backlog: " : "",
      ns_text(f.longest_wait_ns));
  if (f.worst_success.rate)
    text += "; lowest client success rate " + shown_share(f.worst_success.rate);
  for (const stored::quantile& entry : f.worst_response.quantiles) {
    if (entry.supported) text += ", highest client p99 " + quantile_text(r, entry);
  }
  return text;
}

std::string cost_text(const stored::cost_section& c) {
  return fmt::format(
      "per grant: {} commands, {} round trips, {} B out, {} B in, {} wake-ups, {} server-side "
      "commands",
      shown_number(c.client_commands_per_grant, 2), shown_number(c.round_trips_per_grant, 2),
      shown_number(c.bytes_out_per_grant, 0), shown_number(c.bytes_in_per_grant, 0),
      shown_number(c.wakeups_per_grant, 2), shown_number(c.server_commands_per_grant, 2));
}

std::string load_host_text(const stored::run_record::load_host& host) {
  std::string numbers;
  for (const std::uint64_t number : host.participants) numbers += fmt::format(" {}", number);
  const auto error = [](const auto& ns) { return ns ? duration_text(*ns) : "-"; };
  return fmt::format("{}: ran the participants numbered{}, clock error {} (p50), {} at most{}",
                     host.agent, numbers, error(host.clock.error_p50_ns),
                     error(host.clock.error_max_ns), host.lost ? "; this agent was lost" : "");
}

std::string load_generator_text(const stored::run_record& run) {
  const stored::number& floor = run.harness.floor.cycles_per_s;
  const stored::distribution& lag = run.durations.thread_lag;
  return fmt::format(
      "timer lag p99 {}, {}loop lag p99 {}, host stall p99.9 {}; {} cores used, busiest thread "
      "{}{}",
      ns_text(run.durations.timer_lag.p99_ns),
      lag.count > 0 ? "thread lag p99 " + ns_text(lag.p99_ns) + ", " : "",
      ns_text(run.durations.loop_lag.p99_ns), ns_text(run.durations.hiccup.p999_ns),
      shown_number(run.harness.cpu_cores_used, 2), shown_share(run.harness.busiest_worker_share),
      floor > 0 ? "; " + shown_number(floor, 0) + " cycles/s without a server" : "");
}

// `labelled` is the number of lines that start with the label.
void add_fact(sheet_section& to, const char* label, fact f, medium in = not_on_page,
              std::size_t labelled = 1) {
  for (std::size_t i = 0; i < f.lines.size(); ++i) {
    sheet_text& line = f.lines[i].content;
    line.label_width = report_label_width;
    if (i >= labelled) continue;
    line.label = label;
    line.shade = f.shade;
  }
  if (!f.lines.empty()) to.add_list({std::move(f.lines)}, {.in = in, .covers = f.covers});
}

void add_findings(const run_facts& f, sheet_section& to) {
  add_fact(to, "verdict", f.verdict);
  add_fact(to, "checked", f.checked);
  add_fact(to, "progress", f.progress, not_on_page, no_limit);
  add_fact(to, "figures", f.figures);
  add_fact(to, "limits", f.limits);
  add_fact(to, "errors", f.errors);
  add_fact(to, "logged", f.logged, medium::full);
  add_fact(to, "preflight", f.preflight, not_on_page, no_limit);
  add_fact(to, "network", f.network);
  add_fact(to, "meanwhile", f.meanwhile);
  add_fact(to, "lock", f.lock, medium::full);
  add_fact(to, "safety", f.safety);
  // The last line explains the times.
  add_fact(to, "violation", f.violations, not_on_page, f.violations.lines.size() - 1);
  add_fact(to, "fault", f.fault);
  add_fact(to, "guard", f.guard);
  add_fact(to, "takeover", f.takeover, medium::full);
  add_fact(to, "burst", f.burst, medium::full);
  add_fact(to, "success", f.success);
  add_fact(to, "rate", f.rate);
  add_fact(to, "writes", f.writes, medium::full);
  add_fact(to, "operation", f.operation, medium::full);
  add_fact(to, "rows", f.rows);
  add_fact(to, "operations", f.operations);
  add_fact(to, "wait", f.wait, medium::full);
  add_fact(to, "bottleneck", f.bottleneck, medium::full);
  add_fact(to, "slow tail", f.slow_tail, medium::full);
  add_fact(to, "server", f.server, medium::full, no_limit);
  add_fact(to, "deadlock", f.deadlock, medium::full);
  add_fact(to, "hang", f.hang, medium::full);
  add_fact(to, "requests", f.requests, medium::full);
  add_fact(to, "alone", f.lone_requests);
  add_fact(to, "contended", f.handoff_requests);
  add_fact(to, "trace", f.trace);
  add_fact(to, "stages", f.stages);
}

// REQUIRES: the run has samples.
void add_timings(const stored::run_record& run, const row& r, const run_facts& f,
                 sheet_section& to) {
  // Markdown has a table of these.
  add_fact(to, "response", latencies_text(r, run.quantiles.response), medium::text);
  add_fact(to, "service", latencies_text(r, run.quantiles.service), medium::text);
  if (r.has_uncounted_max()) {
    add_fact(to, "maximum",
             std::string("is that of an attempt outside the measured window, which the other "
                         "figures leave out"));
  }
  if (needs_grants_text(r)) add_fact(to, "grants", grants_text(r, "  "));
  if (const stored::distribution& d = run.durations.release; d.count > 0) {
    add_fact(to, "release",
             fmt::format("p50 {}  p99 {}  max {}  mean {}", ns_text(d.p50_ns), ns_text(d.p99_ns),
                         ns_text(d.max_ns), ns_text(d.mean_ns)));
  }
  add_fact(to, "hand-off", handoff_text(run, r));
  add_fact(to, "fairness", fairness_text(run, r));
  add_fact(to, "cost", cost_text(run.cost_per_acquire));
  add_fact(to, "nodes", f.nodes);
  add_fact(to, "server CPU", f.server_cpu);
  add_fact(to, "commands", f.commands);
  add_fact(to, "resources", f.resources);
  if (const auto& gap = run.longest_gap; gap.length_ns) {
    add_fact(to, "gap",
             fmt::format("the longest time without a grant was {}, starting at {} s",
                         ns_text(gap.length_ns), shown_number(gap.began_ns / 1e9, 2)));
  }
  if (const stored::distribution& d = run.durations.pool_wait; d.count > 0) {
    add_fact(to, "pool",
             fmt::format("{}: {}requests waited p50 {}, p99 {}, max {} for a connection, which is "
                         "included in the times above",
                         run.run.connections, run.has_writes() ? "the lock's " : "",
                         ns_text(d.p50_ns), ns_text(d.p99_ns), ns_text(d.max_ns)));
  }
  if (const stored::distribution& d = run.durations.pipe; d.mean_ns > 0) {
    add_fact(to, "pipe",
             fmt::format("external client: {} of IPC overhead per call (p50 {}, p99 {}), "
                         "subtracted from response and service times",
                         ns_text(d.mean_ns), ns_text(d.p50_ns), ns_text(d.p99_ns)));
  }
}

}  // namespace

std::string quantile_text(const row& r, const stored::quantile& entry) {
  return entry.refused ? "refused" : time_text(entry.value_ns, r.is_bound_at(entry.q));
}

void add_full_report(const recorded_run& run, const row& r, const run_facts& facts,
                     sheet_section& to) {
  add_fact(to, "result", facts.result, medium::markdown);
  add_findings(facts, to);
  if (run.samples > 0) add_timings(run, r, facts, to);
  add_fact(to, "relay", stored::value_named(run.provenance.server, "relay"));
  for (const auto& host : run.hosts) add_fact(to, "host", load_host_text(host));
  add_fact(to, "harness", load_generator_text(run));
  add_fact(to, "client", facts.client);
  add_fact(to, "setup", joined(provenance_lines(r.origin), {}, "; ") + chosen_settings(run, r));
  add_fact(to, "result", facts.result, medium::text);
}

void add_server_costs(const run_facts& facts, sheet_section& to) {
  add_fact(to, "nodes", facts.nodes, medium::html);
  add_fact(to, "server CPU", facts.server_cpu, medium::html);
  add_fact(to, "resources", facts.resources, medium::html);
}

}  // namespace lockmark::report
