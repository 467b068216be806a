#include "program/commands/help/topics.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/analysis/verdict/verdict.hpp"
#include "harness/output/limits/threshold.hpp"
#include "harness/output/rows/figures.hpp"
#include "studies/audit/stage/result.hpp"

namespace lockmark::cli {
namespace {

TEST(help_topics, explain_every_verdict_that_a_ledger_can_give) {
  for (std::size_t k = 0; k < verdicts::kind_count; ++k) {
    for (const auto is : {verdicts::state::unknown, verdicts::state::refuted}) {
      verdicts::ledger found;
      found.prove(verdicts::kind::completed, 1);
      found.record({.of = static_cast<verdicts::kind>(k), .is = is});
      const std::string word = verdicts::conclude(found).word();
      EXPECT_THAT(help_on(word), testing::HasSubstr(": " + word + "\n"));
      EXPECT_NE(help_on(name_of(verdicts::lock_state_of(found))), "");
    }
  }
}

TEST(help_topics, explain_the_verdicts_of_each_study) {
  for (const std::string_view word : enum_names(audit::verdict{})) {
    EXPECT_THAT(help_on(word), testing::HasSubstr("audit: "));
  }
  for (const char* word : {"verdict", "YES", "no", "UNKNOWN", "WARNING", "PASSED", "depends",
                           "confirmed", "refuted", "saturated", "INCOMPLETE", "not_held"}) {
    EXPECT_NE(help_on(word), "") << word;
  }
  EXPECT_EQ(help_on("maybe"), "");
}

TEST(metric_names, that_an_output_shows_are_accepted) {
  for (const report::figure& f : report::figures()) {
    const std::string label = report::metric_label(f);
    for (const std::string_view name :
         {f.name, std::string_view(label), f.gate.name, f.column.head}) {
      EXPECT_EQ(report::find_figure(name), name.empty() ? nullptr : &f) << name;
    }
  }
  for (const char* limit : {"acquire_p99<1s", "P99 latency < 1s", "read.acquire_p99<1s"}) {
    const auto parsed = gate::parse_threshold(limit, true);
    ASSERT_TRUE(parsed) << limit;
    EXPECT_EQ((*parsed).figure, "p99");
  }
  EXPECT_EQ(report::find_figure("p999"), nullptr);
}

}  // namespace
}  // namespace lockmark::cli
