#include "program/commands/gate/gate_bench.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/files.hpp"
#include "harness/gate/metrics.hpp"
#include "harness/report/row.hpp"
#include "harness/report/run_text.hpp"
#include "program/commands/gate/stored_baseline.hpp"
#include "program/console/progress.hpp"
#include "program/runner/execute.hpp"

namespace lockmark::cli {

gate_bench::gate_bench(gate_plan plan)
    : plan_(std::move(plan)), order_(gate::order_of_sides(plan_.seed, gate::most_pairs)) {
  interrupts();
  // Bad input is refused before any server starts.
  if (plan_.stored.empty()) find_job(plan_.job, plan_.baseline.set);
  candidate_ = settle(plan_.candidate);
  if (plan_.stored.empty()) {
    baseline_ = settle(plan_.baseline);
  } else {
    check_stored_baseline(plan_.stored, candidate_.job.job);
  }
  create_private_folders(plan_.out);
  limits_broken_.resize(plan_.limits.size());

  outcome_.job = candidate_.job.name;
  outcome_.seed = plan_.seed;
  outcome_.candidate = side_text(candidate_.what, candidate_.job, *candidate_.where);
  if (plan_.stored.empty()) {
    outcome_.baseline = side_text(baseline_.what, baseline_.job, *baseline_.where);
  }
}

// Sides that name the same target share its servers.
gate_bench::used_side gate_bench::settle(const gate_side& side) {
  used_side used{side, find_job(plan_.job, side.set), nullptr};
  if (side.target.empty()) {
    throw usage_error(
        "the {} has no target; give --on TARGET for both sides or --{} on=TARGET for this side, "
        "with a target such as redis://host:port or local:redis",
        side.name, side.name);
  }
  auto at = targets_.find(side.target);
  if (at == targets_.end()) {
    const auto needs = inject::needs_of(used.job.job);
    at = targets_.emplace(side.target, resolve_target(side.target, needs)).first;
  }
  used.where = &at->second;
  used.process = std::make_unique<side_process>(
      gate_run_request{side, plan_.job, used.where->url, plan_.out, plan_.agents});
  return used;
}

std::vector<gate::metric> gate_bench::candidates_for_comparison() const {
  const bool alone = gate::nobody_waits(candidate_.job.job) &&
                     (!plan_.stored.empty() || gate::nobody_waits(baseline_.job.job));
  std::vector<gate::metric> all = gate::known_metrics(alone);
  if (!plan_.metrics.empty()) {
    std::erase_if(all, [&](const gate::metric& m) {
      return std::ranges::find(plan_.metrics, m.name, &gate::metric::name) == plan_.metrics.end();
    });
  }
  std::erase_if(all, [&](const gate::metric& m) {
    return std::ranges::find(plan_.left_out, m.name) != plan_.left_out.end();
  });
  for (gate::metric& m : all) {
    const auto given = plan_.tolerated.find(m.name);
    if (given != plan_.tolerated.end()) m.tolerated = given->second;
  }
  return all;
}

// The first pair determines which metrics can be compared.
void gate_bench::begin_session(const report::recorded_run& baseline,
                               const report::recorded_run& candidate) {
  const bool by_name = !plan_.metrics.empty();
  metrics_ = gate::measured_by(candidates_for_comparison(), by_name, candidate, "the candidate");
  metrics_ = gate::measured_by(metrics_, by_name, baseline, "the baseline");
  outcome_.started_utc = candidate.content.at("run").at("started_utc").get<std::string>();
  outcome_.provenance = candidate.content.at("provenance");
  if (plan_.stored.empty()) {
    session_.emplace(metrics_);
    return;
  }
  const std::string here = gate::host_fingerprint(candidate);
  elsewhere_ = std::ranges::any_of(
      plan_.stored, [&](const auto& run) { return gate::host_fingerprint(run) != here; });
  std::vector<gate::block> blocks;
  for (const report::recorded_run& run : plan_.stored) {
    blocks.push_back(gate::block_of(metrics_, run, "the baseline", false));
    // From another machine: the difference is already known.
    if (elsewhere_) blocks.back().control.reset();
  }
  session_.emplace(metrics_, std::move(blocks));
  outcome_.stored = baseline.name;
  outcome_.baseline = fmt::format("{} stored run{}, {} on {}", plan_.stored.size(),
                                  plan_.stored.size() == 1 ? "" : "s",
                                  baseline.content.at("run").at("lock").get<std::string>(),
                                  baseline.content.at("run").at("target").get<std::string>());
}

std::string gate_bench::place_text(std::size_t pair) const {
  return fmt::format("{} {}", plan_.stored.empty() ? "pair" : "run", pair);
}

report::recorded_run gate_bench::run(const used_side& side) {
  const std::size_t pair = session_ ? session_->pairs() + 1 : 1;
  progress_display display(fmt::format("{}, {}", place_text(pair), side.what.name), plan_.quiet);
  const real_clock clock;
  const time_point began = clock.now();
  const auto show = [&] {
    const auto elapsed = std::chrono::duration<double>(clock.now() - began).count();
    display.announce(fmt::format("running for {:.0f} s", elapsed));
  };
  show();
  // Both runs of a pair have the same arrivals and holds; each pair has different ones.
  return side.process->measure(plan_.seed + pair, show);
}

// Why a completed run cannot be used; empty if it can. A machine that stalled for a second leaves
// too few attempts.
std::string gate_bench::flaw_of(const report::recorded_run& run, const used_side& side) const {
  // In a pair, host noise is part of the random variation that the test allows for.
  const bool is_noise = plan_.stored.empty() && gate::has_only_noise(run);
  if (!run.content.at("verdict").at("valid").get<bool>() && !is_noise) {
    return fmt::format("INVALID: {}", gate::reasons_of(run));
  }
  const std::string who = fmt::format("the {}", side.what.name);
  try {
    if (session_) {
      gate::block_of(metrics_, run, who);
    } else {
      gate::measured_by(candidates_for_comparison(), false, run, who);
    }
  } catch (const usage_error& e) {
    return e.what();
  }
  return "";
}

// A run that is unusable is repeated up to twice, and so is a bound that is compared with stored
// runs. Nothing if that fails too, or after an interrupt. In the first pair, too few attempts are
// no accident: throws usage_error.
std::optional<report::recorded_run> gate_bench::valid_run(const used_side& side) {
  const nlohmann::ordered_json::json_pointer many_errors("/verdict/errors/many");
  int with_many_errors = 0;
  std::string flaw;
  std::optional<report::recorded_run> usable;
  constexpr int attempts = 3;
  for (int attempt = 0; attempt < attempts; ++attempt) {
    report::recorded_run done = run(side);
    const bool cut_short = done.content.at("run").at("status") == "interrupted";
    if (interrupts() > 0 || cut_short) {
      spoiled_ = "the gate was interrupted before it reached a verdict";
      return std::nullopt;
    }
    if (report::row_of(done).stuck()) {
      spoiled_ = fmt::format("the {}'s run {}: {}", side.what.name, done.name,
                             report::verdict_sentence(done));
      candidate_failed_ = &side == &candidate_;
      return std::nullopt;
    }
    if (done.content.value(many_errors, false)) ++with_many_errors;
    flaw = flaw_of(done, side);
    // Repeating a run must not hide a violation.
    const bool violated = &side == &candidate_ && report::row_of(done).failed();
    if (violated && !flaw.empty()) {
      spoiled_ =
          fmt::format("the candidate's run {}: {}", done.name, report::verdict_sentence(done));
      candidate_failed_ = true;
      return std::nullopt;
    }
    if (!flaw.empty()) continue;
    if (violated || plan_.stored.empty() || !gate::is_bound(done)) return done;
    usable = std::move(done);
  }
  if (usable) return usable;
  if (!session_ && !flaw.starts_with("INVALID")) throw usage_error(flaw);
  candidate_failed_ = &side == &candidate_ && with_many_errors == attempts;
  spoiled_ =
      fmt::format("three consecutive runs of the {} were unusable: {}", side.what.name, flaw);
  return std::nullopt;
}

void gate_bench::take_pair() {
  const std::size_t number = session_ ? session_->pairs() : 0;
  const bool baseline_first = order_.at(number) == 'b';
  std::optional<report::recorded_run> baseline, candidate;
  if (baseline_first) baseline = valid_run(baseline_);
  if (!spoiled_) candidate = valid_run(candidate_);
  if (!spoiled_ && !baseline_first) baseline = valid_run(baseline_);
  if (!baseline || !candidate) return;
  if (!session_) begin_session(*baseline, *candidate);
  gate::pair p{gate::block_of(metrics_, *baseline, "the baseline"),
               gate::block_of(metrics_, *candidate, "the candidate")};
  const gate::pair told = p;
  session_->add(std::move(p));
  // A side that starts cold for each block must not be compared with one that stays warm.
  if (baseline_.process->can_stay_running() != candidate_.process->can_stay_running()) {
    baseline_.process->restart_for_each_block();
    candidate_.process->restart_for_each_block();
  }
  outcome_.order += order_[number];
  outcome_.runs.emplace_back(baseline->name, candidate->name);
  tell(told.baseline.values, told.candidate.values);
  judge_limits(*candidate);
}

// A run of the candidate alone, if the baseline is stored.
void gate_bench::take_run() {
  const std::optional<report::recorded_run> candidate = valid_run(candidate_);
  if (!candidate) return;
  if (!session_) begin_session(plan_.stored.front(), *candidate);
  gate::block b = gate::block_of(metrics_, *candidate, "the candidate", false);
  const std::vector<double> values = b.values;
  session_->add(std::move(b));
  outcome_.runs.emplace_back("", candidate->name);
  std::vector<double> usual;
  for (const gate::finding& f : session_->conclude().metrics) usual.push_back(f.baseline);
  tell(usual, values);
  judge_limits(*candidate);
}

// A limit is broken if more than half of the candidate's valid runs break it, and at least six do.
void gate_bench::judge_limits(const report::recorded_run& candidate) {
  if (!report::row_of(candidate).valid) return;
  ++runs_with_limits_checked_;
  for (std::size_t i = 0; i < plan_.limits.size(); ++i) {
    const auto said = gate::broken_by(plan_.limits[i], candidate);
    if (said && ++limits_broken_[i] * 2 > std::max(gate::first_pairs, runs_with_limits_checked_)) {
      session_->fail(
          fmt::format("--fail {}: {} of {} candidate runs failed this check; in the last run, {}",
                      plan_.limits[i].text, limits_broken_[i], runs_with_limits_checked_, *said));
    }
  }
}

// Prints the changes in the last pair.
void gate_bench::tell(const std::vector<double>& baseline,
                      const std::vector<double>& candidate) const {
  if (plan_.quiet) return;
  std::string changes;
  for (std::size_t m = 0; m < metrics_.size(); ++m) {
    const double change = candidate[m] / baseline[m] - 1;
    changes +=
        fmt::format("{} {} {:+.1f} %", changes.empty() ? "" : ",", metrics_[m].name, 100 * change);
  }
  fmt::print(stderr, "{}:{}\n", place_text(session_->pairs()), changes);
}

gate::outcome gate_bench::measure() {
  const real_clock clock;
  const time_point began = clock.now();
  if (!plan_.quiet) fmt::print(stderr, "seed {}\n", plan_.seed);
  while (!spoiled_ && (!session_ || session_->wants_more())) {
    if (plan_.stored.empty()) {
      take_pair();
    } else {
      take_run();
    }
  }
  if (!session_) session_.emplace(std::vector<gate::metric>{});
  if (spoiled_ && candidate_failed_) session_->fail(*spoiled_);
  if (spoiled_ && !candidate_failed_) session_->spoil(*spoiled_);
  return conclude(std::chrono::duration<double>(clock.now() - began).count());
}

gate::outcome gate_bench::conclude(double took_s) const {
  gate::outcome o = outcome_;
  o.took_s = took_s;
  o.found = session_->conclude();
  o.only_warns = elsewhere_ && !candidate_failed_;
  if (o.only_warns) {
    o.found.notes.push_back(
        "the stored baseline is from another machine, so a regression only produces a warning");
  }
  if (!plan_.limits.empty() && runs_with_limits_checked_ * 2 <= gate::first_pairs &&
      runs_with_limits_checked_ < session_->pairs()) {
    o.found.how = std::max(o.found.how, gate::decision::inconclusive);
    o.found.reasons.emplace_back("too few of the candidate's runs were valid to check its limits");
  }
  if (!plan_.stored.empty() && plan_.stored.size() < gate::least_stored) {
    o.found.notes.push_back(
        fmt::format("with fewer than {} stored runs, slower timings only produce a warning; give "
                    "--against the folder of a gate session, which has enough runs",
                    gate::least_stored));
  }
  return o;
}

}  // namespace lockmark::cli
