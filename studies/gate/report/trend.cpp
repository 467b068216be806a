#include "studies/gate/report/trend.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <span>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/rows/figures.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/gate/decision/metric_names.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/report/exports.hpp"

namespace lockmark::gate {
namespace {

using sessions = std::span<const history_record>;

constexpr std::size_t sessions_in_sparkline = 30;
constexpr std::size_t sessions_in_list = 10;
constexpr std::size_t sessions_in_chart = 200;

sessions latest(sessions all, std::size_t count) {
  return all.last(std::min(count, all.size()));
}

std::string subject_of(const history_record& r) {
  return r.job + ", " + r.lock;
}

std::string commit_label(const history_record& r) {
  constexpr std::size_t short_hash = 7;
  if (r.commit.empty()) return "-";
  const bool is_hash = r.commit.find_first_not_of("0123456789abcdef") == std::string::npos;
  return is_hash ? r.commit.substr(0, short_hash) : r.commit;
}

std::vector<double> values_in(sessions all, const std::string& metric) {
  std::vector<double> values;
  for (const history_record& r : all) {
    if (const auto value = value_in(r.candidate_values, metric)) values.push_back(*value);
  }
  return values;
}

std::string verdict_label(const history_record& r) {
  return std::string(r.invalid ? "INVALID" : name_of(r.verdict));
}

std::string paired_change_text(const history_record& r, const std::string& metric) {
  const std::optional<double> change = r.paired_change(metric);
  return change ? report::ratio_change_text(1 + *change) : "-";
}

report::sheet_table metrics_table(sessions shown) {
  report::sheet_table table{
      fmt::format("{}: last {}", subject_of(shown.back()), counted(shown.size(), "session")),
      {{"", "metric", false},
       {"", "first"},
       {"", "last"},
       {"", "change"},
       {"", "trend", false},
       {"", "last paired change"}}};
  for (const metric& m : known_metrics(true)) {
    const std::vector<double> values = values_in(shown, m.name);
    if (values.empty()) continue;
    const bool in_last = value_in(shown.back().candidate_values, m.name).has_value();
    const bool has_change = in_last && values.size() > 1;
    table.rows.push_back(
        {{label_of(m.name)},
         {value_text(m.name, values.front())},
         {in_last ? value_text(m.name, values.back()) : "not measured"},
         {has_change ? report::ratio_change_text(values.back() / values.front()) : "-"},
         {report::sparkline(values)},
         {paired_change_text(shown.back(), m.name)}});
  }
  return table;
}

verdicts::ledger ledger_of_record(const history_record& r) {
  const std::string why = "the latest verdict is " + verdict_label(r);
  verdicts::ledger found = ledger_of(r.verdict, 1, why);
  if (r.grade == name_of(verdicts::grade::qualified))
    found.refute(verdicts::kind::advisory, why + ", with reservations");
  return found;
}

report::sheet_table sessions_table(sessions shown) {
  report::sheet_table table{"",
                            {{"", "time", false}, {"", "commit", false}, {"", "verdict", false}}};
  std::vector<std::string> metrics;
  for (const metric& m : known_metrics(true)) {
    if (metrics.size() < 3 && !values_in(shown, m.name).empty()) metrics.push_back(m.name);
  }
  for (const std::string& name : metrics) table.columns.push_back({"", label_of(name)});
  for (const history_record& r : shown) {
    const report::tone shade = report::tone_of(verdicts::conclude(ledger_of_record(r)));
    table.rows.push_back({{r.time}, {commit_label(r)}, {verdict_label(r), shade}});
    for (const std::string& name : metrics) {
      const auto value = value_in(r.candidate_values, name);
      std::string cell = value ? value_text(name, *value) : "-";
      if (r.paired_change(name)) cell += fmt::format(" ({})", paired_change_text(r, name));
      table.rows.back().push_back({std::move(cell)});
    }
  }
  return table;
}

report::sheet_chart metric_chart(sessions shown, const std::string& metric) {
  const report::figure& figure = figure_of(metric);
  report::sheet_chart chart{fmt::format("{}: {}", subject_of(shown.back()), label_of(metric)),
                            {"commit"},
                            {label_of(metric), figure.in},
                            {{"candidate"}, {"baseline"}}};
  for (const history_record& r : shown) {
    const auto add = [&](const stored::named<double>& values, report::chart_series& to) {
      const std::optional<double> value = value_in(values, metric);
      if (!value) return;
      to.points.push_back({static_cast<double>(chart.x.categories.size()), *value,
                           fmt::format("{} at {}, {}", value_text(metric, *value), commit_label(r),
                                       verdict_label(r))});
    };
    add(r.candidate_values, chart.series.front());
    add(r.baseline_values, chart.series.back());
    chart.x.categories.push_back(commit_label(r));
  }
  return chart;
}

// Unlike the values themselves, this ratio does not depend on the machine of each session.
report::sheet_chart paired_chart(sessions shown, const std::string& metric) {
  report::sheet_chart chart{
      fmt::format("{}: {}, paired", subject_of(shown.back()), label_of(metric)),
      {"commit"},
      {"candidate / baseline", report::unit::number},
      {{"candidate / baseline"}}};
  for (const history_record& r : shown) {
    if (const std::optional<double> change = r.paired_change(metric)) {
      chart.series.front().points.push_back(
          {static_cast<double>(chart.x.categories.size()), 1 + *change,
           fmt::format("{} at {}, {}", paired_change_text(r, metric), commit_label(r),
                       verdict_label(r))});
    }
    chart.x.categories.push_back(commit_label(r));
  }
  return chart;
}

std::string trend_summary(sessions all) {
  return fmt::format("{}: {} of {} found a regression. The latest verdict is {}.",
                     subject_of(all.back()),
                     std::ranges::count(all, decision::regression, &history_record::verdict),
                     counted(all.size(), "session"), verdict_label(all.back()));
}

void add_subject(sessions all, report::sheet& to) {
  const history_record& last = all.back();
  report::sheet_section& section = to.add_section("", false, report::medium::full);
  section.add_table(metrics_table(latest(all, sessions_in_sparkline)));
  section.add_table(sessions_table(latest(all, sessions_in_list)));
  section.add(
      {"A paired change, also shown in parentheses, compares a candidate with the baseline of the "
       "same session. The change from first to last also includes differences between machines.",
       report::text_role::note});
  const std::vector<std::string> origin = report::provenance_lines(last.origin);
  if (!origin.empty()) {
    section.add({"latest session: " + joined(origin, {}, "; "), report::text_role::line});
  }
  for (const metric& m : known_metrics(true)) {
    section.add_chart(paired_chart(latest(all, sessions_in_chart), m.name), {report::medium::html});
    section.add_chart(metric_chart(latest(all, sessions_in_chart), m.name), {report::medium::html});
  }
}

std::map<std::string, std::vector<history_record>> by_subject(sessions history) {
  std::map<std::string, std::vector<history_record>> all;
  for (const history_record& r : history) all[subject_of(r)].push_back(r);
  return all;
}

// One screen has room for the metrics of one subject, or for a sentence on each of several.
void fill_trend(sessions history, report::sheet& to) {
  constexpr std::size_t sessions_on_screen = 10;
  to.title = "Gate history";
  const auto subjects = by_subject(history);
  for (const auto& [subject, records] : subjects) {
    add_subject(records, to);
    if (subjects.size() == 1) {
      report::sheet_table table = metrics_table(latest(records, sessions_on_screen));
      table.columns.back() = {"last paired", "change"};
      to.add_section().add_table(std::move(table), {report::medium::summary});
    }
    to.conclusion.add({trend_summary(records), report::text_role::line});
    to.conclusion.cover({report::headline_id});
  }
}

std::string trend_json(sessions history, const verdicts::verdict& v) {
  std::vector<report::record> all;
  const auto sorted = [](const stored::named<double>& values) {
    return std::map<std::string, double>(values.begin(), values.end());
  };
  for (const history_record& r : history) {
    std::map<std::string, double> changes;
    for (const auto& [name, effect] : r.worsening)
      changes[name] = r.paired_change(name).value_or(0);
    all.push_back({{"time", r.time},
                   {"commit", report::text_or_null(r.commit)},
                   {"job", r.job},
                   {"candidate", r.candidate},
                   {"verdict", name_of(r.verdict)},
                   {"baseline_values", sorted(r.baseline_values)},
                   {"candidate_values", sorted(r.candidate_values)}});
    report::append_fields(report::provenance_fields(r.origin), all.back());
    all.back().emplace_back("paired_changes", changes);
    all.back().emplace_back("invalid", r.invalid);
  }
  return report::json_document(report::objects_of(all), v);
}

report::test_case latest_case(sessions all) {
  report::test_case c;
  c.scenario = "gate history";
  c.name = subject_of(all.back());
  c.report = trend_summary(all);
  report::add_provenance(all.back().origin, c);
  report::set_result(c, verdicts::conclude(ledger_of_record(all.back())), c.report);
  return c;
}

}  // namespace

report::output output_of(const std::vector<history_record>& history) {
  const auto shared = std::make_shared<const std::vector<history_record>>(history);
  report::output result{
      .fill = [shared](report::sheet& to) { fill_trend(*shared, to); },
      .json = [shared](const verdicts::verdict& v) { return trend_json(*shared, v); },
      .csv = [shared](const verdicts::verdict&) { return otava_csv(*shared); }};
  for (const auto& [subject, records] : by_subject(history)) {
    result.cases.push_back(latest_case(records));
    result.obligations.add(ledger_of_record(records.back()), subject);
  }
  return result;
}

}  // namespace lockmark::gate
