#include "program/runner/limits.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/base/lists.hpp"
#include "harness/report/row.hpp"
#include "harness/run/client_demand.hpp"

namespace lockmark::cli {
namespace {

std::string measured_text(const gate::threshold& limit, const report::recorded_run& run) {
  const report::figure& f = report::known_figure(limit.figure);
  return fmt::format("{} was {}", f.name,
                     report::cell_text(f, report::read_figure(f, run.content)));
}

// No lock can serve such a load, however quiet the host is.
bool overloads_its_keys(const run::result& r) {
  if (r.job.has_timeline() || r.lock_has.has(feature::optimistic)) return false;
  const run::arrival_load load = run::arrival_load_of(r.job, r.holders);
  return load.attempts_per_s * load.hold_s > load.most_holds;
}

std::string broken_limits_text(const std::vector<gate::threshold>& limits, const executed& done) {
  const report::row r = report::row_of(done.written);
  std::vector<std::string> all;
  for (const gate::threshold& limit : limits) {
    auto broken = gate::broken_by(limit, done.written);
    if (!broken) continue;
    if (r.is_bound(report::known_figure(limit.figure))) {
      *broken += " (the load generator limited this metric)";
    }
    all.push_back(std::move(*broken));
  }
  if (!all.empty() && done.ended_early) {
    all.emplace_back("the run ended early because it could no longer meet the limit");
  }
  return joined(all, {}, "; ");
}

}  // namespace

std::vector<gate::threshold> read_limits(const limit_texts& texts) {
  std::vector<gate::threshold> all;
  for (const bool required : {false, true}) {
    for (const std::string& text : required ? texts.require : texts.fail) {
      const auto limit = gate::parse_threshold(text, required);
      if (!limit) {
        throw usage_error("{}: {}", required ? "--require" : "--fail", limit.error().sentence);
      }
      all.push_back(*limit);
    }
  }
  return all;
}

bool is_met_despite_noise(const gate::threshold& limit, const report::recorded_run& run) {
  using comparison = gate::threshold::comparison;
  const report::figure& f = report::known_figure(limit.figure);
  const bool is_upper =
      limit.fails_if == comparison::above || limit.fails_if == comparison::at_least;
  if (f.is != (is_upper ? report::better::less : report::better::more)) return false;
  gate::threshold with_margin = limit;
  // The IPC overhead that was subtracted may include queueing in an external client.
  const auto& longest_ipc_ns = run.content.at("durations").at("pipe").at("max_ns");
  if (f.in == report::unit::time && longest_ipc_ns.is_number()) {
    with_margin.limit -= longest_ipc_ns.get<double>();
  }
  return !gate::broken_by(with_margin, run);
}

limit_verdict judge_limits(const std::vector<gate::threshold>& limits, const executed& done) {
  using outcome = limit_verdict::outcome;
  const run::result& r = done.result;
  if (limits.empty() || r.how != run::ending::complete) return {};
  const bool is_measured = r.verdict.valid || r.verdict.invalid_only_for_errors ||
                           (r.verdict.only_noise && overloads_its_keys(r));
  if (is_measured) {
    if (std::string broken = broken_limits_text(limits, done); !broken.empty()) {
      return {outcome::failed, std::move(broken)};
    }
  }
  if (r.violations() > 0 || r.progress.stuck()) return {};
  if (r.verdict.only_noise) {
    for (const gate::threshold& limit : limits) {
      if (is_met_despite_noise(limit, done.written)) continue;
      return {outcome::undecided,
              fmt::format("{} {} was not confirmed ({}), and host noise may be the cause; measure "
                          "again on a quieter machine",
                          limit.option(), limit.text, measured_text(limit, done.written))};
    }
  } else if (!r.verdict.valid) {
    return {outcome::undecided, "the limits cannot pass, because the run is INVALID"};
  }
  if (done.ended_early) {
    return {outcome::undecided,
            "the run ended early because it seemed unable to meet a limit, but met it in the end"};
  }
  const bool limits_safety = std::ranges::count(limits, "violations", &gate::threshold::figure) > 0;
  if (const auto untested = r.untested(); untested && limits_safety) {
    return {outcome::undecided, "the limit on violations cannot pass: " + text_of(*untested)};
  }
  if (r.verdict.valid) return {};
  const auto values = [&done](const gate::threshold& t) { return measured_text(t, done.written); };
  return {
      outcome::passed_despite_noise,
      fmt::format("every limit was met although the host was noisy ({}); noise only adds latency",
                  joined(limits, values))};
}

std::function<bool(const run::live_view&)> watch_limits(std::vector<gate::threshold> limits) {
  if (limits.empty()) return {};
  return [limits = std::move(limits)](const run::live_view& so_far) {
    if (so_far.now != run::phase::measuring) return false;
    return std::ranges::any_of(
        limits, [&](const gate::threshold& limit) { return gate::is_lost(limit, so_far); });
  };
}

}  // namespace lockmark::cli
