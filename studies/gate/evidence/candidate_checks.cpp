#include "studies/gate/evidence/candidate_checks.hpp"

#include <functional>

#include "harness/base/strings.hpp"
#include "harness/output/limits/threshold_check.hpp"
#include "harness/output/rows/operations.hpp"
#include "harness/output/rows/row.hpp"
#include "studies/gate/decision/session.hpp"

namespace lockmark::gate {
namespace {

bool covers_every_block(const threshold& limit) {
  return limit.is_upper() && (limit.figure == "max" || limit.figure == "longest_gap" ||
                              report::known_figure(limit.figure).in == report::unit::count);
}

bool covers_all_calls(const threshold& limit) {
  return limit.figure == "error_rate";
}

bool covers_all_attempts(const threshold& limit) {
  return limit.figure == "success_rate" && !limit.is_upper();
}

error_count errors_in(const report::row& summary, const report::recorded_run& run) {
  const report::call_counts calls = report::calls_of(run);
  return {calls.failed, calls.all, summary.top_error, summary.top_error_count};
}

// A release or renewal that finds its lock gone is no error, but it is compared in the same way.
error_count losses_in(const report::recorded_run& run) {
  const stored::counts_section& n = run.counts;
  return {n.release_not_owner + n.renewals_lost, n.granted + n.renewals + n.renewals_lost};
}

// REQUIRES: at least one attempt.
double share_granted(const error_count& attempts) {
  return static_cast<double>(attempts.calls - attempts.failed) /
         static_cast<double>(attempts.calls);
}

std::string against(const error_count& baseline) {
  if (baseline.calls == 0) return "";
  return fmt::format(", against {:.3g} % of the baseline's", 100 * baseline.rate());
}

void record_comparison(decision how, const char* subject, const std::string& text,
                       verdicts::ledger& to) {
  if (how == decision::pass) return;
  const auto is = how == decision::regression ? verdicts::state::refuted : verdicts::state::unknown;
  to.record({.of = verdicts::kind::no_regression, .subject = subject, .is = is, .why = text});
}

// The gate's table has medians, which these findings would seem to contradict.
bool is_about_one_block(const verdicts::obligation& o) {
  return o.why.is(finding_type::few_grants);
}

}  // namespace

candidate_checks::candidate_checks(const std::vector<threshold>& limits) {
  for (const threshold& limit : limits) tallies_.push_back({limit});
}

void candidate_checks::see_candidate(const report::recorded_run& run) {
  using verdicts::kind;
  const report::row summary = report::row_of(run);
  if (summary.complete || summary.failed()) {
    const verdicts::ledger found = summary.obligations.only(
        {kind::exclusion, kind::progress, kind::lock_probe, kind::no_errors, kind::advisory});
    of_lock_.add(found.where(std::not_fn(is_about_one_block)));
    of_lock_.add(found.where(is_about_one_block), "in a block of the candidate");
  }
  if (!summary.complete) return;
  errors_.add_to_candidate(errors_in(summary, run));
  losses_.add_to_candidate(losses_in(run));
  resources_.see_candidate(run);
  changes_.see_candidate(run);
  for (tally& t : tallies_) {
    if (!covers_every_block(t.limit)) continue;
    // Whether a discarded block is measured again is not up to this limit.
    const verdicts::obligation found = check_limit(t.limit, run, false);
    const bool is_usable = summary.valid || summary.only_noise;
    if (is_usable || found.is == verdicts::state::refuted) t.count(found);
  }
}

void candidate_checks::see_baseline(const report::recorded_run& run) {
  errors_.add_to_baseline(errors_in(report::row_of(run), run));
  losses_.add_to_baseline(losses_in(run));
  resources_.see_baseline(run);
  changes_.see_baseline(run);
}

void candidate_checks::set_baseline_stored() {
  errors_.set_baseline_stored();
  losses_.set_baseline_stored();
}

void candidate_checks::end_pair(const report::recorded_run& candidate) {
  errors_.end_pair();
  losses_.end_pair();
  const bool is_valid = report::row_of(candidate).valid;
  for (tally& t : tallies_) {
    // For every limit, this finds a metric that the job does not have.
    const verdicts::obligation found = check_limit(t.limit, candidate, is_valid);
    if (covers_all_attempts(t.limit)) {
      t.count_attempts(found, candidate);
    } else if (!covers_every_block(t.limit)) {
      t.count(found);
    }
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

// One block may be too short for the limit, because the total decides whether there were enough.
void candidate_checks::tally::count_attempts(verdicts::obligation of_block,
                                             const report::recorded_run& run) {
  const stored::counts_section n =
      limit.operation.empty() ? run.counts : report::operation_of(run, limit.operation).counts;
  const std::uint64_t due = n.attempts + n.dropped;
  const error_count own{due - n.granted, due};
  if (due > 0 && !limit.is_broken_by(share_granted(own))) of_block.is = verdicts::state::proven;
  if (of_block.is != verdicts::state::unknown) attempts.add(own);
  count(of_block);
}

bool candidate_checks::tally::has_failed() const {
  if (covers_every_block(limit)) return broken > 0;
  return 2 * broken > std::max(first_rounds, met + broken);
}

verdicts::obligation candidate_checks::tally::result(const error_count& errors) const {
  using verdicts::state;
  const std::size_t blocks = met + broken + open;
  const auto with = [&](state is, const std::string& text) {
    return verdicts::obligation{verdicts::kind::limit, limit.name(), is, blocks,
                                fmt::format("{}: {}", limit.name(), text)};
  };
  if (has_failed()) {
    return with(state::refuted,
                fmt::format("{} of {} candidate runs failed this check; in the last run, {}",
                            broken, met + broken, last_broken));
  }
  if (covers_all_calls(limit)) {
    const std::string text =
        fmt::format("{} of the candidate's {} calls failed", with_separators(errors.failed),
                    with_separators(errors.calls));
    if (limit.is_broken_by(errors.rate())) return with(state::refuted, text);
    if (has_enough_calls(limit, errors.calls)) return with(state::proven, text);
    return with(state::unknown, text + ", but these are too few calls to show such a rate");
  }
  if (attempts.calls > 0) {
    const std::string text = fmt::format("{} of the candidate's {} attempts were granted",
                                         with_separators(attempts.calls - attempts.failed),
                                         with_separators(attempts.calls));
    if (limit.is_broken_by(share_granted(attempts))) return with(state::refuted, text);
    if (attempts.calls < attempts_to_meet(limit))
      return with(state::unknown, text + ", but these are too few to show such a rate");
  }
  // One test of mutual exclusion is enough, as it is without a limit.
  const bool needs_all = covers_every_block(limit) && limit.figure != "violations";
  const bool is_met = met > 0 && (needs_all ? met == blocks : 2 * met >= blocks);
  const std::string count = fmt::format("{} of {} candidate runs met this limit", met, blocks);
  if (is_met) return with(state::proven, count);
  if (needs_all && open > 0) return with(state::unknown, "in one run, " + last_open);
  if (open > 0 && limit.figure == "recovery")
    return with(state::unknown, "in one run, " + last_open);
  if (open == 0 && blocks > 0) {
    return with(state::unknown, count + ", but the gate stopped before it could decide");
  }
  const char* const lack = limit.figure == "violations" ? "tested mutual exclusion" : "were valid";
  return with(state::unknown, fmt::format("only {}, and too few {} to fail it", count, lack));
}

std::string candidate_checks::errors_text() const {
  const error_count& own = errors_.candidate();
  return fmt::format(
      "error_rate: {:.3g} % of the candidate's calls failed ({} of {}){}; most common error: {}",
      100 * own.rate(), with_separators(own.failed), with_separators(own.calls),
      against(errors_.baseline()), own.top_error);
}

std::string candidate_checks::losses_text() const {
  const error_count& own = losses_.candidate();
  return fmt::format(
      "lost locks: {:.3g} % of the candidate's releases and renewals found the lock no longer held "
      "({} of {}){}",
      100 * own.rate(), with_separators(own.failed), with_separators(own.calls),
      against(losses_.baseline()));
}

std::optional<std::string> candidate_checks::failure() const {
  if (errors_.decide() == decision::regression) return errors_text();
  if (losses_.decide() == decision::regression) return losses_text();
  for (const resource_comparison& resource : resources_.result()) {
    if (resource.how == decision::regression) return resource.why;
  }
  const auto failed = std::ranges::find_if(tallies_, &tally::has_failed);
  if (failed == tallies_.end()) return std::nullopt;
  return text_of(failed->result(errors_.candidate()).why);
}

verdicts::ledger candidate_checks::obligations() const {
  verdicts::ledger all;
  // The totals say more than the errors of one block, so they are recorded first.
  if (errors_.candidate().failed > 0 &&
      of_lock_.has(verdicts::kind::no_errors, verdicts::state::refuted)) {
    all.refute(verdicts::kind::no_errors, errors_text());
  }
  record_comparison(errors_.decide(), "error_rate", errors_text(), all);
  record_comparison(losses_.decide(), "lost locks", losses_text(), all);
  for (const resource_comparison& resource : resources_.result()) {
    record_comparison(resource.how, resource.name.c_str(), resource.why, all);
  }
  all.add(of_lock_);
  for (const tally& t : tallies_) all.record(t.result(errors_.candidate()));
  return all;
}

}  // namespace lockmark::gate
