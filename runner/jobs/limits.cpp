#include "runner/jobs/limits.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/lists.hpp"
#include "harness/engine/run/demand.hpp"
#include "harness/job/operations.hpp"
#include "harness/output/limits/threshold_check.hpp"
#include "harness/output/rows/row.hpp"

namespace lockmark::cli {
namespace {

// No lock can serve such a load, however quiet the host is.
bool overloads_its_keys(const run::result& r) {
  if (r.job.has_timeline() || r.lock_has.has(feature::optimistic)) return false;
  const run::arrival_load load = run::arrival_load_of(r.job, r.holders);
  return load.attempts_per_s * load.hold_s > load.most_holds;
}

// All limits in one word and one text: those that are worst off.
stored::run_record::limits_section limits_section(const verdicts::ledger& found, bool is_noisy) {
  using verdicts::state;
  const state worst = found.has(verdicts::kind::limit, state::refuted)   ? state::refuted
                      : found.has(verdicts::kind::limit, state::unknown) ? state::unknown
                                                                         : state::proven;
  const auto is_worst = [worst](const auto& o) {
    return o.of == verdicts::kind::limit && o.is == worst;
  };
  const auto why = [](const verdicts::obligation& o) { return text_of(o.why); };
  const std::string text = joined(distinct(found.where(is_worst).all(), why), {}, "; ");
  if (worst == state::refuted) return {"FAILED", text};
  if (worst == state::unknown) return {"UNDECIDED", text};
  const char* const noise = is_noisy ? " although the host was noisy, which only adds latency" : "";
  return {"PASSED", fmt::format("every limit was met{}: {}", noise, text)};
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

void check_limit_operations(const std::vector<gate::threshold>& limits, const config::job& job) {
  for (const gate::threshold& limit : limits) {
    if (!limit.operation.empty()) config::check_operation(job, limit.operation, limit.name());
  }
}

stored::run_record judge_limits(const std::vector<gate::threshold>& limits, const run::result& r,
                  bool ended_early, const report::recorded_run& run) {
  using verdicts::state;
  const bool trusts_timings = r.verdict.valid || r.verdict.invalid_only_for_errors ||
                              (r.verdict.only_noise && overloads_its_keys(r));
  verdicts::ledger found;
  for (const gate::threshold& limit : limits) {
    verdicts::obligation one{.of = verdicts::kind::limit, .subject = limit.name()};
    try {
      one = gate::check_limit(limit, run, trusts_timings);
    } catch (const usage_error& unmeasured) {
      one.why = unmeasured.what();
      found.add(verdicts::ledger_of_error(unmeasured.what()), limit.name());
    }
    if (ended_early && one.is == state::refuted) {
      one.why =
          text_of(one.why) + "; the run ended early because it could no longer meet the limit";
    } else if (ended_early && one.is == state::proven) {
      one.is = state::unknown;
      one.why =
          "the run ended early because it seemed unable to meet a limit, but met it in the end";
    } else if (ended_early) {
      one.why = text_of(one.why) + "; the run ended early because it seemed unable to meet a limit";
    }
    found.record(std::move(one));
  }
  stored::run_record judged = run.record();
  judged.limits = limits_section(found, !r.verdict.valid);
  verdicts::add_conclusion(judged, found);
  return judged;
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
