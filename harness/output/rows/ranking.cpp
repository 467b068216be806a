// Combines repeated runs into one row, and ranks rows.

#include <algorithm>
#include <array>
#include <functional>
#include <limits>
#include <tuple>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_report.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/base/stats/median.hpp"
#include "harness/output/rows/row.hpp"

namespace lockmark::report {
namespace {

// Censored readings are known to be more than they say.
bool is_less(const reading& a, const reading& b) {
  return std::pair(a.censored, a.value.value_or(0)) < std::pair(b.censored, b.value.value_or(0));
}

std::vector<reading> known_of(const std::vector<row>& repeats, std::size_t figure) {
  std::vector<reading> known;
  for (const row& r : repeats) {
    if (r.values[figure].value) known.push_back(r.values[figure]);
  }
  std::ranges::sort(known, is_less);
  return known;
}

void merge_figure(row& into, const std::vector<row>& repeats, std::size_t at) {
  const std::vector<reading> known = known_of(repeats, at);
  if (figures()[at].in == unit::count && !figures()[at].is_per_run) {
    double sum = 0;
    for (const reading& r : known) sum += r.value.value_or(0);
    into.values[at] = known.empty() ? reading{} : reading{sum};
    return;
  }
  // Without half of the runs, a median is of the lucky ones.
  if (2 * known.size() <= repeats.size()) {
    into.values[at].value.reset();
    into.values[at].refused = false;
    return;
  }
  into.values[at] = stats::upper_median(known);
  into.values[at].is_upper_bound = std::any_of(known.begin() + (std::ssize(known) / 2), known.end(),
                                               [](const reading& r) { return r.is_upper_bound; });
  if (!known.back().censored)
    into.intervals[at] = {known.front().value.value_or(0), known.back().value.value_or(0)};
}

// The factor by which noise could have moved the median of the runs.
double gain_of_median(const std::vector<row>& repeats, const figure& f) {
  const double sign = f.is == better::more ? 1 : -1;
  std::vector<double> seen, best;
  for (const row& r : repeats) {
    seen.push_back(std::pow(std::max(1e-9, r[f.name].value.value_or(0)), sign));
    best.push_back(seen.back() * (r.bound ? r.affected.gain(f) : 1));
  }
  std::ranges::sort(seen);
  std::ranges::sort(best);
  return stats::upper_median(best) / stats::upper_median(seen);
}

// A median is marked if any of its runs is.
affected_metrics merged_noise(const std::vector<row>& repeats) {
  affected_metrics all{false,
                       HUGE_VAL,
                       gain_of_median(repeats, known_figure("tps")),
                       gain_of_median(repeats, known_figure("p50")),
                       gain_of_median(repeats, known_figure("p99")),
                       false};
  for (const row& r : repeats) {
    if (!r.bound) continue;
    all.throughput = all.throughput || r.affected.throughput;
    all.from_quantile = std::min(all.from_quantile, r.affected.from_quantile);
    all.is_own_limit = all.is_own_limit || r.affected.is_own_limit;
  }
  return all;
}

void add_reasons(std::vector<message>& to, const std::vector<message>& from) {
  for (const message& m : from) {
    const auto same = [&](const message& other) {
      return other.id == m.id && (!m.id.empty() || other == m);
    };
    if (std::ranges::none_of(to, same)) to.push_back(m);
  }
}

// `repeats` includes INVALID runs: a stuck lock or an error counts whatever the measurement is
// worth.
void merge_progress_and_errors(row& into, const std::vector<row>& repeats) {
  static constexpr std::array<std::string_view, 5> worst_first{"stuck", "expected", "unconfirmed",
                                                               "ok", ""};
  const row& worst = *std::ranges::min_element(
      repeats, {}, [](const row& r) { return std::ranges::find(worst_first, r.progress); });
  into.progress = worst.progress;
  into.progress_note = worst.progress_note;
  if (worst.progress_note) add_reasons(into.reasons, {*worst.progress_note});
  into.top_error = std::ranges::max_element(repeats, {}, &row::top_error_count)->top_error;
  into.errors = into.top_error_count = 0;
  for (const row& r : repeats) {
    into.errors += r.errors;
    if (r.top_error == into.top_error) into.top_error_count += r.top_error_count;
  }
  into.unexpected_errors = std::ranges::any_of(repeats, &row::unexpected_errors);
}

// The finding of one run would contradict the totals and medians beside it.
void restate_findings(row& of_several) {
  const auto violations = std::llround(of_several["violations"].value.value_or(0));
  verdicts::ledger restated;
  for (verdicts::obligation o : of_several.obligations.all()) {
    const bool is_violation = o.of == verdicts::kind::exclusion && o.is == verdicts::state::refuted;
    if (is_violation && violations > 1 && of_several["lost_updates"].value.value_or(0) == 0)
      o.why = msg<"verdict_violations">(violations);
    if (o.why.is(finding_type::few_grants) && o.why.arguments.size() == 1)
      o.why = msg<"verdict_few_in_one_run">.restating(o.why);
    restated.record(std::move(o));
  }
  of_several.obligations = std::move(restated);
}

// The figure by which rows are compared, and how good it is: the less, the better.
const figure& ranked_by(const row& r) {
  if (r["recovery"].value) return known_figure("recovery");
  return known_figure(r.at_rate ? r.headline("p99") : "tps");
}

double slowness(const row& r, double value) {
  return ranked_by(r).is == better::less ? value : -value;
}

double slowness(const row& r) {
  const reading& read = r[ranked_by(r).name];
  constexpr double worst = std::numeric_limits<double>::infinity();
  return read.value && !read.censored ? slowness(r, *read.value) : worst;
}

}  // namespace

row merged(std::vector<row> repeats) {
  const std::size_t all = repeats.size();
  const std::vector<row> every_run = repeats;
  if (std::ranges::any_of(repeats, &row::valid)) {
    std::erase_if(repeats, [](const row& r) { return !r.valid; });
  }
  std::ranges::stable_sort(repeats, std::greater{}, [](const row& r) { return slowness(r); });
  row one = stats::upper_median(repeats);
  if (all == 1) return one;
  one.runs = transformed(every_run, &row::run);
  one.intervals.resize(one.values.size());
  for (std::size_t i = 0; i < one.values.size(); ++i) merge_figure(one, repeats, i);
  one.bound = std::ranges::any_of(repeats, &row::bound);
  if (one.bound) one.affected = merged_noise(repeats);
  one.reasons.clear();
  for (const row& r : repeats) add_reasons(one.reasons, r.reasons);
  // Violations and their cause, and a lost server, also count in runs that are left out.
  one.obligations = {};
  for (const row& r : every_run) {
    one.add_obligations(r.obligations);
    for (const message& m : r.reasons) {
      if (m.is(finding_type::cluster_change) || m.is(finding_type::ended_early))
        add_reasons(one.reasons, {m});
    }
  }
  merge_progress_and_errors(one, every_run);
  // A violation stands even if the run's measurements do not.
  for (const char* name : {"violations", "errors", "lost_updates", "oversold"}) {
    merge_figure(one, every_run, static_cast<std::size_t>(&known_figure(name) - figures().data()));
  }
  restate_findings(one);
  one.only_stale_tokens = std::ranges::any_of(every_run, &row::only_stale_tokens) &&
                          std::ranges::all_of(every_run, [](const row& r) {
                            return r.only_stale_tokens || r["violations"].value.value_or(0) == 0;
                          });
  // One run that could have shown a violation is enough.
  if (!std::ranges::all_of(repeats, [](const row& r) { return r.untested.has_value(); })) {
    one.untested.reset();
    std::erase_if(one.reasons, [](const message& m) { return is_untested(m.type()); });
  }
  if (repeats.size() < all) {
    one.reasons.push_back(msg<"runs_left_out">(all - repeats.size(), all));
  }
  return one;
}

namespace {

bool goes_last(const row& r) {
  return r.failed() || r.is_of_broken_lock || r.is_control;
}

// A lock that refused most attempts ranks behind those that waited, whatever its TPS.
bool refused_most(const row& r) {
  return r["p50"].refused;
}

// Without an interval for each of the rows of a scenario there are no ranks.
void rank_scenario(std::vector<row*> rows) {
  // A bound has no rank. In a job that writes it is listed among the others, so it takes a place.
  std::vector<row*> rivals = rows;
  std::erase_if(rivals, [](const row* r) {
    return !r->valid || goes_last(*r) || !r->interval_of(ranked_by(*r)) ||
           (!r->writes() && r->may_be_better(ranked_by(*r)));
  });
  std::erase_if(rows, [](const row* r) {
    return !r->valid || r->may_be_better(ranked_by(*r)) || goes_last(*r);
  });
  const auto interval_of = [](const row* r) { return r->interval_of(ranked_by(*r)); };
  if (std::ranges::any_of(rows, [&](const row* r) { return !interval_of(r); })) return;
  const auto best = [&](const row* r) {
    return std::min(slowness(*r, interval_of(r)->low), slowness(*r, interval_of(r)->high));
  };
  const auto worst = [&](const row* r) {
    return std::max(slowness(*r, interval_of(r)->low), slowness(*r, interval_of(r)->high));
  };
  for (row* r : rows) {
    r->rank = 1 + static_cast<std::size_t>(std::ranges::count_if(rivals, [&](const row* other) {
                return std::pair(refused_most(*other), worst(other)) <
                       std::pair(refused_most(*r), best(r));
              }));
  }
}

}  // namespace

std::vector<row> ranked(std::vector<row> rows) {
  const auto group = [](const row& r) { return std::pair(r.scenario, r.sweep); };
  const auto scenarios = distinct(rows, group);
  const auto place = [&](const row& r) {
    // At a fixed rate, success comes before latency, and p50 stands in for an unknown p99.
    const bool by_waits = r.valid && r.at_rate && !r["recovery"].value;
    const double success = by_waits && often_fails(r) ? *r["success_rate"].value : 1;
    const bool has_value = r[ranked_by(r).name].value.has_value();
    return std::tuple(
        std::ranges::find(scenarios, group(r)), goes_last(r), !r.valid, refused_most(r), -success,
        has_value && !r.writes() && r.may_be_better(ranked_by(r)), r.valid ? slowness(r) : 0.0,
        by_waits ? r[r.headline("p50")].value.value_or(HUGE_VAL) : 0.0);
  };
  std::stable_sort(rows.begin(), rows.end(),
                   [&](const row& a, const row& b) { return place(a) < place(b); });
  for (const auto& scenario : scenarios) {
    std::vector<row*> its;
    for (row& r : rows) {
      if (group(r) == scenario) its.push_back(&r);
    }
    rank_scenario(std::move(its));
  }
  return rows;
}

}  // namespace lockmark::report
