// When the gate may call two sides identical.
#include "studies/gate/evidence/identity.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::gate {
namespace {

TEST(gate_identity, is_identical_only_with_equal_and_complete_fingerprints) {
  const side_identity side{"client", "binary", "1.0"};
  EXPECT_TRUE(compare_identities(side, side, false).is_identical);
  side_identity partial = side;
  partial.is_partial = true;
  for (const likeness& found :
       {compare_identities(side, side, true), compare_identities(partial, side, false),
        compare_identities(side, {"other", "binary", "1.0"}, false),
        compare_identities(side, {"client", "other", "1.0"}, false),
        compare_identities({}, {}, false)}) {
    EXPECT_FALSE(found.is_identical);
    EXPECT_THAT(found.note, testing::Not(testing::HasSubstr("identical")));
  }
  EXPECT_THAT(compare_identities(partial, partial, false).note, testing::HasSubstr("partial"));
}

TEST(gate_identity, of_a_built_in_lock_is_that_of_its_binary) {
  const side_identity side{"", "0123456789abcdef", "1.0"};
  EXPECT_TRUE(compare_identities(side, side, false).is_identical);
  EXPECT_EQ(compare_identities(side, side, true).note, "");
  EXPECT_EQ(identity_text(side), "lockmark 1.0, binary 0123456789ab");
}

TEST(gate_identity, does_not_pass_batches_against_a_baseline_of_single_calls) {
  const side_identity batched{"client"};
  const side_identity called{.client_fingerprint = "client", .calls_through_pipe = true};
  const auto verdict = [](const side_identity& baseline, const side_identity& candidate,
                          decision reached) {
    conclusion c;
    c.how = decision::pass;
    c.how = reached;
    compare_protocols(baseline, candidate, c);
    return c.how;
  };
  EXPECT_EQ(verdict(called, batched, decision::pass), decision::inconclusive);
  EXPECT_EQ(verdict(called, batched, decision::regression), decision::regression);
  EXPECT_EQ(verdict(called, called, decision::pass), decision::pass);
  EXPECT_EQ(verdict(batched, called, decision::pass), decision::pass);
  EXPECT_EQ(verdict(batched, batched, decision::pass), decision::pass);
  EXPECT_EQ(verdict(called, {}, decision::pass), decision::pass) << "a built-in lock";
}

TEST(gate_identity, ignores_only_the_path_of_the_adapter) {
  config::job a = config::default_job(), b = a;
  a.options["client"] = "main/lock.py";
  b.options["client"] = "lock.py";
  EXPECT_FALSE(jobs_differ(a, b));
  b.options["delay"] = "20ms";
  EXPECT_TRUE(jobs_differ(a, b));
}

}  // namespace
}  // namespace lockmark::gate
