#include "studies/capacity/report/report_ledger.hpp"

#include "harness/analysis/verdict/saved.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "studies/capacity/report/report_summary.hpp"

namespace lockmark::capacity {
namespace {

// Periodic stalls rule out the wanted rate, but perhaps not a lower one.
bool meets_no_rate(const saved_study& study) {
  const saved_answer& why = study.unconfirmed;
  return why.verdict == "NO" && why.cause != "stalls";
}

// Neither the answer nor the search reached a conclusion.
bool is_inconclusive(const saved_study& study) {
  const std::string& verdict = study.answer.verdict;
  if (verdict == "YES" || verdict == "NO" || meets_no_rate(study)) return false;
  return !study.confirmed_per_s() || study.limited_by_harness;
}

std::string reason_in(const saved_study& study) {
  if (!study.answer.reason.empty()) return study.answer.reason;
  if (!study.unconfirmed.reason.empty()) return study.unconfirmed.reason;
  return summary_of(study).front();
}

void record_ending(const saved_study& study, verdicts::ledger& to) {
  const auto& early = study.ended_early;
  if (early && early->exit_status == 2) {
    to.refute(verdicts::kind::completed, early->why, "unmeasured");
  } else if (early) {
    to.leave_open(verdicts::kind::completed, early->why, "inconclusive");
  } else if (study.complete == false) {
    to.leave_open(verdicts::kind::completed, msg<"verdict_unfinished">(), "inconclusive");
  } else {
    to.prove(verdicts::kind::completed, 1);
  }
}

void record_answer(const saved_study& study, const study_list& all, verdicts::ledger& to) {
  using verdicts::kind;
  const std::uint64_t steps = std::max<std::size_t>(1, study.probes.size());
  const std::string reason = reason_in(study);
  if (meets_no_rate(study)) {
    to.refute(std::ranges::all_of(all, meets_no_rate) ? kind::some_rate : kind::advisory, reason,
              "no_rate");
  } else if (is_inconclusive(study)) {
    to.leave_open(kind::some_rate, reason);
  } else {
    to.prove(kind::some_rate, steps);
  }
  const std::string& answer = study.answer.verdict;
  const bool is_required = study.required;
  const kind wanted = is_required ? kind::required_rate : kind::advisory;
  if (answer == "YES") {
    to.prove(wanted, steps);
  } else if (answer == "NO") {
    to.refute(wanted, reason);
  } else if (!answer.empty() || is_required) {
    to.leave_open(wanted, reason);
  }
}

}  // namespace

verdicts::ledger ledger_of(const saved_study& study, const study_list& all) {
  verdicts::ledger found;
  if (const auto& failure = study.lock_failure; study.has_lock_failed()) {
    const bool is_stuck = failure.type == "stuck";
    found.refute(is_stuck ? verdicts::kind::progress : verdicts::kind::exclusion, failure.message);
  } else {
    record_answer(study, all, found);
  }
  record_ending(study, found);
  found.add(verdicts::read_obligations(study.lock_checks));
  return found;
}

}  // namespace lockmark::capacity
