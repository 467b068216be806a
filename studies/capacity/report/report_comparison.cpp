// The page that compares several studies of one workload.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/provenance.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/capacity/report/report_chart.hpp"
#include "studies/capacity/report/report_ledger.hpp"
#include "studies/capacity/report/report_pages.hpp"
#include "studies/capacity/report/report_summary.hpp"

namespace lockmark::capacity {
namespace {

using report::medium;

// Two targets of one kind have the same topology, but not the same address.
std::string row_label(const study_list& studies, const saved_study& study) {
  std::string label = label_of(study);
  if (std::ranges::count(studies, label, label_of) == 1) return label;
  return study.name + " on " + study.target;
}

// "YES for a. NO for b and c."
std::string verdicts_text(const study_list& studies, std::size_t most_named) {
  std::vector<std::string> parts;
  for (const char* verdict : {"YES", "NO", "UNKNOWN"}) {
    std::vector<std::string> labels;
    for (const saved_study& study : studies) {
      if (study.answer.verdict == verdict) labels.push_back(row_label(studies, study));
    }
    if (labels.size() > most_named) labels = {counted(labels.size(), "lock")};
    if (!labels.empty()) parts.push_back(fmt::format("{} for {}.", verdict, joined(labels)));
  }
  return joined(parts, {}, " ");
}

// Empty unless all studies agree.
std::string common_reason(const study_list& studies) {
  const auto texts = distinct(studies, [](const saved_study& s) { return s.answer.reason; });
  return texts.size() == 1 ? texts.front() : "";
}

void add_common_answer(const study_list& studies, report::sheet& to) {
  constexpr std::size_t most_named_in_summary = 3;
  const saved_study& first = studies.front();
  if (!first.has_question()) {
    return to.conclusion.add(
        {fmt::format("The highest rates with {}.", joined(first.objectives, {}, " and ")),
         report::text_role::headline},
        {medium::full});
  }
  const std::string wanted = " Wanted: " + question_of(first) + ".";
  add_answer({.text = verdicts_text(studies, studies.size()) + wanted,
              .brief = verdicts_text(studies, most_named_in_summary) + wanted},
             {common_reason(studies)}, to);
}

void add_answers(const study_list& studies, report::sheet& to) {
  const std::string reason = common_reason(studies);
  const bool has_question = studies.front().has_question();
  std::vector<std::string> shown{reason};
  to.conclusion.add({workload_of(studies.front())}, {medium::full});
  for (const saved_study& study : studies) {
    std::vector<std::string> parts;
    if (has_question) {
      parts = {reason.empty() ? study.answer.reason : "", study.answer.fix};
    } else if (!study.confirmed_per_s()) {
      parts = summary_of(study);
      std::erase(parts, workload_of(study));
    }
    for (const std::string& note : study.notes) parts.push_back(note);
    std::erase(parts, "");
    if (parts.empty()) continue;
    shown.insert(shown.end(), parts.begin(), parts.end());
    const std::string label = row_label(studies, study);
    to.conclusion.add({.text = label + ": " + joined(parts, {}, " "),
                       .role = report::text_role::item,
                       .emphasis = label},
                      {medium::full});
  }
  cover_quoted(shown, medium::full, studies, to);
}

std::string cause_text(const saved_study& study) {
  std::string cause = study.limited_by;
  std::ranges::replace(cause, '_', ' ');
  return cause == "unknown" ? "-" : cause;
}

report::sheet_table comparison_table(const study_list& studies) {
  const bool has_question = studies.front().has_question();
  // The summary needs their room for the answer.
  const medium of_details = has_question ? medium::full : medium::all;
  report::sheet_table table{.title = "",
                            .columns = {{"", "lock", false},
                                        {"", "sustains"},
                                        {.group = "", .name = "limit", .in = of_details},
                                        {"", "limited by", false}},
                            .range_note = "The ranges are 95 % intervals.",
                            .keeps_ranges = true};
  if (has_question) {
    table.columns.insert(table.columns.begin() + 1, {"", "answer", false});
    table.columns.push_back({"", "shards"});
    table.columns.push_back({.group = "", .name = "per server", .in = of_details});
    table.columns.push_back({"", "servers"});
  }
  for (const saved_study& study : studies) {
    const saved_figure& limit = study.limit_per_s;
    std::vector<report::sheet_cell>& cells = table.rows.emplace_back();
    cells = {{row_label(studies, study)},
             {as_rate_with_unit(study.confirmed_per_s())},
             {.text = as_rate_with_unit(limit.value),
              .range = limit.value ? " (" + low_to_high(limit, as_rate) + ")" : ""},
             {cause_text(study)}};
    if (!has_question) continue;
    const report::tone shade = report::tone_of(verdicts::conclude(ledger_of(study, studies)));
    cells.insert(cells.begin() + 1, {study.answer.verdict, shade, study.answer.verdict});
    cells.push_back({report::shown(line_named(study.plan, shards_line_name).known.shards, "-")});
    const saved_plan_line servers = line_named(study.plan, servers_line_name);
    const saved_plan_line::values& plan = servers.known;
    const bool is_bound =
        plan.confirmed_server_per_s && (plan.servers.is_null() || plan.is_upper_bound);
    cells.push_back({(is_bound ? ">= " : "") + as_rate_with_unit(plan.confirmed_server_per_s)});
    const bool counts_clusters = plan.unit == "cluster" && plan.servers.is_number();
    cells.push_back({plan.servers.is_null()
                         ? "-"
                         : plan_value(servers) + (!counts_clusters    ? ""
                                                  : plan.servers == 1 ? " cluster"
                                                                      : " clusters")});
  }
  return table;
}

// One row for each study, and one column for each wanted rate.
report::sheet_table growth_comparison(const study_list& studies) {
  report::sheet_table table{"", {{"", "lock", false}}};
  for (const saved_growth& rate : studies.front().growth)
    table.columns.push_back({"", as_rate_with_unit(rate.wanted_per_s), false});
  for (const saved_study& study : studies) {
    std::vector<report::sheet_cell>& cells = table.rows.emplace_back();
    cells.push_back({row_label(studies, study)});
    for (const saved_growth& rate : study.growth) cells.push_back({rate.answer.verdict});
    cells.resize(table.columns.size());
  }
  return table;
}

double sustained_per_s(const saved_study& study) {
  return study.has_lock_failed() ? 0 : study.confirmed_per_s().value_or(0);
}

study_list worst_first(const study_list& studies) {
  study_list sorted = studies;
  std::ranges::stable_sort(sorted, {}, [&studies](const saved_study& study) {
    return std::tuple(!study.has_lock_failed(), verdicts::conclude(ledger_of(study, studies)).is(),
                      study.answer.verdict == "YES", sustained_per_s(study));
  });
  return sorted;
}

void add_worst_locks(const study_list& sorted, report::sheet& to) {
  constexpr std::size_t most_rows = 8;
  report::placement place{.in = medium::summary, .most = most_rows};
  place.note = [all = sorted.size()](const std::vector<std::size_t>& omitted) {
    return fmt::format("The worst {} of {} locks (--verbose has all)", all - omitted.size(), all);
  };
  to.add_section().add_table(comparison_table(sorted), place);
  place.note = [](const std::vector<std::size_t>&) { return std::string(); };
  if (!sorted.front().growth.empty()) to.add_section().add_table(growth_comparison(sorted), place);
}

// The summary lists the worst locks first, and has the reason and the fix of only the worst.
void add_summary(const study_list& studies, report::sheet& to) {
  const study_list sorted = worst_first(studies);
  const saved_study& worst = sorted.front();
  add_worst_locks(sorted, to);
  to.add_section().add({workload_of(worst)}, {medium::summary});
  add_summary_notes(sorted, to);
  std::vector<std::string> shown{worst.answer.fix};
  // The table has each answer, which stands for its reason.
  for (const saved_study& study : studies) shown.push_back(study.answer.reason);
  if (worst.has_question()) {
    const std::string label = row_label(studies, worst);
    if (common_reason(studies).empty())
      to.conclusion.add({label + ": " + worst.answer.reason}, {medium::summary});
    add_next_step(worst.answer, to, "Next, for " + label);
  } else {
    const saved_study& best = *std::ranges::max_element(studies, {}, sustained_per_s);
    const std::string word = to.verdict.exit_status() == 0 ? "" : to.verdict.word() + ". ";
    const std::string lead = sustained_per_s(best) > 0 ? "Highest rate: " : "";
    shown.push_back(summary_of(best).front());
    to.conclusion.add(
        {word + lead + shown.back(), report::text_role::headline, report::tone_of(to.verdict)},
        {medium::summary});
  }
  cover_quoted(shown, medium::summary, studies, to);
}

void add_curves(const study_list& studies, bool of_server, report::sheet& to) {
  const char* const of = of_server ? ", with keys that do not contend" : "";
  const std::string percentile = objective_series(studies.front(), {}).name;
  report::sheet_chart chart =
      latency_chart(fmt::format("{} latency by request rate{}", percentile, of), studies.front());
  bool has_points = false;
  for (const saved_study& study : studies) {
    const saved_search of_the_server = study.server_search.value_or(saved_search{});
    const saved_search& search = of_server ? of_the_server : study;
    chart.series.push_back(objective_series(study, search));
    chart.series.back().name = row_label(studies, study);
    has_points = has_points || !chart.series.back().points.empty();
  }
  if (has_points)
    to.add_section().add_chart(std::move(chart), {of_server ? medium::pages : medium::full});
}

}  // namespace

void fill_comparison(const study_list& studies, report::sheet& to) {
  to.title = "Capacity for " + studies.front().scenario;
  to.starts_with_conclusion = true;
  add_common_answer(studies, to);
  add_answers(studies, to);
  add_summary(studies, to);
  to.add_section().add_table(comparison_table(studies), {medium::full});
  add_curves(studies, false, to);
  std::vector<report::provenance> origins;
  for (const saved_study& study : studies) {
    to.method.push_back(study.name + ": " + setup_of(study));
    origins.push_back(study.origin);
  }
  to.add_method(report::provenance_lines(report::combined(origins)));
  add_curves(studies, true, to);
  for (const saved_study& study : studies) add_details(study, row_label(studies, study) + ": ", to);
}

}  // namespace lockmark::capacity
