#include "harness/engine/run/cluster_events.hpp"

#include <gmock/gmock.h>

namespace lockmark::run {
namespace {

using testing::ElementsAre;
using testing::Field;
using testing::HasSubstr;
using testing::IsEmpty;

housekeeping::cluster_change change_of_kind(const std::string& kind) {
  return {.kind = kind,
          .what = restored_message(kind, {"first", "second"}),
          .old_primary = "first",
          .new_primary = "second",
          .reason = "first"};
}

result complete_result() {
  result r;
  r.how = ending::complete;
  return r;
}

TEST(cluster_events, a_split_that_has_ended_still_invalidates_the_run) {
  result r = complete_result();
  add_cluster_changes(r, {change_of_kind("split_target")}, {}, false);
  EXPECT_THAT(r.shortfalls, ElementsAre(Field(&message::id, "split_results")));
}

TEST(cluster_events, a_failover_explains_reconnections_and_keeps_the_run_valid) {
  result r = complete_result();
  r.sent.reconnects = 4;
  add_cluster_changes(r, {change_of_kind("failover")}, {}, false);
  EXPECT_THAT(r.shortfalls, IsEmpty());
  EXPECT_THAT(r.cluster.unproven, IsEmpty());
}

TEST(cluster_events, a_failover_is_blamed_only_for_holds_within_their_lease) {
  constexpr std::int64_t ns_per_ms = 1'000'000;
  result r = complete_result();
  r.job.lease = std::chrono::milliseconds{20};
  r.found.certain_violations = 1;
  r.found.violations = {{.first = {.granted_ns = 0, .release_sent_ns = 50 * ns_per_ms},
                         .second = {.granted_ns = 12 * ns_per_ms},
                         .certain = true}};
  add_cluster_changes(r, {change_of_kind("failover")}, {}, false);
  EXPECT_FALSE(r.cluster.cause);
  r.found.violations[0].first.release_sent_ns = 15 * ns_per_ms;
  add_cluster_changes(r, {change_of_kind("failover")}, {}, false);
  EXPECT_EQ(r.cluster.cause.value_or("").id, "cause_failover");
}

TEST(cluster_events, a_failover_of_the_resource_explains_lost_updates_but_no_overlap) {
  result r = complete_result();
  r.found.lost_updates = r.found.certain_violations = 1;
  add_resource_changes(r, {change_of_kind("failover")}, {}, false);
  EXPECT_THAT(text_of(r.cluster.events.at(0).what), HasSubstr("resource.target"));
  EXPECT_FALSE(r.cluster.cause);
  r.found.certain_violations = 0;
  add_resource_changes(r, {change_of_kind("failover")}, {}, false);
  EXPECT_EQ(r.cluster.cause.value_or("").id, "cause_failover");
  EXPECT_THAT(r.shortfalls, IsEmpty());
}

TEST(cluster_events, reconnections_without_a_cause_leave_the_cluster_unproven) {
  result r = complete_result();
  add_cluster_changes(r, {}, {}, false);
  EXPECT_THAT(r.cluster.unproven, IsEmpty());
  r.sent.reconnects = 4;
  add_cluster_changes(r, {}, {}, false);
  EXPECT_THAT(r.cluster.unproven, HasSubstr("cannot tell"));
  EXPECT_THAT(r.preflight, ElementsAre(r.cluster.unproven));
}

}  // namespace
}  // namespace lockmark::run
