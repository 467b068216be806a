#include "studies/audit/conclusion.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::audit {
namespace {

using testing::HasSubstr;

case_entry finished(std::string id, const attempt& first, verdict others) {
  case_entry e{.which = {std::move(id), "", [](stage&) -> task<void> { co_return; }}};
  e.attempts.add(first, false);
  while (e.attempts.attempts_needed() > 0) {
    e.attempts.add(others == first.is ? first : attempt{others}, false);
  }
  e.is_done = true;
  return e;
}

case_entry finished(std::string id, verdict is) {
  return finished(std::move(id), {is, "why"}, is);
}

audit_result concluded(std::size_t passes, std::initializer_list<case_entry> others) {
  std::deque<case_entry> all(passes, finished("renew.keeps", verdict::pass));
  all.insert(all.end(), others);
  audit_result result;
  conclude_cases(all, result);
  return result;
}

TEST(audit_conclusion, supports_a_pass_only_with_enough_verdicts) {
  const case_entry open = finished("wait.reset.1", verdict::inconclusive);
  EXPECT_EQ(concluded(9, {open}).doubt, "");
  EXPECT_THAT(concluded(9, {open, open}).doubt, HasSubstr("2 of 11 cases are inconclusive"));
  EXPECT_THAT(concluded(99, {finished("exclusion.stress", verdict::inconclusive)}).doubt,
              HasSubstr("exclusion.stress"));
  EXPECT_THAT(concluded(0, {finished("tokens.increase", verdict::skip)}).doubt,
              HasSubstr("none of the selected cases"));
}

TEST(audit_conclusion, does_not_discard_two_holders_or_an_operation_that_never_works) {
  attempt overlap{verdict::fail, "two holders"};
  overlap.is_proof = true;
  EXPECT_THAT(concluded(99, {finished("wait.race.1", overlap, verdict::pass)}).doubt,
              HasSubstr("wait.race.1 failed, but too rarely"));
  const attempt thrown{.is = verdict::fail, .finding = "throws", .is_immediate = true};
  EXPECT_THAT(concluded(99, {finished("renew.keeps", thrown, verdict::pass)}).doubt,
              HasSubstr("too rarely"));
  const case_entry unrecorded{.which = {.id = "renew.reset.N", .title = "", .doubt = "renew fails"},
                              .is_done = true};
  const audit_result result = concluded(99, {unrecorded});
  EXPECT_THAT(result.doubt, HasSubstr("renew fails"));
  EXPECT_EQ(result.cases.back().shown.is, verdict::inconclusive);
}

TEST(audit_conclusion, does_not_pass_a_case_that_failed_only_during_stalls) {
  for (const verdict is : {verdict::fail, verdict::inconclusive}) {
    case_entry stalled = finished("shared.queue", verdict::pass);
    stalled.attempts = {};
    while (stalled.attempts.attempts_needed() > 0) stalled.attempts.add({is, "why"}, true);
    EXPECT_EQ(concluded(99, {stalled}).doubt.empty(), is != verdict::fail);
  }
}

TEST(audit_conclusion, does_not_pass_if_many_faults_did_not_strike) {
  const attempt missed{.is = verdict::skip, .unmet_premise = "fault"};
  const case_entry skipped = finished("acquire.reset.1", missed, verdict::skip);
  EXPECT_EQ(concluded(9, {skipped, skipped}).doubt, "");
  EXPECT_THAT(concluded(3, {skipped, skipped}).doubt, HasSubstr("did not strike in 2 of 5"));
}

TEST(audit_conclusion, confirms_a_programming_error_at_once_and_counts_it) {
  const attempt thrown{.is = verdict::fail,
                       .finding = "throws KeyError",
                       .rules = {"error"},
                       .cause = "KeyError",
                       .is_conclusive = true,
                       .errors = {{"KeyError", {"throws KeyError", 2}}, {"X", {"throws X", 1}}}};
  const audit_result result =
      concluded(0, {finished("a", thrown, verdict::pass), finished("b", thrown, verdict::pass)});
  EXPECT_EQ(result.cases[0].shown.is, verdict::fail);
  EXPECT_EQ(result.cases[0].shown.finding, "throws KeyError; thrown 4 times in 2 cases");
  EXPECT_THAT(result.notes, testing::ElementsAre("throws X; thrown 2 times in 2 cases (a)"));
}

TEST(audit_conclusion, does_not_call_a_case_inconclusive_that_was_not_run) {
  case_entry waiting = finished("a", verdict::pass);
  waiting.attempts = {};
  waiting.is_done = false;
  const audit_result result = concluded(1, {waiting});
  EXPECT_EQ(result.cases.back().shown.is, verdict::not_run);
  EXPECT_FALSE(result.is_complete);
}

TEST(audit_conclusion, merges_causes_that_share_a_clue) {
  const auto failed = [](std::vector<std::string> clues) {
    return finished("a",
                    {.is = verdict::fail,
                     .finding = clues.front(),
                     .rules = {"harm"},
                     .cause = clues.front(),
                     .clues = clues},
                    verdict::fail);
  };
  const audit_result result =
      concluded(0, {failed({"deletes", "lies"}), failed({"lies"}), failed({"leaks"})});
  EXPECT_EQ(result.cases[1].shown.cause, "deletes");
  EXPECT_EQ(result.cases[2].shown.cause, "leaks");
}

TEST(audit_conclusion, lists_faulted_cases_under_a_bug_that_needs_no_fault) {
  attempt plain{verdict::fail, "same", {}, {"leftover"}, "plain"};
  plain.is_fault_free = true;
  const attempt alike{verdict::fail, "same", {}, {"leftover"}, "at DEL"};
  const attempt other{verdict::fail, "other", {}, {"leftover"}, "at SET"};
  const audit_result result =
      concluded(0, {finished("a", alike, verdict::fail), finished("b", plain, verdict::fail),
                    finished("c", other, verdict::fail)});
  EXPECT_EQ(result.cases[0].shown.cause, "plain");
  EXPECT_EQ(result.cases[2].shown.cause, "at SET");
}

}  // namespace
}  // namespace lockmark::audit
