#include "studies/gate/report/outcome_tables.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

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
  if (f.not_granted.baseline || f.not_granted.candidate) return "n/a";
  if (!std::isfinite(f.shown.blind_spot)) return f.shown.least > -1 ? "n/a" : too_few(c);
  return change_text(f.of, f.shown.blind_spot);
}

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

// A summary keeps the rows with the gravest decisions.
std::size_t rank_of(decision how) {
  return static_cast<std::size_t>(decision::regression) - static_cast<std::size_t>(how);
}

void add_row(decision how, std::vector<report::sheet_cell> cells, report::sheet_table& to) {
  to.rows.push_back(std::move(cells));
  to.row_ranks.push_back(rank_of(how));
}

void add_metric_row(const finding& f, const outcome& o, report::sheet_table& to) {
  report::sheet_cell verdict = decision_cell(f.how);
  verdict.shade = report::tone_of(verdict_of_metric(f, o.only_warns));
  if (f.is_cut_short) verdict.text = "stopped early";
  report::sheet_cell bounds{bounds_text(f, o.found), verdict.shade};
  if (f.is_change_known) bounds.interval = in_tolerances(f);
  add_row(f.how,
          {{label_of(f.of.name)},
           {value_text(f.of.name, f.baseline, f.not_granted.baseline)},
           {value_text(f.of.name, candidate_without_drift(f), f.not_granted.candidate)},
           {f.is_change_known ? change_text(f.of, f.shown.effect) : "n/a"},
           bounds,
           verdict},
          to);
}

void add_error_row(const outcome& o, report::sheet_table& to) {
  const verdicts::ledger of_rate =
      o.checks.where([](const auto& one) { return one.subject == "error_rate"; });
  decision how = of_rate.all().empty() ? decision::pass : decision::inconclusive;
  if (of_rate.has(verdicts::kind::no_regression, verdicts::state::refuted))
    how = decision::regression;
  add_row(how,
          {{"error rate"},
           {report::share_text(o.errors.baseline.rate())},
           {report::share_text(o.errors.candidate.rate())},
           {""},
           {""},
           decision_cell(how)},
          to);
}

void add_resource_row(const resource_comparison& r, report::sheet_table& to) {
  const std::int64_t more = r.candidate.peak - r.baseline.peak;
  add_row(r.how,
          {{"peak " + r.name},
           {with_separators(std::to_string(r.baseline.peak))},
           {with_separators(std::to_string(r.candidate.peak))},
           {(more > 0 ? "+" : "") + with_separators(std::to_string(more))},
           {""},
           decision_cell(r.how)},
          to);
}

std::string omitted_metrics_text(const std::vector<std::size_t>& ranks) {
  return counted(ranks.size(), "more metric") +
         (ranks.front() == rank_of(decision::pass) ? " passed." : ": see --verbose.");
}

}  // namespace

bool skipped_timings(const conclusion& c) {
  const auto is_decided_timing = [](const finding& f) {
    return !f.is_cut_short && !figure_of(f.of.name).gate.counted;
  };
  return c.pairs < first_rounds && std::ranges::any_of(c.metrics, &finding::is_cut_short) &&
         std::ranges::none_of(c.metrics, is_decided_timing);
}

void add_changes(const outcome& o, report::sheet_section& to, bool lists_all_resources) {
  constexpr std::size_t fewest_rows = 3;
  if (o.found.metrics.empty()) return;
  const bool has_timings = !skipped_timings(o.found);
  report::sheet_table table{"",
                            {{"", "metric", false},
                             {"", "baseline"},
                             {"", "candidate"},
                             {"", "change"},
                             {.group = "",
                              .name = "95 % interval",
                              .is_number = false,
                              .in = has_timings ? report::medium::all : report::medium::full,
                              .is_plot = true},
                             {"", "verdict", false}}};
  for (const finding& f : o.found.metrics) {
    if (has_timings || !f.is_cut_short) add_metric_row(f, o, table);
  }
  if (o.errors.baseline.failed + o.errors.candidate.failed > 0) add_error_row(o, table);
  for (const resource_comparison& r : o.resources) {
    const bool is_listed = lists_all_resources || r.how != decision::pass;
    if (is_listed && r.baseline.peak + r.candidate.peak > 0) add_resource_row(r, table);
  }
  if (table.rows.empty()) return;
  to.add_table(
      std::move(table),
      {.level = report::priority::shortened, .fewest = fewest_rows, .note = omitted_metrics_text});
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
                          {value_text(f.of.name, f.baseline, f.not_granted.baseline)},
                          {value_text(f.of.name, f.candidate, f.not_granted.candidate)},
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
