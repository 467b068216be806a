#include "studies/faults/fault_matrix.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "harness/report/rows/row.hpp"
#include "harness/report/run/hold_timeline.hpp"
#include "harness/report/text/formats.hpp"
#include "harness/report/text/text.hpp"
#include "harness/verdict/run_ledger.hpp"

namespace lockmark::report {

namespace {

using json = nlohmann::ordered_json;

std::string theory_of(const json& predicted) {
  if (predicted.is_null()) return "";
  const std::int64_t least_ns = whole_number(predicted.at("least_ns"));
  const std::string why = predicted.at("why");
  if (predicted.at("most_ns").is_null()) return fmt::format("never: {}", why);
  const std::int64_t most_ns = whole_number(predicted.at("most_ns"));
  if (least_ns == most_ns) return fmt::format("{}: {}", duration_text(least_ns), why);
  return fmt::format("{} to {}: {}", duration_text(least_ns), duration_text(most_ns), why);
}

void add_reason(fault_cell& cell, const std::string& reason) {
  if (std::ranges::find(cell.reasons, reason) == cell.reasons.end()) cell.reasons.push_back(reason);
}

void add_progress(fault_cell& cell, const json& verdict) {
  const json progress = verdict.value("progress", json());
  if (const json& all = look(progress, {"unserved"}); !all.empty()) {
    add_reason(cell, all.at(0).at("text"));
  }
  if (progress.is_null() || progress.at("keys").empty()) return;
  const std::string state = progress.at("state");
  if (state == "stuck") ++cell.stuck;
  if (state == "expected") ++cell.stuck_expected;
  add_reason(cell, progress.at("keys").at(0).at("text"));
}

void add_holders(fault_cell& cell, const json& content) {
  constexpr std::size_t most_holders = 5;
  if (has_span(cell.holders, span_kind::overlap)) return;
  sheet_timeline holders = hold_timeline(content, most_holders);
  if (!has_span(holders, span_kind::overlap) && !has_span(holders, span_kind::fault)) return;
  holders.title = fmt::format("{} on {}, {}", cell.name, cell.topology, cell.scenario);
  cell.holders = std::move(holders);
}

void add_run(fault_cell& cell, const json& content) {
  ++cell.runs;
  const json& verdict = content.at("verdict");
  const bool finished = content.at("run").at("complete").get<bool>();
  const bool complete = finished && !verdict.value("incomplete", false);
  if (!complete) ++cell.incomplete;
  if (!finished) {
    const json why = content.at("run").value("why", json());
    if (why.is_string()) {
      const bool is_of_probe = look(verdict, {"probe", "text"}) == why;
      add_reason(cell, (is_of_probe ? "" : "could not finish: ") + why.get<std::string>());
    }
  } else if (verdict.value("valid", json()) == false && !verdict.at("reasons").empty()) {
    cell.has_invalid_timings = true;
    add_reason(cell, fmt::format("INVALID{}: {}", complete ? " timings" : "",
                                 verdict.at("reasons").at(0).get<std::string>()));
  }
  add_progress(cell, verdict);
  add_holders(cell, content);
  if (const json checked = verdict.value("checked", json());
      !checked.is_null() && checked.at("all") == false) {
    const json& note = checked.at("message");
    add_reason(cell, text_of(message{note.at("id").get<std::string>(), note.at("values")}));
  }
  const verdicts::ledger found = verdicts::under_faults(verdicts::ledger_of_run(content));
  cell.obligations.add(found);
  if (lock_state_of(found) == verdicts::lock_state::not_tested) ++cell.untested;
  if (lock_state_of(found) == verdicts::lock_state::held) ++cell.safe;
  cell.lost_updates += count_of(look(content, {"safety", "lost_updates"})) +
                       count_of(look(content, {"safety", "guard", "lost_updates"}));
  const json& violations = verdict.at("violations");
  if (!violations.is_null() && violations > 0) {
    ++cell.violated;
    cell.violations += whole_count(violations);
    cell.stale_tokens += std::min(token_findings(content), whole_count(violations));
  }
  if (content.at("safety").contains("guard") && !content.at("safety").at("guard").is_null()) {
    const json& guard = content.at("safety").at("guard");
    cell.stale_accesses += whole_count(guard.at("stale_accesses"));
    cell.fenced = guard.at("fenced");
  }
  if (!content.contains("faults") || content.at("faults").empty()) return;
  for (const json& fault : content.at("faults")) {
    const std::uint64_t among_others = whole_count(fault.at("violations_among_others"));
    cell.among_others += among_others;
    const bool hit_target = count_of(look(fault, {"violations"})) > among_others;
    if (hit_target && look(fault, {"kind"}) == "pause_holder") cell.overlapped_paused_holder = true;
  }
  const json& last = content.at("faults").back();
  // Before format 1.21, the metric is about the first fault instead of the slowest.
  const bool has_slowest = last.contains("blocked_ns") && look(content, {"standby"}).is_null();
  const reading took =
      has_slowest ? read_figure(known_figure("recovery"), content) : recovery_of(last);
  cell.recoveries_ns.push_back(
      took.censored ? std::nullopt
                    : std::optional<std::int64_t>(std::llround(took.value.value_or(0))));
  cell.has_upper_bounds |= took.is_upper_bound;
  if (took.censored)
    cell.unrecovered_ns =
        std::max<std::int64_t>(cell.unrecovered_ns, std::llround(took.value.value_or(0)));
  cell.theory = theory_of(last.at("predicted"));
  if (last.at("agrees") == true) ++cell.agreeing;
  if (!cell.theory.empty() && last.at("agrees").is_null()) ++cell.not_observed;
}

}  // namespace

std::vector<fault_cell> fault_cells(const std::vector<recorded_run>& runs) {
  std::vector<row> locks;
  locks.reserve(runs.size());
  for (const recorded_run& run : runs) locks.push_back(from_content(run, lock_in));
  locks = named(std::move(locks));
  std::vector<fault_cell> cells;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    from_content(runs[i], [&](const json& content) {
      const row& lock = locks[i];
      fault_cell fresh;
      fresh.scenario = content.at("run").at("scenario");
      fresh.lock = lock.lock + lock.implementation.substr(implementation_summary(lock).size());
      fresh.name = name_with_options(lock);
      fresh.client_file = lock.client_file;
      fresh.is_external = lock.is_external();
      fresh.topology = content.at("run").at("topology");
      auto cell = std::ranges::find_if(cells, [&fresh](const fault_cell& c) {
        return c.scenario == fresh.scenario && c.name == fresh.name && c.topology == fresh.topology;
      });
      if (cell == cells.end()) {
        fresh.origin = provenance_of_run(content);
        cell = cells.insert(cells.end(), std::move(fresh));
      }
      add_run(*cell, content);
    });
  }
  return cells;
}

}  // namespace lockmark::report
