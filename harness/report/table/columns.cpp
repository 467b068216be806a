#include "harness/report/table/columns.hpp"

#include <fmt/format.h>

#include "harness/report/text.hpp"

namespace lockmark::report {
namespace {

constexpr std::string_view legend =
    "Percentiles are acquire latencies over all attempts. \"> T\" means not granted within T, and "
    "\"-\" means unknown or too few samples. \">=\" and \"<=\" mark results limited by the load "
    "generator. Hand-off is the median time from a release to the next client's grant. Fairness is "
    "Jain's index over short windows (1 is perfectly fair).";

constexpr std::string_view legend_of_recovery =
    "Next grant is the time from the fault until another client acquires the lock. In that column, "
    "\"> T\" means that the run ended first.";

constexpr std::string_view legend_without_ranks =
    "Each row shows the median of its runs, with the range in parentheses.";
constexpr std::string_view legend_with_ranks =
    "Each row shows the median of its runs, with the range in parentheses. Rows share a rank if "
    "their ranges overlap too much to order them.";
constexpr std::string_view legend_of_medians = "Each row shows the median of its runs.";
constexpr std::string_view legend_of_hidden_intervals =
    "Each row shows the median of its runs. Rows share a rank if their difference is within the "
    "run-to-run variation.";

// JSON and CSV keep the stored values.
std::string durability_text(const row& r) {
  if (r.durability == "all but 1 s") return "may lose 1 s";
  if (r.durability == "as the kernel writes") return "no fsync";
  return or_dash(r.durability);
}

std::string state_text(const row& r) {
  if (r.stuck()) return "STUCK";
  if (r.is_unmeasured()) return "not measured";
  if (!r.complete) return "incomplete";
  if (r.valid && r.unexpected_errors) return "errors";
  return r.valid ? "yes" : "INVALID";
}

// " (165–180)" for a row of several runs.
std::string interval_text(const figure& f, const row& r) {
  const std::optional<interval>& all = r.interval_of(f);
  if (!all || r.is_bound(f)) return "";
  return fmt::format(" ({}–{})", cell_text(f, {all->low}), cell_text(f, {all->high}));
}

// Those that a reader compares rows by, or the first of them.
bool has_interval(const figure& f, intervals with) {
  if (with != intervals::all) return with == intervals::of_speed && f.name == "tps";
  return !f.column.head.empty() && (f.in == unit::rate || f.in == unit::time);
}

void add_figures(std::vector<column>& columns, const std::vector<row>& rows, bool of_verdict,
                 language in, intervals with) {
  for (const figure& f : figures()) {
    if (f.column.head.empty() || f.of_verdict != of_verdict) continue;
    const auto is_known = [&f](const row& r) { return r[f.name].value.has_value(); };
    if (f.column.if_known && std::ranges::none_of(rows, is_known)) continue;
    const std::string_view head = in == language::chinese ? f.column.chinese : f.column.head;
    columns.push_back({std::string(head), f.column.keep, false,
                       [&f, shows = has_interval(f, with)](const row& r) {
                         return r.cell(f.name) + (shows ? interval_text(f, r) : "");
                       },
                       &f});
  }
}

bool has_ranks(const std::vector<row>& rows) {
  return std::ranges::any_of(rows, [](const row& r) { return r.rank.has_value(); });
}

bool of_paused_holder(const row& r) {
  return r.scenario == "holder_paused" && r.complete && r["violations"].value.has_value();
}

// What the fault showed of the row's lock, which says more than its class.
std::string paused_holder_text(const std::vector<row>& rows, const row& of, language in) {
  const auto its = std::ranges::find_if(rows, [&](const row& r) {
    return of_paused_holder(r) && r.topology == of.topology &&
           name_with_options(r) == name_with_options(of);
  });
  const std::string promised = translated(of.safety_class, in);
  if (its == rows.end() || its->untested) return promised;
  const bool two = *(*its)["violations"].value > 0;
  const char* const found = its->only_stale_tokens ? "stale token"
                            : two                  ? "two holders"
                            : its->stuck()         ? "STUCK"
                                                   : "safe";
  return fmt::format("{} ({})", translated(found, in), promised);
}

}  // namespace

std::vector<column> columns(const std::vector<row>& rows, language in, intervals with) {
  const auto head = [in](std::string_view english) { return translated(english, in); };
  std::vector<column> all{
      {head("lock"), always_shown, true, [](const row& r) { return r.lock; }},
      {head("cluster mode"), 2, true, [](const row& r) { return or_dash(r.topology); }},
      {head("implementation"), 1, true, [](const row& r) { return or_dash(r.implementation); }},
      {head("scenario"), always_shown, true, [in](const row& r) { return scenario_text(r, in); }}};
  if (has_ranks(rows)) {
    all.insert(all.begin(), {head("rank"), always_shown, false, [](const row& r) {
                               return r.rank ? fmt::format("{}", *r.rank) : "-";
                             }});
  }
  add_figures(all, rows, false, in, with);
  all.push_back(
      {head("safety"), 11, true, [in](const row& r) { return translated(r.safety_class, in); }});
  all.push_back({head("durability"), 2, true,
                 [in](const row& r) { return translated(durability_text(r), in); }});
  add_figures(all, rows, true, in, with);
  all.push_back({head("valid"), always_shown, true,
                 [in](const row& r) { return translated(state_text(r), in); }, nullptr, true});
  return all;
}

std::vector<column> columns_for_terminal(const std::vector<row>& rows, language in,
                                         intervals with) {
  std::vector<column> all = columns(rows, in, with);
  std::erase_if(all, [in](const column& c) { return c.head == translated("scenario", in); });
  const auto safety =
      std::ranges::find(all, translated("safety", in), [](const column& c) { return c.head; });
  if (std::ranges::any_of(rows, of_paused_holder)) {
    safety->head = translated("holder paused", in);
    safety->text = [&rows, in](const row& r) { return paused_holder_text(rows, r, in); };
  }
  for (column& c : all) {
    const bool is_short = c.of != nullptr && !c.of->column.narrow.empty();
    if (is_short && in == language::english) c.head = c.of->column.narrow;
  }
  return all;
}

tone shade_of(const column& c, const row& r) {
  if (c.has_notes && r.stuck()) return tone::bad;
  if (c.has_notes) return r.valid && !r.unexpected_errors ? tone::plain : tone::doubtful;
  const bool alarms = c.of != nullptr && c.of->of_verdict && r[c.of->name].value.value_or(0) > 0;
  return alarms ? tone::bad : tone::plain;
}

std::string scenario_text(const row& r, language in) {
  return translated(or_dash(r.scenario), in) + (r.sweep.empty() ? "" : ", " + r.sweep);
}

std::string or_dash(const std::string& text) {
  return text.empty() ? "-" : text;
}

std::vector<std::string_view> legends_of(const std::vector<row>& rows, intervals with) {
  const bool repeats = std::ranges::any_of(rows, [](const row& r) { return !r.runs.empty(); });
  const bool dies =
      std::ranges::any_of(rows, [](const row& r) { return r["recovery"].value.has_value(); });
  std::vector<std::string_view> all{legend};
  if (dies) all.push_back(legend_of_recovery);
  if (!repeats) return all;
  const bool shown = with != intervals::none;
  all.push_back(has_ranks(rows) ? (shown ? legend_with_ranks : legend_of_hidden_intervals)
                                : (shown ? legend_without_ranks : legend_of_medians));
  return all;
}

}  // namespace lockmark::report
