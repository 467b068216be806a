#include "harness/output/limits/threshold.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/errors.hpp"
#include "harness/base/stats/confidence.hpp"
#include "harness/job/values/quantity.hpp"
#include "harness/output/rows/figures.hpp"
#include "harness/output/rows/operations.hpp"

namespace lockmark::gate {
namespace {

using comparison = threshold::comparison;

using report::unit;

std::expected<double, config::problem> parse_limit(unit of, std::string_view text) {
  if (of == unit::time) {
    const auto time = config::parse_duration(text);
    if (!time) return time.error();
    return static_cast<double>(time->count());
  }
  if (of == unit::rate && (text.find('/') != text.npos || config::parse_rate(text))) {
    const auto rate = config::parse_rate(text);
    if (!rate) return rate.error();
    return rate->per_second();
  }
  const bool percent = of == unit::share && text.ends_with('%');
  const auto number = config::parse_number(percent ? text.substr(0, text.size() - 1) : text);
  if (!number) return number.error();
  return percent ? *number / 100 : *number;
}

comparison opposite(comparison how) {
  if (how == comparison::above) return comparison::at_most;
  if (how == comparison::at_least) return comparison::below;
  if (how == comparison::below) return comparison::at_least;
  return comparison::above;
}

// A quantile of the attempts of all clients together.
bool is_of_all(const report::figure& f) {
  return f.from == report::source::response && f.q > 0;
}

// An attempt without a grant breaks every upper limit, however soon it ended.
bool breaks(const threshold& t, const report::reading& r) {
  return r.value && (r.censored ? t.is_upper() : t.is_broken_by(*r.value));
}

std::string failure_clause(const threshold& t) {
  return fmt::format("which {} {}",
                     t.required ? "does not meet the requirement" : "meets the failure condition",
                     t.text);
}

// Without it, "> 16 ms" would not seem to miss a limit of 500 ms.
const char* censoring_note(const threshold& t, const report::reading& r) {
  const bool seems_met = r.censored && !t.is_broken_by(r.value.value_or(0));
  return seems_met ? " (too many attempts were never granted)" : "";
}

std::string refusal_text(const threshold& t, const report::recorded_run& run) {
  return fmt::format("{} was among refused attempts (grants: {}), {}", t.metric(),
                     report::grants_text(report::row_of(run)), failure_clause(t));
}

// A percentile is at least as high as every lower one, and those need fewer samples.
std::optional<std::string> broken_by_lower_percentile(const threshold& t, const report::figure& f,
                                                      const report::recorded_run& run) {
  if (!t.is_upper()) return std::nullopt;
  for (const report::figure& lower : report::figures()) {
    if (lower.series != f.series || lower.q <= 0 || lower.q >= f.q) continue;
    const report::reading r = report::read_figure(lower, run);
    if (!breaks(t, r)) continue;
    if (r.refused) return refusal_text(t, run);
    return fmt::format("{} was at least its {} of {}{}, {}", t.metric(), lower.name,
                       report::cell_text(lower, r), censoring_note(t, r), failure_clause(t));
  }
  return std::nullopt;
}

// The most attempts that the whole run will have, if its rate is constant. A closed loop makes any
// number of them once its lock gets faster.
std::optional<double> planned_attempts(const run::live_view& so_far, double made) {
  const config::job& job = so_far.known.job;
  if (so_far.offered_per_s <= 0 || job.has_timeline()) return std::nullopt;
  const bool may_run_longer = so_far.found.transfers < job.stop_owner_changes;
  const double length_s = to_seconds(may_run_longer ? job.stop_at_most : job.stop_duration);
  return std::max({made, static_cast<double>(job.stop_samples), so_far.offered_per_s * length_s});
}

}  // namespace

bool threshold::is_broken_by(double value) const {
  if (fails_if == comparison::above) return value > limit;
  if (fails_if == comparison::at_least) return value >= limit;
  if (fails_if == comparison::below) return value < limit;
  return value <= limit;
}

std::expected<threshold, config::problem> parse_threshold(std::string_view text, bool required) {
  threshold t;
  t.required = required;
  t.text = text;
  std::erase(t.text, ' ');
  const auto at = t.text.find_first_of("<>");
  if (at == std::string::npos) {
    return config::expected(
        fmt::format("a metric, an operator (>, >=, < or <=) and a value, such as p99{}20ms",
                    required ? '<' : '>'),
        text);
  }
  t.figure = t.text.substr(0, at);
  const bool or_equal = t.text.substr(at + 1).starts_with('=');
  const bool more = t.text[at] == '>';
  t.fails_if = more       ? or_equal ? comparison::at_least : comparison::above
               : or_equal ? comparison::at_most
                          : comparison::below;
  if (required) t.fails_if = opposite(t.fails_if);
  if (const auto dot = t.figure.find('.');
      dot != std::string::npos && dot > 0 && report::find_figure(t.figure) == nullptr &&
      report::find_figure(t.figure.substr(dot + 1)) != nullptr) {
    t.operation = t.figure.substr(0, dot);
    t.figure.erase(0, dot + 1);
  }
  const report::figure* const f = report::find_figure(t.figure);
  if (f == nullptr) {
    return config::expected(fmt::format("one of {} before the operator", report::figure_names()),
                            t.figure);
  }
  t.figure = f->name;
  if (!t.operation.empty() && !report::is_kept_by_operation(*f)) {
    return config::expected(
        "success_rate, tps, samples, max or a percentile after an operation's name", t.metric());
  }
  const auto limit = parse_limit(f->in, std::string_view(t.text).substr(at + (or_equal ? 2 : 1)));
  if (!limit) return limit.error();
  t.limit = *limit;
  return t;
}

threshold as_shown_for(threshold t, const report::recorded_run& run) {
  if (!run.has_writes() || report::known_figure(t.figure).from != report::source::response)
    return t;
  t.qualifier = "acquire_";
  t.text.replace(0, t.text.find_first_of("<>"), t.metric());
  return t;
}

std::optional<std::string> broken_by(const threshold& t, const report::recorded_run& run) {
  const report::figure& f = report::known_figure(t.figure);
  const report::reading r = report::read_figure(f, run);
  if (r.too_few) {
    if (auto failure = broken_by_lower_percentile(t, f, run)) return failure;
    throw usage_error("{} {}: {} needs {} attempts, but {} had {}", t.option(), t.text, t.metric(),
                      stats::samples_needed(f.q),
                      !t.operation.empty() ? t.operation
                      : is_of_all(f)       ? "the run"
                                           : "the worst client",
                      *r.too_few);
  }
  if (!r.value) {
    throw usage_error(
        "{} {}: the run did not report {}, because that metric has too few samples or does not "
        "apply to this job and lock",
        t.option(), t.text, t.metric());
  }
  if (!breaks(t, r)) return std::nullopt;
  if (r.refused) return refusal_text(t, run);
  const auto& error = run.verdict.errors.texts;
  const bool quotes_error =
      !error.empty() && (t.figure.starts_with("error") || r.censored || f.in == unit::share);
  return fmt::format("{} was {}{}{}, {}{}", t.metric(),
                     r.censored         ? "> "
                     : r.is_upper_bound ? "<= "
                                        : "",
                     report::value_text(f, *r.value, 2, report::digit_form::plain),
                     censoring_note(t, r), failure_clause(t),
                     quotes_error ? "; most common error: " + error.front().text : "");
}

bool is_lost(const threshold& t, const run::live_view& so_far) {
  if (!t.is_upper() || !t.operation.empty()) return false;
  if (t.figure == "violations") {
    const std::uint64_t found =
        std::max(so_far.found.certain_violations, so_far.found.stale_tokens);
    return t.is_broken_by(static_cast<double>(found));
  }
  const report::figure& f = report::known_figure(t.figure);
  if (!is_of_all(f)) return false;
  const stats::attempts all = so_far.totals.all_attempts(run::series::response);
  const auto n = static_cast<double>(all.count());
  if (!stats::is_supported(f.q, all.count())) return false;
  const std::optional<double> planned = planned_attempts(so_far, n);
  if (!planned) return false;
  const double allowed_late = ((1 - f.q) * *planned) + (5 * std::sqrt(f.q * (1 - f.q) * *planned));
  // Attempts that the host delayed would leave the limit undecided.
  const double delayed = noise::delays(so_far.totals[run::series::timer_lag])
                             .share_above(std::max(noise::time_slice_ns, t.limit / 2));
  const double low = 1 - (allowed_late / n) - (2 * noise::safety_factor * delayed);
  if (low <= 0) return false;
  const stats::quantile_ns value = all.at_quantile(low);
  return t.is_broken_by(static_cast<double>(value.value_ns)) || value.censored;
}

}  // namespace lockmark::gate
