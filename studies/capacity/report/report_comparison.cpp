// The page that compares several studies of one workload.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/report/provenance.hpp"
#include "harness/report/verdict_view.hpp"
#include "studies/capacity/report/report_brief.hpp"
#include "studies/capacity/report/report_chart.hpp"
#include "studies/capacity/report/report_ledger.hpp"
#include "studies/capacity/report/report_pages.hpp"
#include "studies/capacity/report/report_summary.hpp"

namespace lockmark::capacity {
namespace {

using study_list = std::vector<json>;

// Two targets of one kind have the same topology, but not the same address.
std::string row_label(const study_list& studies, const json& study) {
  std::string label = label_of(study);
  if (std::ranges::count(studies, label, label_of) == 1) return label;
  return text_at(study, "name") + " on " + text_at(study, "target");
}

const json& plan_data(const json& study, const char* line_name, const char* field) {
  static const json none;
  for (const json& line : look(study, {"plan"})) {
    if (text_at(line, "name") == line_name) return look(line, {"data", field});
  }
  return none;
}

// "YES for a. NO for b and c."
std::string verdicts_text(const study_list& studies, std::size_t most_named) {
  std::vector<std::string> parts;
  for (const char* verdict : {"YES", "NO", "UNKNOWN"}) {
    std::vector<std::string> labels;
    for (const json& study : studies) {
      if (verdict_of(study) == verdict) labels.push_back(row_label(studies, study));
    }
    if (labels.size() > most_named) labels = {counted(labels.size(), "lock")};
    if (!labels.empty()) parts.push_back(fmt::format("{} for {}.", verdict, joined(labels)));
  }
  return joined(parts, {}, " ");
}

std::string answer_part(const json& study, const char* part) {
  return text_at(look(study, {"answer"}), part);
}

// Empty unless all studies agree.
std::string common_part(const study_list& studies, const char* part) {
  const auto texts = distinct(studies, [part](const json& s) { return answer_part(s, part); });
  return texts.size() == 1 ? texts.front() : "";
}

void add_common_answer(const study_list& studies, report::sheet& to) {
  const json& first = studies.front();
  const std::string reason = common_part(studies, "reason");
  const bool has_question = !verdict_of(first).empty();
  if (has_question) {
    add_answer(
        first,
        fmt::format("{} Wanted: {}.{}", verdicts_text(studies, to.is_brief ? 3 : studies.size()),
                    question_of(first), reason.empty() ? "" : " " + reason),
        to);
  } else {
    to.conclusion.add(
        {fmt::format("The highest rates with {}.", list_at(first, "objectives", " and ")),
         report::text_role::headline});
  }
}

void add_answers(const study_list& studies, report::sheet& to) {
  const std::string reason = common_part(studies, "reason");
  const bool has_question = !verdict_of(studies.front()).empty();
  add_common_answer(studies, to);
  to.conclusion.add({workload_of(studies.front())});
  for (const json& study : studies) {
    std::vector<std::string> parts;
    if (has_question) {
      parts = {reason.empty() ? answer_part(study, "reason") : "", answer_part(study, "fix")};
    } else if (!look(study, {"highest_rate_per_s"}).is_object()) {
      parts = summary_of(study);
      std::erase(parts, workload_of(study));
    }
    for (const json& note : look(study, {"notes"})) parts.push_back(report::shown(note));
    std::erase(parts, "");
    if (parts.empty()) continue;
    const std::string label = row_label(studies, study);
    to.conclusion.add({.text = label + ": " + joined(parts, {}, " "),
                       .role = report::text_role::item,
                       .emphasis = label});
  }
}

std::string cause_text(const json& study) {
  std::string cause = text_at(study, "limited_by");
  std::ranges::replace(cause, '_', ' ');
  return cause == "unknown" ? "-" : cause;
}

report::sheet_table comparison_table(const study_list& studies) {
  const bool has_question = !verdict_of(studies.front()).empty();
  report::sheet_table table{
      .title = "",
      .columns = {{"", "lock", false}, {"", "sustains"}, {"", "limit"}, {"", "limited by", false}},
      .range_note = "The ranges are 95 % intervals.",
      .keeps_ranges = true};
  if (has_question) {
    table.columns.insert(table.columns.begin() + 1, {"", "answer", false});
    table.columns.push_back({"", "shards"});
    table.columns.push_back({"", "per server"});
    table.columns.push_back({"", "servers"});
  }
  for (const json& study : studies) {
    const json& limit = look(study, {"limit_per_s"});
    std::vector<report::sheet_cell>& cells = table.rows.emplace_back();
    cells = {{row_label(studies, study)},
             {as_rate_with_unit(look(study, {"highest_rate_per_s", "value"}))},
             {.text = as_rate_with_unit(look(limit, {"value"})),
              .range = limit.is_object() ? " (" + low_to_high(limit, as_rate) + ")" : ""},
             {cause_text(study)}};
    if (!has_question) continue;
    const char* const servers = "servers like this one";
    const report::tone shade = report::tone_of(verdicts::conclude(ledger_of(study, studies)));
    cells.insert(cells.begin() + 1, {verdict_of(study), shade, verdict_of(study)});
    cells.push_back({report::shown(plan_data(study, "shards of the lock", "shards"), "-")});
    const json& each = plan_data(study, servers, "confirmed_server_per_s");
    const bool is_bound = each.is_number() && plan_data(study, servers, "servers").is_null();
    cells.push_back({(is_bound ? ">= " : "") + as_rate_with_unit(each)});
    cells.push_back({report::shown(plan_data(study, servers, "servers"), "-")});
  }
  return table;
}

void remove_column(const char* name, report::sheet_table& from) {
  const auto column = std::ranges::find(from.columns, name, &report::sheet_column::name);
  if (column == from.columns.end()) return;
  for (auto& row : from.rows) row.erase(row.begin() + (column - from.columns.begin()));
  from.columns.erase(column);
}

double sustained_per_s(const json& study) {
  return look(study, {"lock_failure"}).is_object()
             ? 0
             : real_of(look(study, {"highest_rate_per_s", "value"}));
}

study_list worst_first(const study_list& studies) {
  study_list sorted = studies;
  std::ranges::stable_sort(sorted, {}, [&studies](const json& study) {
    return std::tuple(!look(study, {"lock_failure"}).is_object(),
                      verdicts::conclude(ledger_of(study, studies)).is(),
                      verdict_of(study) == "YES", sustained_per_s(study));
  });
  return sorted;
}

void fill_brief_comparison(const study_list& studies, report::sheet& to) {
  constexpr std::size_t most_rows = 8;
  const study_list sorted = worst_first(studies);
  const json& worst = sorted.front();
  const bool has_question = !verdict_of(worst).empty();
  report::sheet_table table = comparison_table(sorted);
  if (has_question) {
    remove_column("limit", table);
    remove_column("per server", table);
  }
  if (sorted.size() > most_rows) {
    table.title =
        fmt::format("The worst {} of {} locks (--verbose has all)", most_rows, sorted.size());
    table.rows.resize(most_rows);
  }
  to.add_section().add_table(std::move(table));
  to.add_section().add({workload_of(worst)});
  if (has_question) {
    add_common_answer(studies, to);
    if (common_part(studies, "reason").empty()) {
      to.conclusion.add({row_label(studies, worst) + ": " + answer_part(worst, "reason")});
    }
    add_next_step(look(worst, {"answer"}), to, "Next, for " + row_label(studies, worst));
  } else {
    const json& best = *std::ranges::max_element(studies, {}, sustained_per_s);
    const std::string word = to.verdict.exit_status() == 0 ? "" : to.verdict.word() + ". ";
    const std::string lead = sustained_per_s(best) > 0 ? "Highest rate: " : "";
    to.conclusion.add({word + lead + summary_of(best).front(), report::text_role::headline,
                       report::tone_of(to.verdict)});
  }
  add_brief_notes(sorted, to);
}

// `part` is the field of a study that has the search, or null for the study's first search.
void add_curves(const study_list& studies, const char* part, const char* of, report::sheet& to) {
  const std::string percentile = objective_series(studies.front(), json()).name;
  report::sheet_chart chart =
      latency_chart(fmt::format("{} latency by request rate{}", percentile, of), studies.front());
  bool has_points = false;
  for (const json& study : studies) {
    chart.series.push_back(objective_series(study, part == nullptr ? study : look(study, {part})));
    chart.series.back().name = row_label(studies, study);
    has_points = has_points || !chart.series.back().points.empty();
  }
  if (has_points) to.add_section().add_chart(std::move(chart));
}

}  // namespace

void fill_comparison(const study_list& studies, report::sheet& to) {
  if (to.is_brief) return fill_brief_comparison(studies, to);
  to.title = "Capacity for " + text_at(studies.front(), "scenario");
  to.starts_with_conclusion = true;
  add_answers(studies, to);
  to.add_section().add_table(comparison_table(studies));
  add_curves(studies, nullptr, "", to);
  std::vector<report::provenance> origins;
  for (const json& study : studies) {
    to.method.push_back(text_at(study, "name") + ": " + setup_of(study));
    origins.push_back(report::provenance_of_fields(study));
  }
  to.add_method(report::provenance_lines(report::combined(origins)));
  if (to.made_for != report::medium::terminal) {
    add_curves(studies, "server_search", ", with keys that do not contend", to);
  }
  for (const json& study : studies) add_details(study, row_label(studies, study) + ": ", to);
}

}  // namespace lockmark::capacity
