#include "studies/gate/bench/gate_bench.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "drivers/exec/sources/sha256.hpp"
#include "harness/base/files.hpp"
#include "harness/base/redact.hpp"
#include "harness/output/provenance.hpp"
#include "harness/output/rows/cause.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/verdict_text.hpp"
#include "runner/execution/resource.hpp"
#include "runner/servers/any_server.hpp"
#include "studies/gate/evidence/metrics.hpp"
#include "studies/gate/report/outcome_tables.hpp"

namespace lockmark::cli {
namespace {

constexpr std::uint64_t most_attempts = 3;  // for one block
constexpr const char* interrupted_text = "the gate was interrupted before it reached a verdict";

// The reasons of a gate name whatever kept it from passing, and its notes name the reservations.
void add_checks(const gate::candidate_checks& checks, gate::outcome& o) {
  o.checks.add(checks.obligations());
  o.errors = {checks.errors().baseline(), checks.errors().candidate()};
  o.resources = checks.resources().result();
  if (o.found.how != gate::decision::pass) o.changes = checks.changes().texts();
  if (gate::skipped_timings(o.found)) {
    for (const std::string& text : checks.changes().timing_texts()) o.found.brief_notes[text] = "";
  }
  const verdicts::verdict v = verdicts::conclude(gate::ledger_of(o));
  for (const verdicts::obligation& found : o.checks.all()) {
    const std::string why = text_of(found.why);
    const auto says_it = [&why](const std::string& text) { return text.find(why) != text.npos; };
    if (std::ranges::any_of(o.found.reasons, says_it)) continue;
    const verdicts::grade its_grade = verdicts::grade_of(found);
    if (its_grade == verdicts::grade::qualified || found.is_note()) {
      o.found.notes.push_back(verdicts::sentence_of(found));
    } else if (its_grade == v.is() && !v.is_green()) {
      o.found.reasons.push_back(verdicts::sentence_of(found));
    }
  }
}

// Until a run has told the label of an adapter.
std::string planned_name(const config::job& job) {
  const auto adapter = job.options.find("client");
  if (adapter != job.options.end()) return adapter->second;
  return job.lock.empty() ? "default lock" : job.lock;
}

}  // namespace

gate_bench::gate_bench(gate_plan plan, runner& runs)
    : plan_(std::move(plan)),
      runner_(runs),
      order_(gate::order_of_sides(plan_.seed, gate::most_pairs)),
      checks_(plan_.limits) {
  candidate_ = checked_side(plan_.candidate);
  if (plan_.stored.empty()) {
    baseline_ = checked_side(plan_.baseline);
  } else {
    check_stored_baseline(plan_.stored, candidate_.job.job);
    for (const stored_run& one : plan_.stored) {
      checks_.see_baseline(one.run);
      baseline_pace_.see(one.run);
    }
    checks_.set_baseline_stored();
    outcome_.baseline = "stored runs";
  }
  for (const gate::threshold& limit : plan_.limits) runner_.ledger().plan_limit(limit.name());
  outcome_.job = candidate_.job.name;
  outcome_.seed = plan_.seed;
}

gate_bench::used_side gate_bench::checked_side(const gate_side& side) {
  used_side used{side, {plan_.job.name(), plan_.job.resolve({}, {.defaults = side.set})}, nullptr};
  if (side.target.empty()) {
    throw usage_error(
        "the {} has no target; give --on TARGET for both sides or --{} on=TARGET for this side, "
        "with a target such as redis://host:port or local:redis",
        side.name, side.name);
  }
  used.what.target = target_for(side.target, is_own_client(used.job.job.lock));
  // Another lockmark may have other locks.
  if (side.program == this_lockmark) {
    try {
      runner_.check(used.job.job, used.what.target);
    } catch (const usage_error& e) {
      throw usage_error("the {} cannot run: {}", side.name, e.what());
    }
  }
  result_folder& folder = runner_.folder();
  folder.record_job(fmt::format("{} of the {}", used.job.name, side.name), used.job.job);
  folder.record_target("of the " + side.name, side.target);
  if (side.program != this_lockmark) folder.record_file(side.program);
  used.binary_fingerprint = exec::sha256_of_file(side.program);
  return used;
}

// Sides that name the same target share its servers.
void gate_bench::start(used_side& side) {
  inject::fault_needs needs = inject::needs_of(candidate_.job.job);
  if (plan_.stored.empty()) needs.add(inject::needs_of(baseline_.job.job));
  side.where = &runner_.servers(side.what.target, needs);
  (&side == &candidate_ ? outcome_.candidate : outcome_.baseline) =
      side_text(side.what, planned_name(side.job.job), *side.where);
  if (plan_.in_process) return;
  std::vector<std::string> environment = settings_environment(*side.where);
  if (const resolved_target* const rows = runner_.resource_for(side.job.job, *side.where))
    environment.push_back(fmt::format("{}={}", resource_variable, rows->url));
  side.process = std::make_unique<side_process>(gate_run_request{
      side.what, plan_.job_argument, side.where->url, runner_.folder().path(), plan_.agents,
      std::move(environment)});
  // Stages, traces and bursts begin with their process.
  if (side.job.job.has_timeline()) side.process->restart_for_each_block();
}

std::string gate_bench::place_text(std::size_t pair) const {
  return fmt::format("{} {}", plan_.stored.empty() ? "pair" : "run", pair);
}

// Both runs of a pair have the same arrivals and holds; each pair has different ones.
planned_run gate_bench::plan_block(const used_side& side, std::size_t pair,
                                   std::uint64_t attempt) const {
  const job_changes changes{.defaults = {fmt::format("seed={}", plan_.seed + pair)},
                            .overrides = side.what.set};
  return {fmt::format("{}, {}", place_text(pair), side.what.name), attempt, side.job.name,
          plan_.job.resolve({}, changes)};
}

// The two runs of a pair must be adjacent in time, so a pair that was interrupted is measured
// again. A violation or a stuck lock counts all the same.
bool gate_bench::can_replay(std::size_t pair) {
  const auto has_run = [this](const used_side& side, std::size_t of) {
    return side.where != nullptr && runner_.resumed(plan_block(side, of, 0)).has_value();
  };
  if (has_run(baseline_, pair + 1) || has_run(candidate_, pair + 1)) return true;
  for (std::uint64_t attempt = 0; attempt < most_attempts; ++attempt) {
    const auto run = runner_.resumed(plan_block(candidate_, pair, attempt));
    if (run && report::row_of(*run).failed()) return true;
  }
  return false;
}

report::recorded_run gate_bench::run(const used_side& side, std::uint64_t attempt) {
  const std::size_t pair = session_ ? session_->pairs() + 1 : 1;
  const planned_run block = plan_block(side, pair, attempt);
  if (auto earlier = replays_ ? runner_.resumed(block) : std::nullopt) return std::move(*earlier);
  if (plan_.in_process) {
    executed done = runner_.measure(block, *side.where);
    const bool has_hung = &side == &candidate_ && gate::has_hung_client(done.written);
    if (has_hung || report::row_of(done.written).verdict().is() != verdicts::grade::error)
      return std::move(done.written);
    throw run_failure(
        fmt::format("the {}'s run failed: {}", side.what.name, done.result.full_why()));
  }
  const auto show = [this, pair] { show_progress(pair); };
  show();
  report::recorded_run done = side.process->measure(plan_.seed + pair, show);
  runner_.clear_progress();
  runner_.add(block, done);
  for (const message& change : report::cluster_messages(done)) {
    notes_.push_back(fmt::format("the {}'s run {} may distort the comparison: {}", side.what.name,
                                 done.name, text_of(change)));
  }
  return done;
}

// The clients sufficed for the baseline, so it is the candidate's own slowness that ties them up.
bool gate_bench::is_overwhelmed(const report::recorded_run& run, const used_side& side) const {
  return &side == &candidate_ && may_be_far_slower() && baseline_pace_.is_known() &&
         gate::only_lacked_clients(run);
}

// The same, even if the backlog of the warm-up leaves the block without any finished attempt.
bool gate_bench::is_swamped(const report::recorded_run& run, const used_side& side) const {
  return &side == &candidate_ && baseline_pace_.swamps(run);
}

bool gate_bench::is_invalid(const report::recorded_run& run, const used_side& side) const {
  // In a pair, host noise is part of the random variation that the test allows for.
  const bool is_noise = plan_.stored.empty() && gate::has_only_noise(run);
  const report::row summary = report::row_of(run);
  return (summary.fell_short || (!summary.valid && !is_noise)) && !is_overwhelmed(run, side);
}

// Why a completed run cannot be used; empty if it can. A machine that stalled for a second leaves
// too few attempts.
std::string gate_bench::flaw_of(const report::recorded_run& run, const used_side& side) const {
  if (is_invalid(run, side)) return fmt::format("INVALID: {}", gate::reasons_of(run));
  const std::string who = fmt::format("the {}", side.what.name);
  try {
    if (session_) {
      gate::block_of(metrics_, run, who);
    } else {
      std::vector<gate::metric> needed = candidates_for_comparison();
      std::erase_if(needed, [](const gate::metric& m) {
        return !m.is_required && !gate::operation_in(m.name).empty();
      });
      gate::measured_by(needed, false, run, who);
    }
  } catch (const usage_error& e) {
    return e.what();
  }
  return "";
}

// Both sides may have the same rare hang, so the candidate fails only once chance is ruled out, or
// if no repetition of a block ends.
bool gate_bench::fails_by_hangs(const report::recorded_run& hung) {
  const gate::error_rates& errors = checks_.errors();
  candidate_failed_ =
      ++hangs_in_a_row_ == most_attempts ||
      log_.blames_candidate_for_hangs(errors.baseline().calls, errors.candidate().calls);
  if (candidate_failed_) {
    spoiled_ = fmt::format(
        "the candidate's run {}: the lock client hangs, although its server still replies",
        hung.name);
  }
  return candidate_failed_;
}

// Whether the run leaves no point in repeating it. Sets spoiled_ if so.
bool gate_bench::ends_session(const report::recorded_run& run, used_side& side) {
  const report::row summary = report::row_of(run);
  const std::string whose = fmt::format("the {}'s run {}", side.what.name, run.name);
  if (runner::is_interrupted() || run.run.status == "interrupted") {
    spoiled_ = interrupted_text;
    return true;
  }
  if (!side.identity) side.identity = identity_of(run, side);
  if (const std::string copy = report::reimplementation_note(run);
      !copy.empty() && std::ranges::count(notes_, copy) == 0)
    notes_.push_back(copy);
  // Repeating a run must not hide a violation.
  const bool is_candidate = &side == &candidate_;
  if (outcome_.started_utc.empty()) {
    outcome_.started_utc = run.run.started_utc;
    outcome_.provenance = run.content().at("provenance");
  }
  const bool is_no_lock = summary.stuck() || report::has_failed_probe(run);
  if (gate::has_hung_client(run) && !summary.failed() && !is_no_lock) {
    log_.add_hang(is_candidate, run);
    if (is_candidate) return fails_by_hangs(run);
  }
  if (is_no_lock || (is_candidate && summary.failed() && !flaw_of(run, side).empty())) {
    spoiled_ = fmt::format("{}: {}", whose, report::verdict_sentence(run));
    candidate_failed_ = is_candidate;
    baseline_failed_ = !is_candidate;
    if (is_candidate)
      unpaired_violations_ = static_cast<std::uint64_t>(summary["violations"].value.value_or(0));
    return true;
  }
  // A violation in a usable run ends the session after its pair.
  if (const auto failure = checks_.failure(); failure && !summary.failed()) {
    spoiled_ = *failure;
    return candidate_failed_ = true;
  }
  const bool has_many_errors = run.verdict.errors.many;
  if (summary.fell_short && !has_many_errors && !gate::was_only_stalled(run) &&
      !is_overwhelmed(run, side) && !is_swamped(run, side)) {
    spoiled_ = fmt::format("{} is INVALID: {}", whose, gate::reasons_of(run));
  }
  outcome_.is_invalid = spoiled_.has_value();
  return outcome_.is_invalid;
}

// Errors that spoil the candidate's runs are its own only if the baseline has less than half as
// many.
bool gate_bench::has_errors_of_its_own() const {
  if (baseline_failed_) return true;
  const gate::error_rates& errors = checks_.errors();
  if (errors.baseline().failed == 0) return errors.baseline().calls > 0;
  return 2 * errors.baseline().rate() < errors.candidate().rate();
}

bool gate_bench::may_be_far_slower() const {
  return !session_ || session_->is_far_worse_so_far();
}

// See slow_candidate.hpp. Once the sides have been close, a slow block is more likely to be noise,
// and both sides are treated alike. A repetition gets the job's full time.
report::recorded_run gate_bench::run_candidate(std::uint64_t attempt) {
  if (side_process* const process = candidate_.process.get()) {
    const bool is_limited = plan_.may_cut_blocks && attempt == 0 && may_be_far_slower();
    process->limit_blocks(is_limited ? baseline_pace_.block_limit(candidate_.job.job)
                                     : std::nullopt);
  }
  report::recorded_run done = run(candidate_, attempt);
  const bool is_far_slower = may_be_far_slower() && baseline_pace_.outpaces(done);
  // A stall does not explain a block that has used up its time, or a second one in a row.
  const bool had_its_chance = attempt > 0 || gate::ran_out_of_time(done, candidate_.job.job);
  if (!is_far_slower && !(had_its_chance && baseline_pace_.is_faster_than(done))) return done;
  if (is_invalid(done, candidate_) || flaw_of(done, candidate_).empty()) return done;
  return gate::with_bounded_percentiles(std::move(done));
}

// A run that is unusable is repeated up to twice, and so is a bound that is compared with stored
// runs. Nothing if that fails too, or after an interrupt. In the first pair, too few attempts are
// no accident: throws usage_error.
std::optional<report::recorded_run> gate_bench::valid_run(used_side& side) {
  const bool is_candidate = &side == &candidate_;
  std::uint64_t with_many_errors = 0;
  std::uint64_t swamped = 0;
  hangs_in_a_row_ = 0;
  std::string flaw;
  bool was_invalid = false;
  std::optional<report::recorded_run> usable;
  for (std::uint64_t attempt = 0; attempt < most_attempts; ++attempt) {
    report::recorded_run done = is_candidate ? run_candidate(attempt) : run(side, attempt);
    is_candidate ? checks_.see_candidate(done) : checks_.see_baseline(done);
    if (ends_session(done, side)) return std::nullopt;
    const report::row summary = report::row_of(done);
    const bool has_many_errors = done.verdict.errors.many;
    if (has_many_errors) ++with_many_errors;
    if (is_swamped(done, side)) ++swamped;
    was_invalid = is_invalid(done, side);
    if (session_ && !was_invalid) drop_missing_metrics(done);
    flaw = flaw_of(done, side);
    if (!flaw.empty()) {
      log_.add_discarded(is_candidate, flaw, has_many_errors || summary.fell_short || !was_invalid);
      continue;
    }
    const bool is_best = summary.failed() || plan_.stored.empty() || !gate::is_bound(done);
    usable = std::move(done);
    if (is_best) break;
  }
  if (usable) {
    log_.add_used(*usable);
    if (!is_candidate) baseline_pace_.see(*usable);
    return usable;
  }
  if (swamped == most_attempts) {
    candidate_failed_ = true;
    spoiled_ =
        "in three consecutive runs, the candidate was too slow to serve half of the load that the "
        "baseline served";
    return std::nullopt;
  }
  if (!session_ && !was_invalid) throw usage_error(flaw);
  candidate_failed_ = is_candidate && with_many_errors == most_attempts && has_errors_of_its_own();
  outcome_.is_invalid = !candidate_failed_ && was_invalid;
  spoiled_ =
      fmt::format("three consecutive runs of the {} were unusable: {}", side.what.name, flaw);
  return std::nullopt;
}

// No process may take part in two rounds, because the tests count rounds as independent.
void gate_bench::restart_if_round_ended() {
  const auto is_running = [](const used_side& s) { return s.process && s.process->is_running(); };
  if (!replays_ && !is_running(baseline_) && !is_running(candidate_)) session_->end_round();
  if (session_->is_round_open()) return;
  for (used_side* side : {&baseline_, &candidate_}) {
    if (side->process) side->process->begin_stop();
  }
  for (used_side* side : {&baseline_, &candidate_}) {
    if (side->process) side->process->stop();
  }
}

// A broken baseline leaves nothing to compare, but must not hide that the candidate is broken too.
void gate_bench::check_candidate_alone() {
  const std::optional<std::string> of_baseline = std::exchange(spoiled_, std::nullopt);
  valid_run(candidate_);
  if (!candidate_failed_) spoiled_ = of_baseline;
}

void gate_bench::take_pair() {
  const std::size_t number = session_ ? session_->pairs() : 0;
  const bool baseline_first = order_.at(number) == 'b';
  std::optional<report::recorded_run> baseline, candidate;
  if (baseline_first) baseline = valid_run(baseline_);
  if (!spoiled_) candidate = valid_run(candidate_);
  if (baseline_first && baseline_failed_) check_candidate_alone();
  if (!spoiled_ && !baseline_first) baseline = valid_run(baseline_);
  if (!baseline || !candidate) return;
  if (!session_) begin_session(*baseline, *candidate);
  gate::pair p{block_of(*baseline, baseline_), block_of(*candidate, candidate_)};
  const std::vector<double> from = p.baseline.values, to = p.candidate.values;
  session_->add(std::move(p));
  // A side that starts cold for each block must not be compared with one that stays warm.
  if (!plan_.in_process &&
      baseline_.process->can_stay_running() != candidate_.process->can_stay_running()) {
    baseline_.process->restart_for_each_block();
    candidate_.process->restart_for_each_block();
  }
  restart_if_round_ended();
  outcome_.order += order_[number];
  outcome_.runs.emplace_back(baseline->name, candidate->name);
  tell(from, to);
  end_pair(*candidate);
}

// A run of the candidate alone, if the baseline is stored.
void gate_bench::take_run() {
  const std::optional<report::recorded_run> candidate = valid_run(candidate_);
  if (!candidate) return;
  if (!session_) begin_session(plan_.stored.front().run, *candidate);
  gate::block b = block_of(*candidate, candidate_);
  const std::vector<double> values = b.values;
  session_->add(std::move(b));
  restart_if_round_ended();
  outcome_.runs.emplace_back("", candidate->name);
  tell(stored_medians_, values);
  end_pair(*candidate);
}

// Checks the limits and the errors.
void gate_bench::end_pair(const report::recorded_run& candidate) {
  checks_.end_pair(candidate);
  if (const auto failure = checks_.failure()) session_->fail(*failure);
}

void gate_bench::show_progress(std::size_t pair) {
  const bool looks_worse = session_ && session_->is_far_worse_so_far();
  runner_.announce(
      "gate",
      fmt::format("{}, {}: {}", place_text(pair), time_left(to_seconds(runner_.now() - began_)),
                  looks_worse ? "the candidate looks much worse" : "no clear difference yet"));
}

// Shows the changes in the last pair.
void gate_bench::tell(const std::vector<double>& baseline, const std::vector<double>& candidate) {
  runner_.log(progress_.add_pair(place_text(session_->pairs()), metrics_, baseline, candidate));
  runner_.publish(progress_.output(outcome_.baseline, outcome_.candidate));
}

gate::outcome gate_bench::measure() {
  start(candidate_);
  if (plan_.stored.empty()) start(baseline_);
  runner_.ledger().begin();
  runner_.save_index();
  began_ = runner_.now();
  runner_.log(fmt::format("seed {}", plan_.seed));
  while (!spoiled_ && (!session_ || session_->wants_more())) {
    replays_ = can_replay(session_ ? session_->pairs() + 1 : 1);
    try {
      if (plan_.stored.empty()) {
        take_pair();
      } else {
        take_run();
      }
    } catch (const std::runtime_error& e) {
      runner_.clear_progress();
      // The signal ends a side's process that has only just started.
      if (runner::is_interrupted() && dynamic_cast<const run_failure*>(&e) != nullptr) {
        spoiled_ = interrupted_text;
      } else if (session_ && session_->pairs() > 0) {
        spoiled_ = error_ = without_logins(e.what());
        error_refutes_ = verdicts::kind_of_error(e);
      } else {
        throw;
      }
    }
  }
  // The sides clean up before the runner stops their servers.
  baseline_.process.reset();
  candidate_.process.reset();
  if (!session_) session_.emplace(std::vector<gate::metric>{});
  if (spoiled_ && candidate_failed_) session_->fail(*spoiled_);
  if (spoiled_ && !candidate_failed_) session_->spoil(*spoiled_);
  return conclude(to_seconds(runner_.now() - began_));
}

gate::outcome gate_bench::conclude(double took_s) const {
  gate::outcome o = outcome_;
  o.took_s = took_s;
  o.found = session_->conclude();
  o.found.violations += unpaired_violations_;
  o.only_warns = elsewhere_ && !candidate_failed_;
  o.is_invalid = o.is_invalid && o.found.how != gate::decision::regression;
  add_identities(o);
  o.found.notes.insert(o.found.notes.end(), notes_.begin(), notes_.end());
  log_.amend(o.found);
  if (o.only_warns) {
    o.found.notes.push_back(
        "the stored baseline is from another machine, so a regression only produces a warning");
  }
  if (error_) o.checks = verdicts::ledger_of_error(*error_, error_refutes_);
  add_checks(checks_, o);
  if (o.found.stored > 0 && o.found.stored < gate::least_stored) {
    o.found.notes.push_back(
        fmt::format("with fewer than {} stored runs, slower timings only produce a warning; give "
                    "--against the folder of a gate session, which has enough runs",
                    gate::least_stored));
  }
  return o;
}

}  // namespace lockmark::cli
