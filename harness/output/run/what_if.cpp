// The results of `run --what-if`, as a table and its conclusion.
#include <fmt/format.h>

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/base/numerals.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/whole_number.hpp"
#include "harness/output/run/facts.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

using numeral_format = numeral (*)(double);

numeral latency_numeral(double ns) {
  return duration_numeral(static_cast<std::int64_t>(std::clamp(ns, -9e18, 9e18)));
}

sheet_cell value_cell(const stored::number& value, bool is_bound, numeral_format format) {
  return {value ? (is_bound ? "> " : "") + format(*value).text() : "-"};
}

// "12.0 ms" and "(10.1 to 14.2)". The interval repeats a unit only if it differs.
sheet_cell effect_cell(const stored::effect& e, numeral_format format) {
  sheet_cell cell = value_cell(e.after, e.after_is_bound, format);
  if (!e.low || !e.high || e.after_is_bound) return cell;
  numeral low = format(*e.low), high = format(*e.high);
  if (low.text() == high.text()) return cell;
  if (e.after && low.unit == high.unit && low.unit == format(*e.after).unit)
    low.unit = high.unit = "";
  cell.range = fmt::format(" ({} to {})", low.text(), high.text());
  return cell;
}

sheet_table table_of(const stored::what_if_section& found) {
  sheet_table table{"",
                    {{"", "what if", false, true}, {"", "TPS"}, {"", "success rate"}, {"", "p99"}}};
  table.keeps_ranges = true;
  for (const stored::tried_change& c : found.changes) {
    if (!c.tps.after) continue;
    if (table.rows.empty()) {
      table.rows.push_back(
          {{"unchanged"},
           value_cell(c.tps.before, false, rate_numeral),
           value_cell(c.success_rate.before, false, share_numeral),
           value_cell(c.p99_ns.before, c.p99_ns.before_is_bound, latency_numeral)});
    }
    table.rows.push_back({{c.name},
                          effect_cell(c.tps, rate_numeral),
                          effect_cell(c.success_rate, share_numeral),
                          effect_cell(c.p99_ns, latency_numeral)});
  }
  return table;
}

// A short option replaces the user's own, which would otherwise take precedence over --set.
std::string option_of(std::string_view setting, std::uint64_t instances) {
  if (take_prefix(setting, "load.clients="))
    return fmt::format("--clients {}",
                       whole_number<std::uint64_t>(setting).value_or(0) * instances);
  for (const std::string key : {"keys", "hold", "connections"}) {
    if (take_prefix(setting, key + "=")) return fmt::format("--{} '{}'", key, setting);
  }
  return fmt::format("--set '{}'", setting);
}

// The method, why a change was not measured, and the options of the best one.
std::vector<std::string> notes_of(const stored::what_if_section& found, std::uint64_t instances) {
  std::vector<std::string> notes;
  if (!found.method.empty()) notes.push_back(found.method);
  for (const stored::tried_change& c : found.changes) {
    if (!c.why.empty()) notes.push_back(fmt::format("With {}: {}", c.name, c.why));
    const auto option = [instances](const std::string& setting) {
      return option_of(setting, instances);
    };
    if (c.id == found.best)
      notes.push_back("To run the best change: " + joined(c.settings, option, " "));
  }
  return notes;
}

}  // namespace

void add_what_if(const stored::run_record& run, sheet& to) {
  if (!run.what_if) return;
  to.add_section("What if", false, medium::html).add({run.what_if->text, text_role::headline});
  sheet_section& section = to.add_section();
  if (sheet_table table = table_of(*run.what_if); !table.rows.empty())
    section.add_table(std::move(table));
  section.add_all(notes_of(*run.what_if, run.run.instances), text_role::line);
  section.add({run.what_if->text}, {medium::summary | medium::text | medium::markdown});
}

}  // namespace lockmark::report
