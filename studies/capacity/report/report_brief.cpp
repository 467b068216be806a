#include "studies/capacity/report/report_brief.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/capacity/report/report_growth.hpp"
#include "studies/capacity/report/report_summary.hpp"

namespace lockmark::capacity {
namespace {

std::string brief_plan_value(const saved_plan_line& line) {
  std::string value = plan_value(line);
  const auto& data = line.data;
  if (!data.measured) return value + " (calculated)";
  if (data.lease_s && data.pause_s) {
    return fmt::format("{} (covers a pause of {})", value, as_time(data.pause_s));
  }
  return value;
}

// The settings that a user has to choose, as a table or, to save lines, as a sentence.
report::sheet_section brief_plan(const saved_study& study, bool is_table) {
  std::string title = "Plan";
  std::vector<std::vector<report::sheet_cell>> rows;
  for (const saved_plan_line& line : study.plan) {
    const std::string name = plan_name(line);
    if (name == "wanted rate") {
      title += " for " + brief_plan_value(line);
    } else if (name != "server commands per second" && name != "headroom" &&
               line.data.result.empty() &&
               (name != cost_line_name || line.data.server_cpu_ns_per_cycle)) {
      rows.push_back({{name}, {brief_plan_value(line)}});
    }
  }
  report::sheet_section section;
  if (rows.empty()) return section;
  if (is_table) {
    for (auto& row : rows) row.front().text.insert(0, "  ");
    section.add_table({"", {{"", title, false}, {"", "", false, true}}, 1, std::move(rows)});
  } else {
    const auto item = [](const auto& row) { return row.front().text + " = " + row.back().text; };
    section.add({title + ": " + joined(rows, item, "; ")});
  }
  return section;
}

// One column for each number of clients, and the slowest workloads first.
report::sheet_section brief_sweep(const saved_study& study) {
  constexpr std::size_t most_rows = 4;
  const std::vector<saved_cell>& sweep = study.sweep;
  if (sweep.empty()) return {};
  const auto workload = [](const saved_cell& cell) { return cell.keys + ", hold " + cell.hold; };
  std::vector<saved_cell> cells = sweep;
  const auto counts = distinct(cells, &saved_cell::clients);
  std::ranges::stable_sort(
      cells, {}, [](const saved_cell& cell) { return cell.granted_per_s.value.value_or(0); });
  std::map<std::pair<std::string, std::uint64_t>, std::string> texts;
  for (const saved_cell& cell : cells) {
    const saved_figure& tps = cell.granted_per_s;
    texts.try_emplace({workload(cell), cell.clients},
                      is_from_invalid_run(study, tps) ? "INVALID" : as_rate(tps.value));
  }
  report::sheet_table table{"", {{"", "TPS with keys", false}}};
  for (const std::uint64_t n : counts) table.columns.push_back({"", counted(n, "client")});
  for (const std::string& name : distinct(cells, workload)) {
    table.rows.emplace_back().push_back({name});
    for (const std::uint64_t n : counts) table.rows.back().push_back({texts[{name, n}]});
  }
  if (table.rows.size() > most_rows) {
    table.title = fmt::format("The slowest {} of {} workloads (--verbose has all)", most_rows,
                              table.rows.size());
    table.rows.resize(most_rows);
  }
  report::sheet_section section;
  section.add_table(std::move(table));
  return section;
}

void add_brief_answer(const saved_study& study, report::sheet& to) {
  std::vector<std::string> lines = summary_of(study, true);
  std::string first = lines.front();
  lines.erase(lines.begin());
  std::erase(lines, workload_of(study));
  if (!study.has_question()) {
    if (to.verdict.exit_status() != 0) first.insert(0, to.verdict.word() + ": ");
    to.conclusion.add({first, report::text_role::headline, report::tone_of(to.verdict)});
    to.conclusion.add_all(lines, report::text_role::paragraph);
    add_next_step(study.unconfirmed, to);
    return;
  }
  to.sections.back().add_all(lines, report::text_role::paragraph);
  add_answer(study, first, to);
  add_next_step(study.answer, to);
  const int status_of_answer = study.answer.verdict == "NO"    ? 1
                               : study.answer.verdict == "YES" ? 0
                                                               : 3;
  if (const int status = to.verdict.exit_status(); status != 0 && status != status_of_answer) {
    to.conclusion.add(
        {to.verdict.headline(), report::text_role::headline, report::tone_of(to.verdict)});
  }
}

}  // namespace

void add_next_step(const saved_answer& answer, report::sheet& to, const std::string& lead) {
  if (!answer.fix.empty()) to.conclusion.add({lead + ": " + answer.fix});
}

void add_brief_notes(const study_list& studies, report::sheet& to) {
  constexpr std::size_t most_notes = 3;
  constexpr std::size_t without_wrapping = 100'000;
  std::string said = report::sheet_terminal(to, without_wrapping);
  // A comparison's table has each answer, which stands for its reason.
  for (const saved_study& study : studies) said += study.answer.reason;
  std::vector<std::string> notes;
  const auto add = [&](const std::string& fact, const std::string& sentence) {
    if (fact.empty() || said.find(fact) == std::string::npos) notes.push_back(sentence);
  };
  for (const verdicts::obligation& o : to.verdict.findings())
    add(text_of(o.why), verdicts::sentence_of(o));
  for (const saved_study& study : studies) {
    const std::string whose = studies.size() > 1 ? label_of(study) + ": " : "";
    for (const std::string& note : study.notes) {
      if (note != "Ended early: " + study.ended_early.why + ".") add(note, whose + note);
    }
  }
  if (notes.size() > most_notes) {
    const std::size_t rest = notes.size() - most_notes;
    notes.resize(most_notes);
    notes.push_back(counted(rest, "more note") + ": see --verbose");
  }
  to.sections.back().add_all(notes, report::text_role::item);
  to.lists_findings = false;
}

void fill_brief_study(const saved_study& study, report::sheet& to) {
  // The command describes a trace before it starts.
  const std::ptrdiff_t most_lines = study.trace.rate_per_s ? 15 : 19;
  report::sheet_section growth;
  if (!study.growth.empty()) growth.add_table(growth_table(study, false));
  to.sections = {brief_plan(study, true), growth, brief_sweep(study), {}};
  if (!workload_of(study).empty()) to.sections.back().add({workload_of(study)});
  add_brief_answer(study, to);
  add_brief_notes({study}, to);
  if (std::ranges::count(report::sheet_terminal(to, to.width), '\n') > most_lines) {
    to.sections.front() = brief_plan(study, false);
  }
}

}  // namespace lockmark::capacity
