#include "harness/output/sheet/sequence.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

namespace lockmark::report {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(sequence_diagram, shows_a_whole_proof_and_keeps_the_lines_of_a_stack_trace) {
  const std::vector<sequence_step> steps{
      {.client = "A",
       .kind = step_kind::request,
       .text = "UPDATE " + std::string(40, 'x') + " WHERE expired",
       .is_proof = true},
      {.client = "A", .kind = step_kind::fault, .text = "Traceback:\n  File a.py"}};
  EXPECT_THAT(sequence_lines({steps, 24}, 64),
              ElementsAre(HasSubstr("UPDATE"), HasSubstr("WHERE expired"),
                          testing::EndsWith("Traceback:"), testing::EndsWith("  File a.py")));
}

TEST(sequence_diagram, never_hides_a_fault_a_proof_or_their_neighbors) {
  std::mt19937 random(64);  // NOLINT(cert-msc51-cpp, bugprone-random-generator-seed)
  for (int round = 0; round < 500; ++round) {
    sheet_sequence sequence{std::vector<sequence_step>(random() % 120), 24};
    std::vector<sequence_step>& steps = sequence.steps;
    for (sequence_step& step : steps) {
      step.is_proof = random() % 40 == 0;
      if (random() % 40 == 0) step.kind = step_kind::fault;
    }
    std::vector<bool> is_shown;
    for (const sequence_row& row : listed_steps(sequence)) {
      ASSERT_TRUE(row.step == nullptr ? row.hidden > 1 : row.step == &steps.at(is_shown.size()));
      is_shown.insert(is_shown.end(), row.step == nullptr ? row.hidden : 1, row.step != nullptr);
    }
    ASSERT_EQ(is_shown.size(), steps.size());
    for (std::size_t n = 0; n < steps.size(); ++n) {
      if (!steps[n].is_proof && steps[n].kind != step_kind::fault) continue;
      for (std::size_t k = n < 2 ? 0 : n - 2; k < std::min(n + 3, steps.size()); ++k) {
        EXPECT_TRUE(is_shown[k]) << "round " << round << ", event " << k;
      }
    }
  }
  EXPECT_THAT(sequence_lines({std::vector<sequence_step>(52), 24}, 80),
              testing::Contains(HasSubstr("(28 more events)")));
}

}  // namespace
}  // namespace lockmark::report
