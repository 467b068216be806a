#include "studies/capacity/report/report_ledger.hpp"

#include "harness/verdict/saved.hpp"
#include "studies/capacity/report/report_summary.hpp"

namespace lockmark::capacity {
namespace {

// Periodic stalls rule out the wanted rate, but perhaps not a lower one.
bool meets_no_rate(const json& study) {
  const json& why = look(study, {"unconfirmed"});
  return text_at(why, "verdict") == "NO" && text_at(why, "cause") != "stalls";
}

// Neither the answer nor the search reached a conclusion.
bool is_inconclusive(const json& study) {
  const std::string verdict = verdict_of(study);
  if (verdict == "YES" || verdict == "NO" || meets_no_rate(study)) return false;
  return !look(study, {"highest_rate_per_s"}).is_object() ||
         is_true(look(study, {"limited_by_harness"}));
}

std::string reason_in(const json& study) {
  for (const char* part : {"answer", "unconfirmed"}) {
    if (std::string reason = text_at(look(study, {part}), "reason"); !reason.empty()) return reason;
  }
  return summary_of(study).front();
}

void record_ending(const json& study, verdicts::ledger& to) {
  const json& early = look(study, {"ended_early"});
  if (look(early, {"exit_status"}) == 2) {
    to.refute(verdicts::kind::completed, text_at(early, "why"), "unmeasured");
  } else if (early.is_object()) {
    to.leave_open(verdicts::kind::completed, text_at(early, "why"), "inconclusive");
  } else if (look(study, {"complete"}) == false) {
    to.leave_open(verdicts::kind::completed, {"verdict_unfinished", {}}, "inconclusive");
  } else {
    to.prove(verdicts::kind::completed, 1);
  }
}

void record_answer(const json& study, const std::vector<json>& all, verdicts::ledger& to) {
  using verdicts::kind;
  const std::uint64_t steps = std::max<std::size_t>(1, look(study, {"probes"}).size());
  const std::string reason = reason_in(study);
  if (meets_no_rate(study)) {
    to.refute(std::ranges::all_of(all, meets_no_rate) ? kind::some_rate : kind::advisory, reason,
              "no_rate");
  } else if (is_inconclusive(study)) {
    to.leave_open(kind::some_rate, reason);
  } else {
    to.prove(kind::some_rate, steps);
  }
  const std::string answer = verdict_of(study);
  const bool is_required = is_true(look(study, {"required"}));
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

verdicts::ledger ledger_of(const json& study, const std::vector<json>& all) {
  verdicts::ledger found;
  if (const json& failure = look(study, {"lock_failure"}); failure.is_object()) {
    const bool is_stuck = text_at(failure, "type") == "stuck";
    found.refute(is_stuck ? verdicts::kind::progress : verdicts::kind::exclusion,
                 text_at(failure, "message"));
  } else {
    record_answer(study, all, found);
  }
  record_ending(study, found);
  found.add(verdicts::read_obligations(look(study, {"lock_checks"})));
  return found;
}

}  // namespace lockmark::capacity
