#include "harness/measure/check/overwrites.hpp"

#include <gmock/gmock.h>

namespace lockmark::check {
namespace {

using testing::ElementsAre;

event grant(std::uint32_t client) {
  return {.client = client, .kind = event_kind::granted};
}
event release(std::uint32_t client, bool before_commit = false) {
  return {.client = client, .kind = event_kind::released, .early = before_commit};
}
event commit(std::uint32_t client, std::uint64_t value, bool after_lease = false) {
  return {.token = value, .client = client, .kind = event_kind::wrote, .early = after_lease};
}

// Ended leases, two holders, stale reads, early releases and exposed commits.
std::vector<std::uint64_t> causes_in(const std::vector<event>& history) {
  overwrites check(shared_keys{1});
  for (std::int64_t now = 0; event e : history) {
    e.at_ns = ++now;
    check.see(e);
  }
  const overwrite_counts& n = check.counts();
  return {n.ended_lease, n.two_holders, n.stale_read, n.early_release, n.exposed};
}

TEST(overwrites, a_correct_lock_has_none) {
  EXPECT_THAT(causes_in({grant(0), commit(0, 1), release(0), grant(1), commit(1, 2), release(1)}),
              ElementsAre(0, 0, 0, 0, 0));
}

TEST(overwrites, a_read_after_an_acknowledged_commit_is_stale_even_with_early_releases) {
  EXPECT_THAT(causes_in({grant(0), release(0, true), commit(0, 1), grant(1), release(1, true),
                         commit(1, 1)}),
              ElementsAre(0, 0, 1, 0, 0));
}

TEST(overwrites, a_grant_between_a_release_and_its_commit_is_an_early_release) {
  EXPECT_THAT(causes_in({grant(0), release(0, true), grant(1), commit(0, 1), release(1, true),
                         commit(1, 1)}),
              ElementsAre(0, 0, 0, 1, 1));
}

TEST(overwrites, a_late_acknowledgement_is_no_overwrite) {
  EXPECT_THAT(causes_in({grant(0), release(0, true), grant(1), release(1, true), commit(1, 2),
                         commit(0, 1), grant(2), commit(2, 3)}),
              ElementsAre(0, 0, 0, 0, 1));
}

TEST(overwrites, a_second_holder_that_does_not_write_is_no_cause) {
  EXPECT_THAT(causes_in({grant(2), grant(0), release(0, true), grant(1), commit(0, 1),
                         release(1, true), commit(1, 1), release(2)}),
              ElementsAre(0, 0, 0, 1, 1));
}

TEST(overwrites, overlapping_holds_blame_the_lease_only_if_one_had_ended) {
  EXPECT_THAT(causes_in({grant(0), grant(1), commit(1, 1), release(1), commit(0, 1)}),
              ElementsAre(0, 1, 0, 0, 1));
  EXPECT_THAT(causes_in({grant(0), grant(1), commit(1, 1), release(1), commit(0, 1, true)}),
              ElementsAre(1, 0, 0, 0, 1));
  EXPECT_THAT(causes_in({grant(0), grant(1), commit(0, 1, true), release(0), commit(1, 1)}),
              ElementsAre(1, 0, 0, 0, 1));
}

}  // namespace
}  // namespace lockmark::check
