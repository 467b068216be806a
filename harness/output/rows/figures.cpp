#include "harness/output/rows/figures.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>
#include <stdexcept>

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/measure/check/progress_thresholds.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

using json = nlohmann::ordered_json;

using saved = const stored::run_record&;

template <class Number>
reading of(const std::optional<Number>& value) {
  return value ? reading{static_cast<double>(*value)} : reading{};
}

reading of(const stored::time& time) {
  return time ? reading{static_cast<double>(time->ns), time->censored} : reading{};
}

const stored::latencies& responses(saved r) {
  return r.quantiles.response;
}

const stored::latencies& operations(saved r) {
  return r.writes.operation;
}

const stored::latencies& worst_responses(saved r) {
  return r.fairness.worst_response;
}

stored::distribution transfers(saved r) {
  return r.handoff.transfer.value_or(stored::distribution{});
}

// Commands of all clients: grants times the cost of each.
reading commands_per_second(saved r) {
  const stored::number& each = r.cost_per_acquire.client_commands_per_grant;
  return r.tps && each ? reading{*r.tps * *each} : reading{};
}

reading error_rate(saved r) {
  const call_counts calls = calls_of(r);
  if (calls.all == 0) return {};
  return {static_cast<double>(calls.failed) / static_cast<double>(calls.all)};
}

// Attempts that never left the backlog belong to no client. Whichever clients they were meant for,
// the worst one did no better than all of them together.
reading worst_success(saved r) {
  const stored::number& worst = r.fairness.worst_success.rate;
  return worst ? reading{std::min(*worst, r.success_rate.value_or(1))} : reading{};
}

reading overlaps_among_others(saved r) {
  if (r.faults.empty()) return {};
  return {static_cast<double>(r.faults.front().violations_among_others)};
}

// The slowest recovery from a fault, or the first if the run does not say how long keys were
// blocked. Without a further grant, it is longer than the run saw. For a standby job, it is the
// slowest takeover.
reading recovery(saved r) {
  if (r.standby) return of(r.standby->takeover_ns);
  if (r.faults.empty()) return {};
  if (const stored::fault& first = r.faults.front(); !first.blocked_ns) {
    return first.recovery_ns ? recovery_of(first)
                             : reading{1e9 * (r.run.window_s - first.at_s), true};
  }
  const auto rank = [](const auto& f) { return std::pair(!f.harmless, recovery_of(f).value); };
  const stored::fault& worst = *std::ranges::max_element(r.faults, {}, rank);
  const auto is_open = [&](const auto& f) {
    return f.harmless == worst.harmless && !f.recovery_ns;
  };
  if (std::ranges::none_of(r.faults, is_open)) return recovery_of(worst);
  return {std::ranges::max(r.faults, {}, &stored::fault::blocked_ns).blocked_ns, true};
}

// In an open loop or a ramp, or after a long think time, a client without a grant may not have
// asked.
reading unserved_clients(saved r) {
  if (!r.run.is_closed_loop() || !r.stages.empty() || r.standby) return {};
  const bool has_starved = has_finding(r.fairness.starvation, finding_type::client_starvation);
  return has_starved || verdicts::has_shut_out_client(r) ? of(r.fairness.clients_without_grant)
                                                         : reading{0};
}

// A server may break a deadlock before the checker sees its cycle.
reading deadlock_count(saved r) {
  if (r.earlier.lacks_deadlocks) return {};
  if (!r.deadlocks) return {0};
  return {static_cast<double>(std::max(r.deadlocks->cycles, r.deadlocks->aborted_attempts))};
}

// Completes a latency of the acquire.
constexpr figure of_acquire(figure f) {
  f.in = unit::time;
  f.is = better::less;
  f.from = source::response;
  if (f.q > 0) f.series = responses;
  return f;
}

// The same for the whole operation of a job that writes.
constexpr figure of_operation(figure f) {
  f = of_acquire(f);
  f.from = source::writes;
  if (f.q > 0) f.series = operations;
  return f;
}

constexpr std::array registry{
    figure{.name = "success_rate",
           .words = "success rate",
           .in = unit::share,
           .is = better::more,
           .read = [](saved r) { return of(r.success_rate); },
           .column = {"success rate", "获取成功率", "success", 6},
           .csv = "success_rate",
           .json = "/success_rate",
           .gate = {"success_rate", 0.005, 4}},
    figure{.name = "tps",
           .words = "grants per second",
           .in = unit::rate,
           .is = better::more,
           .read = [](saved r) { return of(r.tps); },
           .column = {"TPS", "TPS", "", always_shown},
           .csv = "tps",
           .json = "/tps",
           .chart = {"Throughput",
                     "Grants per second. A pale bar was limited by the load generator, so the lock "
                     "is at least that fast. A striped bar marks a failed, INVALID or incomplete "
                     "run and should not be compared.",
                     "grants per second"},
           .gate = {"throughput", 0.05, 3}},
    figure{.name = "samples",
           .words = "attempts",
           .in = unit::count,
           .read = [](saved r) { return reading{static_cast<double>(r.samples)}; },
           .column = {"samples", "样本数", "", 3},
           .csv = "samples",
           .json = "/samples"},
    of_acquire({.name = "p50",
                .words = "p50 latency",
                .q = 0.5,
                .column = {"p50", "p50", "", 10},
                .csv = "p50_ns",
                .json = "/acquire_ns/p50",
                .gate = {"acquire_p50", 0.05, 1}}),
    of_acquire({.name = "p90",
                .words = "p90 latency",
                .q = 0.9,
                .csv = "p90_ns",
                .json = "/acquire_ns/p90"}),
    of_acquire({.name = "p95", .words = "p95 latency", .q = 0.95}),
    of_acquire({.name = "p99",
                .words = "p99 latency",
                .q = 0.99,
                .column = {"p99", "p99", "", 12},
                .csv = "p99_ns",
                .json = "/acquire_ns/p99",
                .gate = {"acquire_p99", 0.10, 2}}),
    of_acquire({.name = "p99.9",
                .words = "p99.9 latency",
                .q = 0.999,
                .column = {"p99.9", "p99.9", "", 4},
                .csv = "p999_ns",
                .json = "/acquire_ns/p999"}),
    of_acquire({.name = "p99.99", .words = "p99.99 latency", .q = 0.9999}),
    of_acquire({.name = "max",
                .words = "maximum latency",
                .read = [](saved r) { return of(r.quantiles.response.max_ns); },
                .csv = "max_ns",
                .json = "/acquire_ns/max"}),
    figure{.name = "handoff_p50",
           .words = "p50 hand-off time",
           .in = unit::time,
           .is = better::less,
           .from = source::handoff,
           .read = [](saved r) { return of(transfers(r).p50_ns); },
           .column = {"hand-off p50", "交接 p50", "hand-off", 9},
           .csv = "handoff_p50_ns",
           .json = "/handoff_ns",
           .tile = {"Hand-off p50", "to another client"},
           .gate = {"handoff_p50", 0.10, 5}},
    figure{.name = "handoff_p99",
           .words = "p99 hand-off time",
           .in = unit::time,
           .is = better::less,
           .from = source::handoff,
           .read = [](saved r) { return of(transfers(r).p99_ns); }},
    figure{.name = "held",
           .words = "share of the time that keys were held",
           .in = unit::share,
           .read = [](saved r) { return of(r.handoff.held_share); }},
    figure{.name = "owner_changes",
           .words = "share of grants that changed the owner",
           .in = unit::share,
           .read = [](saved r) { return of(r.fairness.owner_change_share); }},
    figure{.name = "fairness",
           .words = "Jain's fairness index over short windows",
           .in = unit::number,
           .is = better::more,
           .read = [](saved r) { return of(r.fairness.jain_windowed); },
           .column = {"fairness", "公平性", "fair", 11},
           .csv = "fairness",
           .json = "/fairness",
           .tile = {"Fairness", "Jain's index; 1 is perfectly fair"},
           .chart = {"Fairness",
                     "Jain's index of grants per client over short windows. It is 1 if all N "
                     "clients get equal shares, and 1/N if one client gets every grant.",
                     "Jain's index", 1}},
    figure{.name = "worst_success",
           .words = "lowest success rate of any client",
           .in = unit::share,
           .is = better::more,
           .read = worst_success,
           .column = {"worst success", "最差客户端成功率", "worst ok", 7},
           .csv = "worst_success",
           .json = "/worst_client/success_rate",
           .tile = {"Worst client", "lowest success rate of any client"}},
    figure{.name = "worst_p99",
           .words = "highest p99 latency of any client",
           .in = unit::time,
           .is = better::less,
           .q = 0.99,
           .series = worst_responses,
           .csv = "worst_p99_ns",
           .json = "/worst_client/p99_ns",
           .tile = {"Worst client p99", "highest p99 of any client"}},
    figure{.name = "commands",
           .words = "commands per grant",
           .in = unit::number,
           .is = better::less,
           .read = [](saved r) { return of(r.cost_per_acquire.client_commands_per_grant); },
           .column = {"commands", "命令数", "", 5},
           .csv = "commands_per_acquire",
           .json = "/commands_per_acquire",
           .tile = {"Commands", "per grant"},
           .chart = {"Cost per acquire", "Commands sent by the clients for each grant.",
                     "commands per grant"},
           .gate = {"commands_per_acquire", 0.05, 6, true}},
    // Clients in processes of their own are counted by the server alone.
    figure{.name = "server_commands",
           .words = "server-side commands per grant",
           .in = unit::number,
           .is = better::less,
           .read = [](saved r) { return of(r.cost_per_acquire.server_commands_per_grant); },
           .column = {"server commands", "服务器命令数", "srv cmds", 4, true},
           .csv = "server_commands_per_acquire",
           .json = "/server_commands_per_acquire",
           .gate = {"server_commands_per_acquire", 0.05, 8, true}},
    figure{.name = "round_trips",
           .words = "round trips per grant",
           .in = unit::number,
           .is = better::less,
           .read = [](saved r) { return of(r.cost_per_acquire.round_trips_per_grant); },
           .gate = {"round_trips_per_acquire", 0.05, 7, true}},
    figure{.name = "wakeups",
           .words = "clients woken per grant",
           .in = unit::number,
           .is = better::less,
           .read = [](saved r) { return of(r.cost_per_acquire.wakeups_per_grant); }},
    figure{.name = "commands_per_second",
           .words = "commands per second",
           .in = unit::rate,
           .is = better::less,
           .read = commands_per_second},
    figure{.name = "violations",
           .words = "violations",
           .in = unit::count,
           .is = better::less,
           .read = [](saved r) { return of(r.verdict.violations); },
           .column = {"violations", "违例", "viol.", always_shown},
           .of_verdict = true,
           .csv = "violations",
           .json = "/violations"},
    figure{.name = "errors",
           .words = "errors",
           .in = unit::count,
           .is = better::less,
           .read = [](saved r) { return of(r.verdict.errors.total); }},
    figure{.name = "error_rate",
           .words = "share of the calls that ended with an error",
           .in = unit::share,
           .is = better::less,
           .read = error_rate},
    figure{.name = "overlaps_among_others",
           .words = "overlaps that did not involve the paused holder",
           .in = unit::count,
           .is = better::less,
           .read = overlaps_among_others},
    figure{.name = "late_writes_refused",
           .words = "stale writes that fencing would reject",
           .in = unit::count,
           .read = [](saved r) { return of(r.safety.guard.stale_accesses); }},
    figure{.name = "misjudged_without_order",
           .words = "writes that an unordered token would wrongly accept or reject",
           .in = unit::count,
           .is = better::less,
           .read = [](saved r) { return of(r.safety.guard.misjudged_without_order); }},
    figure{.name = "recovery",
           .words = "time until the blocked keys are granted again",
           .in = unit::time,
           .is = better::less,
           .read = recovery,
           .column = {"recovery", "恢复时间", "next grant", 8, true},
           .csv = "recovery_ns",
           .json = "/recovery_ns"},
    figure{.name = "longest_gap",
           .words = "longest time without a grant",
           .in = unit::time,
           .is = better::less,
           .read = [](saved r) { return of(r.longest_gap.length_ns); }},
    of_acquire({.name = "granted_p50",
                .words = "p50 latency of the granted attempts",
                .read = [](saved r) { return of(r.quantiles.response.of_grants.p50_ns); },
                .csv = "granted_p50_ns",
                .json = "/granted_ns/p50"}),
    of_acquire({.name = "granted_p99",
                .words = "p99 latency of the granted attempts",
                .read = [](saved r) { return of(r.quantiles.response.of_grants.p99_ns); },
                .csv = "granted_p99_ns",
                .json = "/granted_ns/p99"}),
    figure{.name = "late_grants",
           .words = "grants after the wait timeout",
           .in = unit::count,
           .is = better::less,
           .read = [](saved r) { return of(r.late_grants.count); },
           .csv = "late_grants",
           .json = "/late_grants"},
    figure{.name = "data_left",
           .words = "items left on the server per grant",
           .in = unit::number,
           .is = better::less,
           .read = [](saved r) { return of(r.server.items_per_grant); },
           .column = {"data left", "残留数据", "", 4, true}},
    of_operation({.name = "operation_p50",
                  .words = "p50 latency of the whole operation",
                  .q = 0.5,
                  .column = {"operation p50", "整个操作 p50", "", 13, true},
                  .csv = "operation_p50_ns",
                  .json = "/operation_ns/p50"}),
    of_operation({.name = "operation_p99",
                  .words = "p99 latency of the whole operation",
                  .q = 0.99,
                  .column = {"operation p99", "整个操作 p99", "", 13, true},
                  .csv = "operation_p99_ns",
                  .json = "/operation_ns/p99"}),
    of_operation(
        {.name = "operation_p90", .words = "p90 latency of the whole operation", .q = 0.9}),
    of_operation({.name = "operation_max",
                  .words = "maximum latency of the whole operation",
                  .read = [](saved r) { return of(operations(r).max_ns); }}),
    of_operation({.name = "committed_p50",
                  .words = "p50 latency of the operations that committed",
                  .read = [](saved r) { return of(operations(r).of_grants.p50_ns); }}),
    of_operation({.name = "committed_p99",
                  .words = "p99 latency of the operations that committed",
                  .read = [](saved r) { return of(operations(r).of_grants.p99_ns); }}),
    figure{.name = "retries",
           .words = "retries per attempt",
           .in = unit::number,
           .is = better::less,
           .read = [](saved r) { return of(r.writes.retries_per_attempt); },
           .column = {"retries", "重试次数", "", 13, true},
           .csv = "retries",
           .json = "/retries"},
    figure{.name = "lost_updates",
           .words = "lost updates",
           .in = unit::count,
           .is = better::less,
           .read = [](saved r) { return of(r.writes.lost_updates); },
           .column = {"lost updates", "丢失更新", "", always_shown, true},
           .csv = "lost_updates",
           .json = "/lost_updates"},
    figure{.name = "oversold",
           .words = "items oversold",
           .in = unit::count,
           .is = better::less,
           .read = [](saved r) { return of(r.writes.oversold); },
           .column = {"oversold", "超卖", "", always_shown, true},
           .csv = "oversold",
           .json = "/oversold"},
    figure{.name = "sold_out",
           .words = "attempts that found their row sold out",
           .in = unit::count,
           .read = [](saved r) { return of(r.writes.counts.sold_out); },
           .csv = "sold_out",
           .json = "/sold_out"},
    figure{.name = "rejected_writes",
           .words = "writes that the row or the server rejected",
           .in = unit::count,
           .is = better::less,
           .read = [](saved r) { return of(r.writes.counts.rejected); },
           .csv = "rejected_writes",
           .json = "/rejected_writes"},
    figure{.name = "deadlocks",
           .words = "deadlocks",
           .in = unit::count,
           .is = better::less,
           .read = deadlock_count,
           .csv = "deadlocks",
           .json = "/deadlocks"},
    figure{.name = "unserved_clients",
           .words = "clients that never got the lock",
           .in = unit::count,
           .is = better::less,
           .read = unserved_clients,
           .is_per_run = true},
    figure{.name = "server_cpu",
           .words = "CPU time of the servers per cycle",
           .in = unit::time,
           .is = better::less,
           .from = source::server,
           .read = [](saved r) { return of(r.server_cpu_ns_per_cycle); },
           .column = {"CPU/cycle", "CPU/周期", "", 5, true},
           .csv = "server_cpu_ns_per_cycle",
           .json = "/server_cpu_ns_per_cycle"},
    figure{.name = "busiest_node_cpu",
           .words = "CPU time of the busiest node per cycle",
           .in = unit::time,
           .is = better::less,
           .from = source::server,
           .read = [](saved r) { return of(r.server_cpu.busiest_node_ns_per_cycle); },
           .csv = "busiest_node_cpu_ns_per_cycle",
           .json = "/busiest_node_cpu_ns_per_cycle"},
};

static_assert(std::ranges::equal(registry, metric_names, {}, &figure::name));

std::string folded_name(std::string_view name) {
  std::string folded;
  for (const unsigned char c : name) {
    if (c != ' ' && c != '-' && c != '_') folded += static_cast<char>(std::tolower(c));
  }
  return folded;
}

bool is_also_named(const figure& f, const std::string& folded) {
  const std::string name = folded_name(f.name);
  if (f.from == source::response &&
      (folded == name + "latency" || folded == "latency" + name || folded == "acquire" + name)) {
    return true;
  }
  return folded == name || folded == folded_name(f.gate.name) ||
         folded == folded_name(f.column.head) || folded == folded_name(f.column.alias);
}

}  // namespace

std::span<const figure> figures() {
  return registry;
}

std::string metric_label(const figure& f) {
  if (f.name == "tps") return "TPS";
  std::string label(f.name);
  std::ranges::replace(label, '_', ' ');
  if (label.starts_with("handoff")) label.insert(std::string_view("hand").size(), "-");
  return label;
}

const figure* find_figure(std::string_view name) {
  const auto* at = std::ranges::find(registry, name, &figure::name);
  if (at != registry.end()) return at;
  const std::string folded = folded_name(name);
  if (folded.empty()) return nullptr;
  at = std::ranges::find_if(registry, [&](const figure& f) { return is_also_named(f, folded); });
  return at == registry.end() ? nullptr : at;
}

const figure& known_figure(metric_name name) {
  const figure* const found = find_figure(name.text);
  if (found == nullptr) throw std::logic_error(fmt::format("unknown metric {}", name.text));
  return *found;
}

std::string figure_names() {
  return joined(registry, &figure::name);
}

reading read_figure(const figure& f, const stored::run_record& run) {
  if (f.read != nullptr) return f.read(run);
  for (const stored::quantile& entry : f.series(run).quantiles) {
    if (entry.q != f.q) continue;
    if (!entry.supported) return {.too_few = entry.n};
    reading found = of(entry.value_ns);
    found.refused = found.value && entry.refused;
    return found;
  }
  return {};
}

call_counts calls_of(const stored::run_record& run) {
  const stored::errors_section& errors = run.verdict.errors;
  const std::uint64_t failed = std::max(errors.failed_operations, errors.total.value_or(0));
  return {failed, errors.operations + failed - errors.failed_operations};
}

reading recovery_of(const stored::fault& fault) {
  if (!fault.recovery_ns) return {fault.blocked_ns.value_or(0), true};
  const double ns = *fault.recovery_ns;
  return {.value = ns, .is_upper_bound = ns - fault.blocked_ns.value_or(ns) > check::prompt_ns};
}

std::string cell_text(const figure& f, const reading& r, bool bound, digit_form form) {
  if (!r.value) return "-";
  switch (f.in) {
    case unit::time:
      return time_text(time_value{std::llround(*r.value), r.censored, r.refused},
                       bound || r.is_upper_bound);
    case unit::rate: return fmt::format("{}{}", bound ? ">= " : "", rate_text(*r.value, form));
    case unit::share:
    case unit::number:
    case unit::count: return value_text(f, *r.value, 2, form);
  }
  return "?";
}

std::string value_text(const figure& f, double value, int decimals, digit_form form) {
  switch (f.in) {
    case unit::time: return duration_text(std::llround(value));
    case unit::rate: return fmt::format("{}/s", rate_text(value, form));
    case unit::share: return share_text(value);
    case unit::number: return fmt::format("{:.{}f}", value, decimals);
    case unit::count: {
      const std::string whole = fmt::format("{:.0f}", value);
      return form == digit_form::plain ? whole : with_separators(whole);
    }
  }
  return "?";
}

json value_json(const figure& f, const reading& r) {
  if (!r.value) return {};
  if (r.censored) return fmt::format("> {:.0f}", *r.value);
  if (f.in == unit::time || f.in == unit::count) return std::llround(*r.value);
  return *r.value;
}

}  // namespace lockmark::report
