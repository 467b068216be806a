#include "studies/faults/fault_matrix.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/hold_timeline.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {

namespace {

std::string predicted_time(const stored::fault::prediction& p) {
  if (!p.least_ns) return "";
  if (!p.most_ns) return "never";
  if (p.least_ns == p.most_ns) return duration_text(*p.least_ns);
  return fmt::format("{} to {}", duration_text(*p.least_ns), duration_text(*p.most_ns));
}

void add_reason(fault_cell& cell, const std::string& reason) {
  if (std::ranges::find(cell.reasons, reason) == cell.reasons.end()) cell.reasons.push_back(reason);
}

void add_progress(fault_cell& cell, const stored::progress_section& progress) {
  if (!progress.unserved.empty()) add_reason(cell, progress.unserved.front().text);
  if (progress.keys.empty()) return;
  if (progress.state == "stuck") ++cell.stuck;
  if (progress.state == "expected") ++cell.stuck_expected;
  add_reason(cell, progress.keys.front().text);
}

void add_holders(fault_cell& cell, const recorded_run& run) {
  constexpr std::size_t most_holders = 5;
  if (has_span(cell.holders, span_kind::overlap)) return;
  sheet_timeline holders = hold_timeline(run, most_holders);
  if (!has_span(holders, span_kind::overlap) && !has_span(holders, span_kind::fault)) return;
  holders.title = fmt::format("{} on {}, {}", cell.name, cell.topology, cell.scenario);
  cell.holders = std::move(holders);
}

void add_run(fault_cell& cell, const recorded_run& run) {
  ++cell.runs;
  const stored::verdict_section& verdict = run.verdict;
  const bool complete = run.run.complete && !verdict.incomplete;
  if (!complete) ++cell.incomplete;
  if (const std::string& why = run.run.why; !run.run.complete) {
    if (!why.empty())
      add_reason(cell, (verdict.probe.text == why ? "" : "could not finish: ") + why);
  } else if (verdict.valid == false && !verdict.reasons.empty()) {
    cell.has_invalid_timings = true;
    add_reason(cell, fmt::format("INVALID{}: {}", complete ? " timings" : "", verdict.reasons[0]));
  }
  add_progress(cell, verdict.progress);
  add_holders(cell, run);
  if (verdict.checked.message) add_reason(cell, text_of(*verdict.checked.message));
  const verdicts::ledger found = verdicts::under_faults(verdicts::ledger_of_run(run));
  cell.obligations.add(found);
  if (lock_state_of(found) == verdicts::lock_state::not_tested) ++cell.untested;
  if (lock_state_of(found) == verdicts::lock_state::held) ++cell.safe;
  cell.lost_updates += run.safety.lost_updates + run.safety.guard.lost_updates;
  if (run.violations() > 0) ++cell.violated;
  cell.violations += run.violations();
  cell.stale_tokens += std::min(token_findings(run), run.violations());
  if (const auto& guard = run.safety.guard; guard.stale_accesses) {
    cell.stale_accesses += *guard.stale_accesses;
    cell.fenced = guard.fenced;
  }
  if (run.faults.empty()) return;
  for (const stored::fault& fault : run.faults) {
    cell.among_others += fault.violations_among_others;
    const bool hit_target = fault.violations > fault.violations_among_others;
    if (hit_target && fault.kind == "pause_holder") cell.overlapped_paused_holder = true;
  }
  const stored::fault& last = run.faults.back();
  // Without the blocked times, the metric is about the first fault instead of the slowest.
  const bool has_slowest = last.blocked_ns && !run.standby;
  const reading took = has_slowest ? read_figure(known_figure("recovery"), run) : recovery_of(last);
  cell.recoveries_ns.push_back(
      took.censored ? std::nullopt
                    : std::optional<std::int64_t>(std::llround(took.value.value_or(0))));
  cell.has_upper_bounds |= took.is_upper_bound;
  if (took.censored)
    cell.unrecovered_ns =
        std::max<std::int64_t>(cell.unrecovered_ns, std::llround(took.value.value_or(0)));
  cell.predicted = predicted_time(last.predicted);
  cell.predicted_why = last.predicted.why;
  if (last.agrees == true) ++cell.agreeing;
  if (!cell.predicted.empty() && !last.agrees) ++cell.not_observed;
}

}  // namespace

std::vector<fault_cell> fault_cells(const std::vector<recorded_run>& runs) {
  std::vector<row> locks;
  locks.reserve(runs.size());
  for (const recorded_run& run : runs) locks.push_back(lock_in(run));
  locks = named(std::move(locks));
  std::vector<fault_cell> cells;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const row& lock = locks[i];
    fault_cell fresh;
    fresh.scenario = runs[i].run.scenario;
    fresh.lock = lock.lock + lock.implementation.options_text();
    fresh.name = name_with_options(lock);
    fresh.client_file = lock.client_file;
    fresh.is_external = lock.is_external();
    if (!runs[i].run.reimplements.empty()) fresh.reimplemented = lock.lock;
    fresh.topology = runs[i].run.topology;
    auto cell = std::ranges::find_if(cells, [&fresh](const fault_cell& c) {
      return c.scenario == fresh.scenario && c.name == fresh.name && c.topology == fresh.topology;
    });
    if (cell == cells.end()) {
      fresh.origin = provenance_of_run(runs[i]);
      cell = cells.insert(cells.end(), std::move(fresh));
    }
    add_run(*cell, runs[i]);
  }
  return cells;
}

}  // namespace lockmark::report
