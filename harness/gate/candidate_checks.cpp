#include "harness/gate/candidate_checks.hpp"

#include "harness/gate/session.hpp"
#include "harness/gate/threshold_check.hpp"
#include "harness/report/formats.hpp"
#include "harness/report/row.hpp"

namespace lockmark::gate {
namespace {

bool covers_every_block(const threshold& limit) {
  return limit.is_upper() && (limit.figure == "max" || limit.figure == "longest_gap" ||
                              report::known_figure(limit.figure).in == report::unit::count);
}

bool covers_all_calls(const threshold& limit) {
  return limit.figure == "error_rate";
}

error_count errors_in(const report::row& summary, const report::recorded_run& run) {
  const report::json& errors = report::look(run.content, {"verdict", "errors"});
  return {report::count_of(report::look(errors, {"failed_operations"})),
          report::count_of(report::look(errors, {"operations"})), summary.top_error,
          summary.top_error_count};
}

}  // namespace

candidate_checks::candidate_checks(const std::vector<threshold>& limits) {
  for (const threshold& limit : limits) tallies_.push_back({limit});
}

void candidate_checks::see_candidate(const report::recorded_run& run) {
  using verdicts::kind;
  const report::row summary = report::row_of(run);
  if (summary.complete || summary.failed()) {
    of_lock_.add(summary.obligations.only(
        {kind::exclusion, kind::progress, kind::lock_probe, kind::no_errors}));
  }
  if (!summary.complete) return;
  candidate_errors_.add(errors_in(summary, run));
  for (tally& t : tallies_) {
    if (!covers_every_block(t.limit)) continue;
    // Whether a discarded block is measured again is not up to this limit.
    const verdicts::obligation found = check_limit(t.limit, run, false);
    const bool is_usable = summary.valid || summary.only_noise;
    if (is_usable || found.is == verdicts::state::refuted) t.count(found);
  }
}

void candidate_checks::see_baseline(const report::recorded_run& run) {
  baseline_errors_.add(errors_in(report::row_of(run), run));
}

void candidate_checks::set_baseline_stored() {
  is_baseline_stored_ = true;
  errors_.set_stored(baseline_errors_);
}

void candidate_checks::end_pair(const report::recorded_run& candidate) {
  const error_count own = std::exchange(candidate_errors_, {});
  is_baseline_stored_ ? errors_.add_run(own)
                      : errors_.add_pair(std::exchange(baseline_errors_, {}), own);
  const bool is_valid = report::row_of(candidate).valid;
  for (tally& t : tallies_) {
    // For every limit, this finds a metric that the job does not have.
    const verdicts::obligation found = check_limit(t.limit, candidate, is_valid);
    if (!covers_every_block(t.limit)) t.count(found);
  }
}

void candidate_checks::tally::count(const verdicts::obligation& of_block) {
  if (of_block.is == verdicts::state::proven) {
    ++met;
  } else if (of_block.is == verdicts::state::refuted) {
    ++broken;
    last_broken = text_of(of_block.why);
  } else {
    ++open;
    last_open = text_of(of_block.why);
  }
}

bool candidate_checks::tally::has_failed() const {
  if (covers_every_block(limit)) return broken > 0;
  return 2 * broken > std::max(first_rounds, met + broken);
}

verdicts::obligation candidate_checks::tally::result(const error_count& errors) const {
  using verdicts::state;
  const std::size_t blocks = met + broken + open;
  const auto with = [&](state is, const std::string& text) {
    return verdicts::obligation{verdicts::kind::limit, limit.name(), is, met,
                                fmt::format("{}: {}", limit.name(), text)};
  };
  if (has_failed()) {
    return with(state::refuted,
                fmt::format("{} of {} candidate runs failed this check; in the last run, {}",
                            broken, met + broken, last_broken));
  }
  if (covers_all_calls(limit) && blocks >= first_rounds && limit.is_broken_by(errors.rate())) {
    return with(state::refuted,
                fmt::format("{} of the candidate's {} calls failed", errors.failed, errors.calls));
  }
  // One test of mutual exclusion is enough, as it is without a limit.
  const bool needs_all = covers_every_block(limit) && limit.figure != "violations";
  const bool is_met = met > 0 && (needs_all ? met == blocks : 2 * met >= blocks);
  const std::string count = fmt::format("{} of {} candidate runs met this limit", met, blocks);
  if (is_met) return with(state::proven, count);
  if (needs_all && open > 0) return with(state::unknown, "in one run, " + last_open);
  const char* const lack = limit.figure == "violations" ? "tested mutual exclusion" : "were valid";
  return with(state::unknown, fmt::format("only {}, and too few {} to fail it", count, lack));
}

std::optional<std::string> candidate_checks::failure() const {
  if (errors_.decide() == decision::regression) return errors_.text();
  const auto failed = std::ranges::find_if(tallies_, &tally::has_failed);
  if (failed == tallies_.end()) return std::nullopt;
  return text_of(failed->result(errors_.candidate()).why);
}

verdicts::ledger candidate_checks::obligations() const {
  verdicts::ledger all;
  const decision of_errors = errors_.decide();
  // The totals say more than the errors of one block, so they are recorded first.
  if (errors_.candidate().failed > 0 &&
      of_lock_.has(verdicts::kind::no_errors, verdicts::state::refuted)) {
    all.refute(verdicts::kind::no_errors, errors_.text());
  }
  if (of_errors != decision::pass) {
    const bool is_worse = of_errors == decision::regression;
    all.record({.of = verdicts::kind::no_regression,
                .subject = "error_rate",
                .is = is_worse ? verdicts::state::refuted : verdicts::state::unknown,
                .why = errors_.text()});
  }
  all.add(of_lock_);
  for (const tally& t : tallies_) all.record(t.result(errors_.candidate()));
  return all;
}

}  // namespace lockmark::gate
