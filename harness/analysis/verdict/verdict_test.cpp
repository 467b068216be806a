#include "harness/analysis/verdict/verdict.hpp"

#include <gtest/gtest.h>

#include <random>

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/analysis/verdict/saved.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/messages/catalog_safety.hpp"

namespace lockmark::verdicts {
namespace {

ledger completed_ledger() {
  ledger done;
  done.prove(kind::completed, 1);
  return done;
}

TEST(verdict, the_headline_of_a_reservation_begins_with_what_passed) {
  ledger found;
  found.prove(kind::completed, 1);
  found.refute(kind::advisory, restored_message("verdict_few_granted", {"0.3"}));
  ledger held = found;
  held.prove(kind::exclusion, 100);
  EXPECT_EQ(conclude(held).headline(),
            "PASS with reservations: exclusion held, but only 0.3 % of the attempts were granted");
  EXPECT_EQ(conclude(found).headline().find("held"), std::string::npos);
}

TEST(verdict, the_answer_begins_with_the_main_fact) {
  ledger held = completed_ledger();
  held.prove(kind::exclusion, 100);
  EXPECT_EQ(conclude(held).answer(), "PASS");
  ledger overloaded = held;
  overloaded.refute(kind::advisory, restored_message("verdict_overloaded", {"51"}));
  EXPECT_EQ(conclude(overloaded).answer(),
            "overloaded: only 51 % of the attempts were granted; exclusion held (PASS with "
            "reservations)");
  held.refute(kind::full_speed, "the machine was busy");
  EXPECT_EQ(conclude(held).answer(), conclude(held).headline());
  overloaded.refute(kind::exclusion, "two holders");
  EXPECT_EQ(conclude(overloaded).answer(), "NOT HELD: two holders");
}

TEST(verdict, the_answer_says_that_nothing_contended_also_on_a_busy_machine) {
  ledger idle = completed_ledger();
  idle.leave_open(kind::exclusion, msg<"untested_no_meeting">(), no_contention);
  EXPECT_TRUE(conclude(idle).is_green());
  EXPECT_TRUE(conclude(idle).answer().ends_with("nothing contended (PASS)"));
  idle.refute(kind::full_speed, "the machine was busy");
  EXPECT_TRUE(conclude(idle).answer().ends_with(
      "nothing contended (PASS with reservations: the machine was busy)"));
}

TEST(verdict, is_never_green_by_default) {
  EXPECT_EQ(conclude({}).is(), grade::undecided);
  EXPECT_EQ(conclude(plan_of_run({})).exit_status(), 3);
  EXPECT_EQ(grade{}, grade::fail);
  EXPECT_TRUE(conclude(completed_ledger()).is_green());
}

TEST(ledger, zero_observations_prove_nothing) {
  ledger found = completed_ledger();
  found.prove(kind::exclusion, 0);
  EXPECT_EQ(conclude(found).is(), grade::qualified);
  found.prove(kind::exclusion, 1);
  EXPECT_EQ(conclude(found).is(), grade::pass);
}

TEST(ledger, one_unfinished_part_leaves_the_whole_unfinished) {
  ledger found = completed_ledger();
  found.leave_open(kind::completed, "killed");
  found.prove(kind::completed, 1);
  EXPECT_EQ(conclude(found).headline(), "UNDECIDED: killed");
}

TEST(ledger, a_planned_obligation_without_evidence_stays_unknown) {
  ledger found = completed_ledger();
  found.record({kind::limit, "--require p50<1s", state::proven, 9, "met"});
  found.add_missing(plan_of_run({"--require p50<1s", "--require p99<1s"}).only({kind::limit}));
  const verdict v = conclude(found);
  ASSERT_EQ(v.findings().size(), 1U);
  EXPECT_EQ(v.findings()[0].subject, "--require p99<1s");
  EXPECT_EQ(v.is(), grade::undecided);
}

TEST(ledger, keeps_every_refutation_and_survives_being_saved) {
  std::mt19937 random(79);  // NOLINT(cert-msc51-cpp)
  for (int round = 0; round < 200; ++round) {
    ledger found;
    std::vector<kind> refuted;
    for (int step = 0; step < 12; ++step) {
      const obligation next{static_cast<kind>(random() % kind_count),
                            random() % 2 == 0 ? "" : "row", static_cast<state>(random() % 3),
                            random() % 3, "why"};
      found.record(next);
      if (next.is == state::refuted) refuted.push_back(next.of);
    }
    const verdict before = conclude(found);
    const verdict after = conclude(
        read_obligations(stored::decode<stored::conclusion_section>(conclusion_json(before))));
    for (const kind of : refuted) EXPECT_TRUE(after.obligations().has(of, state::refuted));
    EXPECT_EQ(after.is(), before.is());
    EXPECT_EQ(after.word(), before.word());
  }
}

TEST(ledger, an_obligation_of_a_later_version_cannot_pass) {
  auto saved = conclusion_json(conclude(completed_ledger()));
  saved["obligations"].push_back(saved["obligations"][0]);
  saved["obligations"][1]["kind"] = "new_kind";
  EXPECT_EQ(conclude(read_obligations(stored::decode<stored::conclusion_section>(saved))).is(),
            grade::undecided);
}

TEST(ledger, different_code_is_invalid_and_not_an_error) {
  EXPECT_EQ(conclude(ledger_of_error("no server")).exit_status(), 2);
  const auto status_after = [](const std::exception& e) {
    return conclude(ledger_of_error(e.what(), kind_of_error(e))).exit_status();
  };
  EXPECT_EQ(status_after(other_code_error("on b: INVALID, different code: x.py")), 3);
  EXPECT_EQ(status_after(other_code_error("any text")), 3);
  EXPECT_EQ(status_after(usage_error("cannot read 'INVALID, different code: x.py'")), 2);
}

TEST(reservations, about_the_lock_come_before_those_about_the_job) {
  ledger found;
  found.prove(kind::completed, 1);
  found.leave_open(kind::exclusion, msg<"untested_one_client">());
  found.leave_open(kind::progress, "a long gap");
  EXPECT_EQ(conclude(found).reason(), "a long gap");
}

}  // namespace
}  // namespace lockmark::verdicts
