#include "studies/gate/report/outcome_tables.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>

#include "harness/base/strings.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/gate/decision/metric_names.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {
namespace {

// The change of the figure itself, not of its worsening: "+12.3 %".
std::string change_text(const metric& m, double worsening) {
  return report::ratio_change_text(1 + change_of(m, worsening));
}

// "n/a (1 pair)", "n/a (1 stored run)": of what there is too little.
std::string too_few(const conclusion& c) {
  const bool of_stored = c.stored > 0 && c.stored < c.pairs;
  const std::size_t n = of_stored ? c.stored : c.pairs;
  if (n >= first_rounds * most_pairs_in_round) return "n/a";
  const auto* const what = of_stored ? "stored run" : c.stored > 0 ? "run" : "pair";
  return fmt::format("n/a ({} {}{})", n, what, n == 1 ? "" : "s");
}

bool has_bounds(const assessment& a) {
  return std::isfinite(a.most) && a.least > -1;
}

// "-0.3 % .. +1.2 %"; both bounds are finite, or neither is.
std::string range_text(const metric& m, const assessment& a) {
  const std::string least = change_text(m, a.least), most = change_text(m, a.most);
  return m.higher_is_better ? fmt::format("{} .. {}", most, least)
                            : fmt::format("{} .. {}", least, most);
}

std::string bounds_text(const finding& f, const conclusion& c) {
  if (f.of.exact) return "exact";
  if (!f.is_change_known) return "n/a";
  if (has_bounds(f.shown)) return range_text(f.of, f.shown);
  if (f.shown.least > -1) return change_text(f.of, f.shown.least) + " or worse";
  if (std::isfinite(f.shown.most)) return change_text(f.of, f.shown.most) + " or better";
  return too_few(c);
}

std::string blind_spot_text(const finding& f, const conclusion& c) {
  if (f.missed) return f.how == decision::pass ? "see below" : "n/a";
  if (f.baseline_not_granted || f.candidate_not_granted) return "n/a";
  if (!std::isfinite(f.shown.blind_spot)) return f.shown.least > -1 ? "n/a" : too_few(c);
  return change_text(f.of, f.shown.blind_spot);
}

struct change_row {
  std::string label;
  std::string baseline;
  std::string candidate;
  std::string change;
  decision how = decision::inconclusive;
  report::sheet_cell verdict{};
  std::string bounds{};
  std::optional<report::cell_interval> interval{};
};

report::sheet_cell decision_cell(decision how) {
  const std::string word(name_of(how));
  return {word, report::tone_of(verdicts::conclude(ledger_of(how, 1, ""))),
          how == decision::pass ? "" : word};
}

report::cell_interval in_tolerances(const finding& f) {
  const double tolerance = std::max(f.of.tolerated, 1e-9);
  const double estimate = f.shown.effect / tolerance;
  // A large effect is proved before there are enough pairs for an interval.
  const bool needs_no_interval = f.how == decision::regression && f.shown.least <= -1;
  if (f.of.exact || needs_no_interval) return {estimate, estimate, estimate};
  // Earlier formats did not save the margin, and a pooled metric has none.
  const double margin = f.margin > 0 ? f.margin : largest_blind_spot(f.of, true);
  // A pooled metric passes by its estimate and its slow blocks.
  if (f.of.is_pooled() && f.how == decision::pass)
    return {estimate, estimate, estimate, margin / tolerance};
  return {estimate, f.shown.least > -1 ? f.shown.least / tolerance : -HUGE_VAL,
          f.shown.most / tolerance, std::max(1.0, margin / tolerance)};
}

// The medians of the two sides come from different moments, so their ratio includes the drift of
// the machine. The change does not.
double candidate_without_drift(const finding& f) {
  const double value = f.baseline * (1 + change_of(f.of, f.shown.effect));
  const bool is_estimated = f.is_change_known && !f.of.exact && !f.of.is_pooled();
  return is_estimated && std::isfinite(value) ? value : f.candidate;
}

change_row metric_row(const finding& f, const outcome& o) {
  change_row row{label_of(f.of.name),
                 value_text(f.of.name, f.baseline, f.baseline_not_granted),
                 value_text(f.of.name, candidate_without_drift(f), f.candidate_not_granted),
                 "n/a",
                 f.how,
                 decision_cell(f.how),
                 bounds_text(f, o.found)};
  row.verdict.shade = report::tone_of(verdict_of_metric(f, o.only_warns));
  if (f.is_cut_short) row.verdict.text = "stopped early";
  if (f.is_change_known) {
    row.change = change_text(f.of, f.shown.effect);
    row.interval = in_tolerances(f);
  }
  return row;
}

change_row error_row(const outcome& o) {
  const verdicts::ledger of_rate =
      o.checks.where([](const auto& one) { return one.subject == "error_rate"; });
  decision how = of_rate.all().empty() ? decision::pass : decision::inconclusive;
  if (of_rate.has(verdicts::kind::no_regression, verdicts::state::refuted))
    how = decision::regression;
  return {"error rate",
          report::share_text(o.baseline_errors.rate()),
          report::share_text(o.candidate_errors.rate()),
          "",
          how,
          decision_cell(how)};
}

change_row resource_row(const resource_comparison& r) {
  const std::int64_t more = r.candidate.peak - r.baseline.peak;
  return {"peak " + r.name,
          with_separators(std::to_string(r.baseline.peak)),
          with_separators(std::to_string(r.candidate.peak)),
          (more > 0 ? "+" : "") + with_separators(std::to_string(more)),
          r.how,
          decision_cell(r.how)};
}

std::vector<change_row> change_rows(const outcome& o, bool is_brief) {
  std::vector<change_row> rows;
  for (const finding& f : o.found.metrics) {
    if (!f.is_cut_short || !skipped_timings(o.found)) rows.push_back(metric_row(f, o));
  }
  if (o.found.metrics.empty()) return rows;
  if (o.baseline_errors.failed + o.candidate_errors.failed > 0) rows.push_back(error_row(o));
  for (const resource_comparison& r : o.resources) {
    if (is_brief && r.how == decision::pass) continue;
    if (r.baseline.peak + r.candidate.peak > 0) rows.push_back(resource_row(r));
  }
  return rows;
}

report::sheet_table table_of_changes(const std::vector<change_row>& rows) {
  report::sheet_table table{"",
                            {{"", "metric", false},
                             {"", "baseline"},
                             {"", "candidate"},
                             {"", "change"},
                             {"", "verdict", false}}};
  for (const change_row& r : rows) {
    table.rows.push_back({{r.label}, {r.baseline}, {r.candidate}, {r.change}, r.verdict});
  }
  return table;
}

void add_before_verdict(const char* name, const std::vector<change_row>& rows,
                        const std::function<report::sheet_cell(const change_row&)>& cell_of,
                        report::sheet_table& to) {
  to.columns.insert(to.columns.end() - 1, {"", name, false});
  for (std::size_t r = 0; r < rows.size(); ++r)
    to.rows[r].insert(to.rows[r].end() - 1, cell_of(rows[r]));
}

// 0 if no plot fits beside the table.
std::size_t plot_width_beside(const report::sheet_table& table, std::size_t width) {
  constexpr std::size_t gap = 2;
  constexpr std::size_t narrowest = 9;
  constexpr std::size_t widest = 25;
  std::size_t used = 0;
  for (std::size_t c = 0; c < table.columns.size(); ++c) {
    std::size_t needed = table.columns[c].name.size();
    for (const auto& row : table.rows)
      needed = std::max(needed, report::display_width(row[c].text));
    used += needed + gap;
  }
  return used + narrowest > width ? 0 : std::min(widest, width - used);
}

}  // namespace

bool skipped_timings(const conclusion& c) {
  const auto is_decided_timing = [](const finding& f) {
    return !f.is_cut_short && !figure_of(f.of.name).gate.counted;
  };
  return c.pairs < first_rounds && std::ranges::any_of(c.metrics, &finding::is_cut_short) &&
         std::ranges::none_of(c.metrics, is_decided_timing);
}

report::sheet_table changes_table(const outcome& o, report::medium made_for) {
  const std::vector<change_row> rows = change_rows(o, false);
  report::sheet_table table = table_of_changes(rows);
  const auto interval_cell = [made_for](const change_row& r) {
    if (made_for != report::medium::html) return report::sheet_cell{r.bounds};
    return report::sheet_cell{.text = r.bounds, .shade = r.verdict.shade, .interval = r.interval};
  };
  add_before_verdict("95 % interval", rows, interval_cell, table);
  return table;
}

report::sheet_section brief_changes(const outcome& o, std::size_t width, std::size_t most_rows) {
  std::vector<change_row> rows = change_rows(o, true);
  if (rows.empty()) return {};
  std::string rest;
  if (rows.size() > most_rows) {
    std::ranges::stable_sort(rows, std::greater{}, &change_row::how);
    rest = counted(rows.size() - most_rows, "more metric") +
           (rows[most_rows].how == decision::pass ? " passed." : ": see --verbose.");
    rows.resize(most_rows);
  }
  report::sheet_table table = table_of_changes(rows);
  const std::size_t plot_width = skipped_timings(o.found) ? 0 : plot_width_beside(table, width);
  const auto plot_cell = [plot_width](const change_row& r) {
    return report::sheet_cell{r.interval ? report::interval_plot(*r.interval, plot_width) : "",
                              r.verdict.shade};
  };
  if (plot_width > 0) add_before_verdict("", rows, plot_cell, table);
  report::sheet_section section;
  section.add_table(std::move(table));
  if (plot_width > 0)
    section.add({"-o- 95 % interval   | no change   : tolerance   ] a PASS rules out worse"});
  if (!rest.empty()) section.add({rest});
  return section;
}

report::sheet_table statistics_table(const conclusion& c) {
  report::sheet_table table{"",
                            {{"", "metric", false},
                             {"measured", "baseline"},
                             {"measured", "candidate"},
                             {"", "95 % interval"},
                             {"", "tolerance"},
                             {"", "detectable"}}};
  for (const finding& f : c.metrics) {
    table.rows.push_back({{label_of(f.of.name)},
                          {value_text(f.of.name, f.baseline, f.baseline_not_granted)},
                          {value_text(f.of.name, f.candidate, f.candidate_not_granted)},
                          {bounds_text(f, c)},
                          {fmt::format("{:g} %", 100 * f.of.tolerated)},
                          {blind_spot_text(f, c)}});
  }
  return table;
}

std::string control_text(const outcome& o) {
  if (!o.found.control) return "not measured";
  const metric control{"control", true};
  const assessment& a = *o.found.control;
  return fmt::format("{} ({})", change_text(control, a.effect),
                     has_bounds(a) ? range_text(control, a) : "no confidence interval");
}

}  // namespace lockmark::gate
