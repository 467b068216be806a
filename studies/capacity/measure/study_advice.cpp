// Tests the changes that the plan recommends, as `run --what-if` does: short runs of each change
// are interleaved with the unchanged job. The runs of a change are also judged by the objectives.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/errors.hpp"
#include "harness/engine/run/demand.hpp"
#include "studies/capacity/answer/advice.hpp"
#include "studies/capacity/answer/plan.hpp"
#include "studies/capacity/answer/words.hpp"
#include "studies/capacity/measure/single_step.hpp"
#include "studies/capacity/measure/study.hpp"
#include "studies/capacity/model/observed.hpp"

namespace lockmark::capacity {

struct study::advice_run {
  observation seen;
  probe_result found;
  bool lacked_clients = false;
};

namespace {

// A step meets an objective by chance unless this many of its attempts were allowed to be late.
constexpr double fewest_allowed_late = 3;

what_if::sample what_if_sample(const observation& seen, const probe_result& found) {
  const auto p99 = std::ranges::find(seen.quantiles, 0.99, &stats::quantile_estimate::q);
  return {found.granted_per_s, found.granted_share, p99->value};
}

}  // namespace

void study::judge_advice(const std::vector<advice_run>& runs, advice_test& test) const {
  using enum advice_test::result;
  const auto conclude = [&test](advice_test::result shown, std::string detail) {
    test.shows = shown;
    test.detail = std::move(detail);
  };
  // The objective that is closest to being missed.
  share_bounds late;
  const objective* goal = nullptr;
  for (std::size_t k = 0; k < settings_.objectives.size(); ++k) {
    std::vector<stretches> all;
    all.reserve(runs.size());
    for (const advice_run& r : runs) all.push_back(r.seen.against[k]);
    const share_bounds its = bound_share(all, doubt_shown);
    const objective& o = settings_.objectives[k];
    if (goal != nullptr && its.share / o.allowed() <= late.share / goal->allowed()) continue;
    late = its;
    goal = &o;
  }
  const auto fell_behind = [](const advice_run& r) {
    return r.found.overloaded || r.found.dropped > 0 || r.found.granted_share < enough_granted;
  };
  const auto behind = static_cast<std::size_t>(std::ranges::count_if(runs, fell_behind));
  const std::string measured = fmt::format("{} of the requests failed or took longer than {}",
                                           percent_text(late.share), seconds_text(goal->limit_s()));
  if (behind == 0 && late.share <= goal->allowed()) {
    const bool are_enough =
        static_cast<double>(late.attempts) * goal->allowed() >= fewest_allowed_late;
    return conclude(are_enough ? met : unclear, are_enough ? measured : "it had too few requests");
  }
  const auto was_disturbed = [](const advice_run& r) {
    return r.found.disturbed && !lies_within(r.found);
  };
  if (std::ranges::any_of(runs, was_disturbed))
    return conclude(unclear, "the load generator or its host lagged");
  const bool is_clear = late.low > goal->allowed() || 2 * behind > runs.size();
  const bool lacked_clients = std::ranges::all_of(runs, &advice_run::lacked_clients);
  conclude(is_clear ? missed : unclear,
           measured + (lacked_clients ? ", and at times all clients were busy" : ""));
}

// The clients of a split key mostly hold it or wait for it briefly.
config::job study::advice_job(double rate_per_s) const {
  constexpr double cycles_per_request = 3;
  constexpr std::uint64_t most_clients = 4096;
  const full_load& full = (found_.server_search ? *found_.server_search : found_.search).saturated;
  config::job job = search_job(searched_, rate_per_s, advice_run_s(rate_per_s), found_.search);
  job.warmup = calibration_job().warmup;
  job.clients = std::max(job_.clients, full.clients / job.instances);
  if (!full.clients_are_fixed && full.refused_clients == 0) {
    const std::uint64_t needed =
        run::clients_with_headroom(cycles_per_request * rate_per_s * cycle_s(found_));
    job.clients = std::max(job.clients, std::min(needed, most_clients) / job.instances);
  }
  return job;
}

std::optional<study::advice_run> study::run_advice(config::job job, double rate_per_s,
                                                   what_if::trial& t) {
  single_step pacer({.rate_per_s = rate_per_s, .length_s = advice_run_s(rate_per_s)},
                    settings_.objectives, job.longest_wait().count());
  try {
    for (const std::string& setting : t.change.settings) config::apply_set(job, setting);
    config::check_job(job);
    const observation whole = run(job, "test: " + t.change.name, &pacer);
    advice_run made{
        .seen = pacer.meter().observed(), .found = {}, .lacked_clients = whole.clients_all_busy};
    made.seen.run = whole.run;
    made.found = pacer.meter().result(made.seen);
    t.samples.push_back(what_if_sample(made.seen, made.found));
    return made;
  } catch (const usage_error& refusal) {
    t.failure = refusal.what();
    return std::nullopt;
  }
}

void study::test_advice() {
  if (!found_.wanted_per_s || !found_.base || found_.search.ended_as(search_ending::no_rate))
    return;
  const deployment d = size_deployment(found_, *found_.wanted_per_s);
  const auto [rate_per_s, changes] = advice_to_test(found_, d, job_);
  if (changes.empty()) return;
  const auto [rounds, is_compared] = advice_rounds(rate_per_s, changes.size());
  const char* const obstacle = found_.trace && d.shards > 1
                                   ? "the keys of a trace cannot be changed"
                               : rounds == 0 ? "it needs a longer --budget"
                                             : "";
  std::vector<what_if::trial> trials;
  trials.reserve(changes.size());
  for (const what_if::relief& change : changes)
    trials.push_back({.change = change, .failure = obstacle});
  what_if::trial unchanged{{"", "unchanged", {}}};
  std::vector<std::vector<advice_run>> runs(trials.size());
  if (trials.front().failure.empty()) {
    found_.plan = make_plan(found_, crowded_, nullptr);  // in case the study is interrupted
    grown_(nullptr);
    say(fmt::format("Testing the advice at {}.", per_second_text(rate_per_s)));
    const config::job job = advice_job(rate_per_s);
    for (std::size_t round = 0; round < rounds; ++round) {
      for (what_if::trial* t : what_if::order_of_round(unchanged, trials, job_.seed, round)) {
        if (!t->failure.empty() || (t == &unchanged && !is_compared)) continue;
        std::optional<advice_run> made = run_advice(job, rate_per_s, *t);
        if (made && t != &unchanged)
          runs[static_cast<std::size_t>(t - trials.data())].push_back(std::move(*made));
      }
    }
  }
  const stored::what_if_section effects = what_if::conclude(unchanged.samples, trials);
  for (std::size_t i = 0; i < trials.size(); ++i) {
    advice_test& test =
        found_.advice_tests.emplace_back(advice_test{.change = effects.changes[i],
                                                     .rate_per_s = rate_per_s,
                                                     .is_share = rate_per_s < d.wanted_per_s,
                                                     .detail = trials[i].failure});
    if (trials[i].failure.empty() && !is_compared) {
      test.change.outcome = "unclear";
      test.change.why = "a comparison with the unchanged job needs a longer --budget";
    }
    for (const advice_run& r : runs[i]) test.runs.push_back(r.seen.run);
    if (trials[i].failure.empty()) judge_advice(runs[i], test);
  }
}

}  // namespace lockmark::capacity
