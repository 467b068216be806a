#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/numerals.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/html/page_data.hpp"
#include "harness/output/rows/cause.hpp"
#include "harness/output/run/facts.hpp"
#include "harness/output/run/verdict_text.hpp"
#include "harness/output/sheet/shell.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::report::html {
namespace {

constexpr std::size_t most_examples = 20;

std::string title_of(const subject& s) {
  const std::string& scenario = s.in_table.scenario;
  return scenario.empty() ? s.label : fmt::format("{}, {}", s.label, scenario);
}

// "45.1 to 48.9 ms"; the unit appears twice only if the two differ.
std::string interval_of(const stored::quantile& entry) {
  const auto &low = entry.low_ns, &high = entry.high_ns;
  if (!low) return "-";
  const numeral first = duration_numeral(low->ns);
  const bool shares_unit =
      high && !low->refused && !high->refused && first.unit == duration_numeral(high->ns).unit;
  if (!shares_unit) return time_text(low) + " to " + time_text(high);
  return fmt::format("{}{} to {}", low->censored ? "> " : "", first.digits, time_text(high));
}

struct quantile {
  std::string text = "-";
  std::string interval = "-";
};

quantile quantile_of(const subject& s, const stored::latencies& of, double q) {
  const auto entry = std::ranges::find(of.quantiles, q, &stored::quantile::q);
  if (entry == of.quantiles.end()) return {};
  return {quantile_text(s.in_table, *entry), entry->refused ? "-" : interval_of(*entry)};
}

json quantile_rows(const subject& s) {
  json rows = json::array();
  for (const double q : {0.5, 0.9, 0.95, 0.99, 0.999, 0.9999}) {
    const quantile response = quantile_of(s, s.run.quantiles.response, q),
                   service = quantile_of(s, s.run.quantiles.service, q);
    if (response.text == "-" && service.text == "-") continue;
    rows.push_back(numbers_row(name_of_quantile(q),
                               {response.text, response.interval, service.text, service.interval}));
  }
  return rows;
}

// The class of a word in a table.
const char* word_class(tone shade) {
  constexpr std::array classes{"plain", "ok", "doubt", "alarm"};
  return classes.at(static_cast<std::size_t>(shade));
}

void add_verdict(const subject& s, json& data) {
  const row& r = s.in_table;
  const std::string verdict = verdict_of(s);
  const verdicts::verdict v = r.verdict();
  data["banner"] = banner_of(v);
  data["shade_of_held"] = word_class(tone_of_lock(v));
  data["shade_of_run"] = word_class(tone_of(v));
  data["probe"] = has_failed_probe(s.run) ? v.reason() : "";
  data["verdict_is"][verdict] = true;
  if (r.untested) data["untested"] = text_of(*r.untested);
  if (r.partly_checked) data["partly_checked"] = text_of(*r.partly_checked);
  const double below = s.run.verdict.exposure.violation_share_below_95;
  data["only_one"] = s.run.violations() == 1;
  data["cause"] = verdict == "broken" ? fault_at_violation(s.run) : "";
  data["cluster_cause"] = s.run.verdict.cause ? text_of(*s.run.verdict.cause) : "";
  data["progress_note"] = r.progress_note ? text_of(*r.progress_note) : "";
  data["blocked_keys"] = progress_texts(s.run, 0, SIZE_MAX);
  data["error_texts"] = stored::encode(s.run.verdict.errors.texts);
  data["only_stale_tokens"] = r.only_stale_tokens;
  data["exposure"] = exposure_text(s.run.verdict.exposure.of);
  data["too_few"] = below > 0.5;
  const bool rare = below > 0 && below <= 0.5;
  data["fewer_than"] = rare ? with_separators(fmt::format("{:.0f}", std::floor(1 / below))) : "";
  const bool is_doubtful = (r.bound && !v.is_green()) || r.stuck() || r.unexpected_errors;
  const tone trust = !r.valid       ? tone::bad
                     : is_doubtful  ? tone::doubtful
                     : v.is_green() ? tone_of(v)
                                    : tone::plain;
  data["suffices_for_limits"] = r.only_noise && v.is() == verdicts::grade::qualified;
  data["is_own_limit"] = r.affected.is_own_limit;
  data["trust"] = box_class(trust);
  data["shade_of_figures"] = word_class(trust);
  data["figures_are"][!r.complete               ? "incomplete"
                      : r.fell_short            ? "short"
                      : !r.valid                ? (verdict == "unknown" ? "of_nothing" : "wrong")
                      : r.stuck()               ? "stuck"
                      : r.bound                 ? "bounds"
                      : r.unexpected_errors     ? "errors"
                      : s.run.verdict.saturated ? "saturated"
                                                : "right"] = true;
}

void add_figures(const subject& s, json& data) {
  const row& r = s.in_table;
  const auto entry = [&](double q) -> json {
    const quantile found = quantile_of(s, known_figure(r.headline("p50")).series(s.run), q);
    return {{"text", found.text}, {"interval", found.interval}};
  };
  data["tps"] = r.cell("tps");
  data["success"] = r.cell("success_rate");
  data["attempts"] = r.samples() + (s.run.earlier.success_omits_dropped ? 0 : s.run.counts.dropped);
  data["p50"] = entry(0.5);
  data["p99"] = entry(0.99);
  data["quantiles"] = quantile_rows(s);
  data["tiles"] = json::array();
  if (needs_grants_text(r)) {
    data["tiles"].push_back({{"head", "p50 of the grants"},
                             {"text", r.cell(r.headline("granted_p50"))},
                             {"note", "grants only: " + grants_text(r)}});
  }
  if (r.has_unserved_clients()) {
    data["tiles"].push_back({{"head", "unserved clients"},
                             {"text", r.cell("unserved_clients")},
                             {"note", "never got the lock"}});
  }
  if (r["late_grants"].value > 0) {
    const std::string overrun = time_text(s.run.late_grants.max_overrun_ns);
    data["tiles"].push_back({{"head", "late grants"},
                             {"text", r.cell("late_grants")},
                             {"note", fmt::format("up to {} after the timeout", overrun)}});
  }
  for (const figure& f : figures()) {
    if (!f.tile.title.empty()) {
      data["tiles"].push_back(
          {{"head", metric_label(f)}, {"text", r.cell(f.name)}, {"note", f.tile.note}});
    }
    if (f.column.head.empty()) continue;
    // Beside other runs; a quantile with its interval below it in small type.
    const quantile shown =
        f.q > 0 ? quantile_of(s, f.series(s.run), f.q) : quantile{r.cell(f.name)};
    data[f.of_verdict ? "verdict_cells" : "cells"].push_back(
        {{"text", shown.text}, {"interval", shown.interval == "-" ? "" : shown.interval}});
  }
}

// The times of both holds count from the first grant.
json example(stored::violation v) {
  const double at_s = v.second.granted_ns / 1e9;
  v.count_from(v.first.granted_ns);
  return {{"key", std::to_string(v.key)},
          {"when", at_s < 0 ? "warm-up" : fmt::format("{:.3f} s", at_s)},
          {"overlap_ns", v.overlap_ns},
          {"certain", v.certain},
          {"holds", stored::encode(std::vector{v.first, v.second})}};
}

void add_safety(const stored::safety_section& safety, json& data) {
  if (safety.holders_allowed > 1) data["holders_allowed"] = *safety.holders_allowed;
  data["examples"] = json::array();
  for (std::size_t i = 0; i < std::min(safety.examples.size(), most_examples); ++i)
    data["examples"].push_back(example(safety.examples[i]));
}

void add_charts(const subject& s, chart_sheet& sheet, json& data) {
  data["percentiles"] = percentile_chart(s, sheet);
  data["ends_early"] = s.not_granted() > 0;
  const std::vector<stored::mark> marks = marks_of(s);
  data["marks"] = stored::encode(marks);
  if (s.run.marks.size() > marks.size()) data["more_marks"] = s.run.marks.size() - marks.size();
  data["rates"] = rate_chart(s, sheet);
  data["heat"] = heat_chart(s, sheet);
  data["outcomes"] = outcome_chart(s, sheet);
  data["shares"] = share_chart(s, sheet);
  data["cost"] = cost_chart(s, sheet);
}

json server_counters(const subject& s) {
  const double grants = s.run.cost_per_acquire.grants.value_or(0);
  json rows = json::array();
  for (const auto& [name, n] : s.run.cost_per_acquire.server) {
    if (n == 0) continue;
    rows.push_back(numbers_row(
        name, {with_separators(n),
               grants > 0 ? fmt::format("{:.3f}", static_cast<double>(n) / grants) : "-"}));
  }
  return rows;
}

// Nested objects appear as "host.kernel".
void add_facts(const std::string& prefix, const json& value, json& facts) {
  if (value.is_object()) {
    for (const auto& [key, member] : value.items()) {
      add_facts(prefix.empty() ? key : fmt::format("{}.{}", prefix, key), member, facts);
    }
  } else if (prefix != "job") {
    facts.push_back({{"name", prefix}, {"fact", shown(value)}});
  }
}

}  // namespace

json run_data(const subject& s, bool full, chart_sheet& sheet) {
  const row& r = s.in_table;
  const std::vector<std::string> reasons = texts_of(r.reasons);
  const std::string implementation = r.implementation.text();
  json data{{"id", s.id},
            {"label", s.label},
            {"title", title_of(s)},
            {"scenario", r.scenario},
            {"implementation", implementation.empty() ? name_of_lock(r) : implementation},
            {"folder", s.run.name},
            {"safety_class", r.shown_safety()},
            {"held", held_word(s)},
            {"figures", figures_word(s)},
            {"complete", r.complete},
            {"valid", r.valid},
            {"bound", r.bound},
            {"bound_from", r.affected.from_quantile},
            {"reasons", reasons},
            {"why", fmt::format("{}", fmt::join(reasons, "; "))},
            {"notes", s.notes},
            {"full", full},
            {"json", s.run.content()}};
  // The verdict box shows the progress note.
  std::vector<message> of_figures = r.reasons;
  if (r.partly_checked) std::erase(of_figures, *r.partly_checked);
  if (r.progress_note) std::erase(of_figures, *r.progress_note);
  if (const auto& cause = s.run.verdict.cause) std::erase(of_figures, *cause);
  data["figure_reasons"] = texts_of(of_figures);
  data["has_writes"] = s.run.has_writes();
  add_verdict(s, data);
  add_figures(s, data);
  add_safety(s.run.safety, data);
  if (!full) return data;
  data["wait_picture"] = wait_picture(s);
  add_charts(s, sheet, data);
  data["counters"] = server_counters(s);
  data["floor"] = with_separators(shown_number(s.run.harness.floor.cycles_per_s, 0));
  data["harness_times"] = {{"bound", false}};
  json& facts = data["facts"] = json::array();
  for (const char* section : {"run", "provenance"})
    add_facts("", s.run.content().at(section), facts);
  data["job"] = s.run.provenance.job;
  return data;
}

}  // namespace lockmark::report::html
