#include "studies/gate/evidence/side_changes.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::gate {
namespace {

report::recorded_run run_with_wait(double held_ns, double free_ns, int waits_for_disk) {
  const double mean_ns = held_ns + free_ns;
  nlohmann::ordered_json content;
  content["waits"] = {{"mean_ns", mean_ns},
                      {"all", {{"held", held_ns / mean_ns}, {"free", free_ns / mean_ns}}}};
  content["cost_per_acquire"] = {{"grants", 100}, {"server", {{"cmd.eval", 200}}}};
  if (waits_for_disk > 0) content["cost_per_acquire"]["server"]["cmd.waitaof"] = waits_for_disk;
  return {"block", content};
}

TEST(side_changes, names_the_part_that_grew_and_the_new_commands) {
  side_changes changes;
  changes.see_baseline(run_with_wait(4e6, 1e6, 0));
  changes.see_candidate(run_with_wait(5e6, 1e9, 200));
  EXPECT_THAT(changes.texts(),
              testing::ElementsAre(testing::EndsWith("(\"free\") grew from 1.0 ms to 1.0 s"),
                                   testing::EndsWith(": waitaof from 0.0 to 2.0")));
}

TEST(side_changes, says_nothing_of_small_differences_or_an_older_baseline) {
  side_changes changes;
  changes.see_candidate(run_with_wait(4.1e6, 1e6, 3));
  changes.see_baseline({"older", nlohmann::ordered_json::object()});
  EXPECT_THAT(changes.texts(), testing::IsEmpty());
  changes.see_baseline(run_with_wait(4e6, 1e6, 0));
  EXPECT_THAT(changes.texts(), testing::IsEmpty());
}

}  // namespace
}  // namespace lockmark::gate
