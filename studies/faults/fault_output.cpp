// The fault matrix in every format.
#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/faults/fault_matrix.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t lock_indent = 2, figure_indent = 4;

// REQUIRES: no run was safe.
std::string not_safe_text(const fault_cell& cell) {
  return cell.untested == cell.runs ? "not tested" : "not fully tested";
}

std::string held_text(const fault_cell& c) {
  if (c.violated > 0)
    return fmt::format("violated in {} of {}", c.violated, counted(c.runs, "run"));
  if (c.stuck > 0) return fmt::format("STUCK in {} of {}", c.stuck, counted(c.runs, "run"));
  if (c.safe > 0) return fmt::format("safe in {} of {}", c.safe, counted(c.runs, "run"));
  return not_safe_text(c);
}

// Results before format 1.21 do not say how long a key was blocked.
bool never_recovers(const fault_cell& c) {
  const bool has_gap = std::ranges::any_of(c.recoveries_ns, [](const auto& r) { return !r; });
  return has_gap && (c.stuck + c.stuck_expected > 0 || c.unrecovered_ns == 0);
}

std::string next_grant_text(const fault_cell& c) {
  const std::string recovery = recovery_text(c);
  if (recovery.empty()) return "";
  if (never_recovers(c)) return "no grant after the fault";
  if (c.unrecovered_ns > 0)
    return fmt::format("no grant for {} after the fault", duration_text(c.unrecovered_ns));
  return fmt::format("next grant {}{} after the fault",
                     c.recoveries_ns.size() > 1 && !c.has_upper_bounds ? "at most " : "", recovery);
}

// Two at once, of that those without the paused or dead holder, and what a fence would have done.
std::string overlaps_text(const fault_cell& c) {
  std::string text = fmt::format(
      "{} overlapped with another client's hold ({} between clients that the fault did not target)",
      counted(c.violations - c.stale_tokens, "hold"), with_separators(c.among_others));
  if (c.stale_accesses > 0) {
    text += fmt::format(". The protected resource received {}, which {}",
                        counted(c.stale_accesses, "stale write"),
                        c.fenced ? "it can reject by checking the fencing token"
                                 : "it cannot reject because this lock has no fencing token");
  }
  return text;
}

std::string theory_of(const fault_cell& c) {
  return c.predicted.empty() ? "" : c.predicted + ": " + c.predicted_why;
}

std::string theory_text(const fault_cell& c) {
  std::string text = fmt::format("predicted recovery time: {} ({} of {}", c.predicted,
                                 c.agreeing, counted(c.recoveries_ns.size(), "run"));
  text += c.recoveries_ns.size() == 1 ? " matches" : " match";
  if (c.not_observed > 0) text += fmt::format(", {} ended too early to check", c.not_observed);
  return text + "). Reason: " + c.predicted_why;
}

// "2/3 violated, 1.5 s"
sheet_cell matrix_cell(const fault_cell& c) {
  const std::string failure = c.violated > 0 ? fmt::format("{}/{} violated", c.violated, c.runs)
                              : c.stuck > 0  ? fmt::format("{}/{} STUCK", c.stuck, c.runs)
                                             : "";
  std::string text = !failure.empty() ? failure : c.safe > 0 ? "safe" : not_safe_text(c);
  if (!c.recoveries_ns.empty()) text += ", " + recovery_text(c);
  if (c.stuck_expected > 0) text += " (expected)";
  if (c.incomplete > 0) text += fmt::format(", {} incomplete", c.incomplete);
  return {text, shade_of(c), failure};
}

// An external client is listed with the built-in locks for its server.
std::string backend_name(const fault_cell& c) {
  if (c.is_external) return c.topology.substr(0, c.topology.find('-'));
  return c.lock.substr(0, c.lock.find('/'));
}

sheet_table matrix_table(std::vector<fault_cell> cells, const std::string& backend) {
  std::erase_if(cells, [&](const fault_cell& c) { return backend_name(c) != backend; });
  const std::vector<std::string> scenarios = distinct(cells, &fault_cell::scenario);
  sheet_table table{"", {{"", "lock", false}, {"", "topology", false}}, 2};
  for (const std::string& scenario : scenarios) table.columns.push_back({"", scenario, false});
  for (const fault_cell& c : cells) {
    auto line = std::ranges::find_if(table.rows, [&c](const std::vector<sheet_cell>& each) {
      return each[0].text == c.name && each[1].text == c.topology;
    });
    if (line == table.rows.end()) {
      line = table.rows.emplace(line, table.columns.size(), sheet_cell{"-"});
      (*line)[0].text = c.name;
      (*line)[1].text = c.topology;
    }
    const auto column = std::ranges::find(scenarios, c.scenario) - scenarios.begin();
    (*line)[static_cast<std::size_t>(column) + table.key_columns] = matrix_cell(c);
  }
  return table;
}

void add_scenario_table(const std::vector<fault_cell>& cells, sheet_section& to) {
  sheet_table table{"",
                    {{"", "lock", false},
                     {"", "topology", false},
                     {"", "runs"},
                     {"", "runs with violations"},
                     {"", "violations"},
                     {"", "between untargeted clients"},
                     {"", "lost updates"},
                     {"", "stale accesses"},
                     {"", "fencing", false},
                     {"", "longest recovery"},
                     {"", "predicted recovery", false, true},
                     {"", "runs as predicted", false}},
                    2};
  std::vector<std::string> notes;
  for (const fault_cell& c : cells) {
    std::string agreeing = fmt::format("{} of {}", c.agreeing, c.recoveries_ns.size());
    if (c.not_observed > 0) agreeing += fmt::format(", {} not observed", c.not_observed);
    table.rows.push_back({{c.name},
                          {c.topology},
                          {with_separators(c.runs)},
                          {with_separators(c.violated), c.violated > 0 ? tone::bad : tone::plain},
                          {with_separators(c.violations)},
                          {with_separators(c.among_others)},
                          {with_separators(c.lost_updates)},
                          {with_separators(c.stale_accesses)},
                          {c.fenced ? "would reject stale accesses" : "no token"},
                          {recovery_text(c)},
                          {theory_of(c)},
                          {c.predicted.empty() ? "" : agreeing}});
    for (const std::string& reason : c.reasons) {
      notes.push_back(fmt::format("{} on {}: {}", c.name, c.topology, reason));
    }
  }
  to.add_table(std::move(table), {medium::pages});
  to.add_all(notes, text_role::note, {medium::pages});
}

std::vector<std::string> details_of(const fault_cell& c) {
  std::vector<std::string> all;
  if (c.violations > c.stale_tokens) all.push_back(overlaps_text(c));
  if (c.stale_tokens > 0) {
    all.push_back(counted(c.stale_tokens, "grant") + " with a fencing token that did not increase");
  }
  if (c.lost_updates > 0) all.push_back(counted(c.lost_updates, "lost update"));
  all.insert(all.end(), c.reasons.begin(), c.reasons.end());
  if (!c.predicted.empty()) all.push_back(theory_text(c));
  return all;
}

void add_scenario_paragraphs(const std::vector<fault_cell>& cells, sheet_section& to) {
  for (const fault_cell& c : cells) {
    to.add({.text = fmt::format("{} on {}: {}", c.name, c.topology, verdict_text(c)),
            .shade = shade_of(c),
            .indent = lock_indent},
           {medium::text});
    for (const std::string& detail : details_of(c))
      to.add({.text = detail, .indent = figure_indent}, {medium::text});
  }
}

// Bounds the size of a page with hundreds of cells.
void add_scenario_timelines(const std::vector<fault_cell>& cells, sheet_section& to) {
  constexpr std::size_t most_spans = 2000;
  std::size_t spans = 0;
  for (const fault_cell& c : cells) {
    for (const timeline_lane& lane : c.holders.lanes) spans += lane.spans.size();
    if (spans <= most_spans) to.add_timeline(c.holders);
  }
}

void fill_faults(const std::vector<fault_cell>& cells, const std::vector<std::string>& skipped,
                 sheet& to) {
  to.title = "Locks under faults";
  to.method = provenance_lines(combined(distinct(cells, &fault_cell::origin)));
  add_fault_summary(cells, to);
  sheet_section& matrices = to.add_section("", false, medium::pages);
  for (const std::string& backend : distinct(cells, backend_name)) {
    matrices.add_table(matrix_table(cells, backend));
  }
  matrices.add(
      {"Each cell has the result and the recovery: the longest time from a fault until its "
       "keys were granted again. Timelines omit holds that began before the measurement, "
       "except around a violation.",
       text_role::note},
      {medium::html});
  for (const std::string& scenario : distinct(cells, &fault_cell::scenario)) {
    const auto its = filtered(cells, [&](const fault_cell& c) { return c.scenario == scenario; });
    sheet_section& details = to.add_section(scenario, false, medium::text | medium::markdown);
    add_scenario_paragraphs(its, details);
    add_scenario_table(its, details);
    sheet_section& page = to.add_section("Details of " + scenario, cells.size() > 1, medium::html);
    add_scenario_table(its, page);
    if (page.is_folded) add_scenario_timelines(its, page);
  }
  if (skipped.empty()) return;
  to.add_section("Skipped scenarios", false, medium::full).add_all(skipped, text_role::item);
  to.add_section().add({"Some scenarios did not run. The report says which, and why."},
                       {medium::summary});
}

record cell_fields(const fault_cell& c) {
  json recoveries = json::array();
  for (const auto& r : c.recoveries_ns) recoveries.push_back(r ? json(*r) : json());
  record fields{{"scenario", c.scenario},
                {"lock", c.lock},
                {"topology", c.topology},
                {"runs", c.runs},
                {"violated", c.violated},
                {"incomplete", c.incomplete},
                {"violations", c.violations},
                {"among_others", c.among_others},
                {"stale_accesses", c.stale_accesses},
                {"fenced", c.fenced},
                {"recoveries_ns", std::move(recoveries)},
                {"theory", text_or_null(theory_of(c))},
                {"agreeing", c.agreeing},
                {"not_observed", c.not_observed},
                {"stale_tokens", c.stale_tokens},
                {"stuck", c.stuck},
                {"stuck_expected", c.stuck_expected},
                {"reasons", c.reasons},
                {"safe", c.safe},
                {"name", c.name},
                {"client_file", text_or_null(c.client_file)}};
  append_fields(provenance_fields(c.origin), fields);
  fields.emplace_back("lost_updates", c.lost_updates);
  fields.emplace_back("grade", name_of(verdicts::conclude(c.obligations).is()));
  fields.emplace_back("has_upper_bounds", c.has_upper_bounds);
  return fields;
}

test_case case_of_cell(const fault_cell& cell) {
  test_case c;
  c.scenario = cell.scenario;
  c.name = fmt::format("{} on {}", cell.name, cell.topology);
  set_result(c, verdicts::conclude(cell.obligations), verdict_text(cell));
  c.report = verdict_text(cell) + "\n" + joined(details_of(cell), {}, "\n");
  add_provenance(cell.origin, c);
  return c;
}

}  // namespace

tone shade_of(const fault_cell& c) {
  return tone_of(verdicts::conclude(c.obligations));
}

std::string recovery_text(const fault_cell& c) {
  if (c.recoveries_ns.empty()) return "";
  if (never_recovers(c)) return "never";
  if (c.unrecovered_ns > 0) return ">= " + duration_text(c.unrecovered_ns);
  std::int64_t longest_ns = 0;
  for (const auto& r : c.recoveries_ns) longest_ns = std::max(longest_ns, r.value_or(0));
  return (c.has_upper_bounds ? "<= " : "") + duration_text(longest_ns);
}

std::string verdict_text(const fault_cell& cell) {
  std::string text = held_text(cell);
  const std::string next = next_grant_text(cell);
  if (!next.empty()) text += "; " + next;
  if (cell.incomplete > 0) text += fmt::format("; {} incomplete", counted(cell.incomplete, "run"));
  return text;
}

output faults_output(const std::vector<recorded_run>& runs,
                     const std::vector<std::string>& skipped) {
  const auto cells = std::make_shared<const std::vector<fault_cell>>(fault_cells(runs));
  const auto records = [cells] { return transformed(*cells, cell_fields); };
  output result{
      .fill = [cells, skipped](sheet& to) { fill_faults(*cells, skipped, to); },
      .json =
          [records](const verdicts::verdict& v) { return json_document(objects_of(records()), v); },
      .csv =
          [records](const verdicts::verdict& v) {
            return csv_document(cell_fields({}), records(), v);
          }};
  for (const fault_cell& c : *cells) {
    result.cases.push_back(case_of_cell(c));
    result.obligations.add(c.obligations,
                           fmt::format("{} {} on {}", c.name, c.scenario, c.topology));
  }
  for (const std::string& line : skipped) {
    test_case& c = result.cases.emplace_back();
    c.scenario = "skipped scenarios";
    c.name = line;
    set_not_applicable(c, "", line);
  }
  return result;
}

}  // namespace lockmark::report
