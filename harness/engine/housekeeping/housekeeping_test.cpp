// Heartbeats, quota checks and the search for abandoned runs, under simulated time.
#include <gmock/gmock.h>

#include <functional>

#include "harness/base/run_id.hpp"
#include "harness/engine/housekeeping/housekeeper.hpp"
#include "harness/engine/housekeeping/survey.hpp"

namespace lockmark::housekeeping {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

struct scripted_admin final : server_admin {
  explicit scripted_admin(loop& l) : on(l), start(l.now()) {}

  task<void> heartbeat(time_point /*deadline*/) override {
    if (++heartbeats == 1) throw no_server("connection refused");
    co_return;
  }
  task<quota_status> check_quota(time_point /*deadline*/) override {
    quota_status status{.recheck_after = 100ms};
    if (on.now() - start >= 2200ms) status.stop_reason = "almost full";
    co_return status;
  }
  task<cluster_status> inspect_cluster(inspection /*depth*/, time_point /*deadline*/) override {
    EXPECT_FALSE(std::exchange(is_inspecting, true)) << "two calls at a time";
    co_await on.sleep_for(inspection_takes);
    is_inspecting = false;
    if (is_unreachable) throw no_server("no reply");
    co_return cluster;
  }
  task<std::vector<stored_run>> list_runs(time_point /*deadline*/) override {
    co_return std::vector<stored_run>(1, run_at(on.now() - start));
  }
  task<void> remove_run(std::string id, time_point /*deadline*/) override {
    ADD_FAILURE() << "removed " << id;
    co_return;
  }
  task<void> close(time_point /*deadline*/) override {
    closed = true;
    co_return;
  }

  loop& on;
  time_point start;
  std::function<stored_run(duration elapsed)> run_at;
  cluster_status cluster;
  duration inspection_takes = 1ms;
  bool is_inspecting = false;
  bool is_unreachable = false;
  int heartbeats = 0;
  bool closed = false;
};

task<void> keep_house(loop& l) {
  auto owned = std::make_unique<scripted_admin>(l);
  const scripted_admin& admin = *owned;
  housekeeper keeper(l, std::move(owned));
  keeper.start(l.now() + 1h);
  co_await keeper.first_round();
  EXPECT_THAT(keeper.marker_warning(), HasSubstr("connection refused"));
  co_await l.sleep_for(2150ms);
  EXPECT_EQ(admin.heartbeats, 3);
  EXPECT_EQ(keeper.marker_warning(), "");
  EXPECT_EQ(keeper.stop_reason(), "");
  co_await l.sleep_for(100ms);
  EXPECT_EQ(keeper.stop_reason(), "almost full");
  co_await keeper.finish();
  EXPECT_TRUE(admin.closed);
}

TEST(housekeeper, survives_a_failed_heartbeat_and_checks_the_quota_as_often_as_asked) {
  simulated_clock clock;
  loop l{clock};
  run_to_end(l, keep_house(l));
}

task<void> watch_failover(loop& l) {
  auto owned = std::make_unique<scripted_admin>(l);
  scripted_admin& admin = *owned;
  admin.cluster.primaries[""] = "a";
  admin.inspection_takes = 400ms;
  housekeeper keeper(l, std::move(owned));
  co_await keeper.check_target(false);
  keeper.start(l.now());
  co_await l.sleep_for(2s);
  admin.is_unreachable = true;
  co_await l.sleep_for(2s);
  admin.is_unreachable = false;
  admin.cluster.primaries.clear();
  co_await l.sleep_for(2s);
  EXPECT_TRUE(keeper.cluster().take_changes().empty()) << "the primary is only unknown";
  admin.cluster.primaries[""] = "b";
  while (!admin.is_inspecting) co_await l.sleep_for(10ms);
  co_await keeper.inspect_again(false);
  const std::vector<cluster_change> changes = keeper.cluster().take_changes();
  EXPECT_EQ(changes.size(), 1U);
  EXPECT_THAT(text_of(changes.at(0).what), HasSubstr("from a to b"));
  EXPECT_EQ(changes.at(0).after, admin.start + 1400ms);
  co_await keeper.finish();
}

TEST(housekeeper, reports_a_failover_once_although_inspections_fail_during_it) {
  simulated_clock clock;
  loop l{clock};
  run_to_end(l, watch_failover(l));
}

void check_target_with(const std::function<void(scripted_admin&)>& set_up, bool is_external) {
  simulated_clock clock;
  loop l{clock};
  auto admin = std::make_unique<scripted_admin>(l);
  set_up(*admin);
  housekeeper keeper(l, std::move(admin));
  run_to_end(l, keeper.check_target(is_external));
}

TEST(housekeeper, refuses_a_defective_or_silent_target) {
  const auto read_only = [](scripted_admin& a) {
    a.cluster.is = cluster_status::defect::read_only;
  };
  const auto refusing = [](scripted_admin& a) { a.is_unreachable = true; };
  const auto silent = [](scripted_admin& a) {
    a.is_unreachable = true;
    a.inspection_takes = 4s;
  };
  EXPECT_THROW(check_target_with(read_only, true), usage_error);
  EXPECT_THROW(check_target_with(silent, false), no_server);
  EXPECT_NO_THROW(check_target_with(silent, true)) << "the client may reach the server";
  EXPECT_NO_THROW(check_target_with(refusing, false)) << "the driver explains the error";
}

task<void> survey_all(loop& l, server_admin& admin, std::vector<surveyed_run>& runs) {
  const std::vector<std::string> any;
  runs = co_await survey(l, admin, any);
}

// Surveys a run that changes from one state to another after `when`.
bool is_in_progress(run_marker before, duration when, run_marker after, bool activity_changes) {
  simulated_clock clock;
  loop l{clock};
  scripted_admin admin(l);
  admin.run_at = [&](duration elapsed) {
    const bool changed = elapsed >= when;
    return stored_run{"r", "", changed ? after : before, changed && activity_changes ? "2" : "1"};
  };
  std::vector<surveyed_run> runs;
  run_to_end(l, survey_all(l, admin, runs));
  return runs.at(0).in_progress;
}

TEST(survey, tells_abandoned_runs_from_runs_in_progress) {
  using enum run_marker;
  EXPECT_FALSE(is_in_progress(absent, 0s, absent, false)) << "idle";
  EXPECT_FALSE(is_in_progress(unexpired, 9s, absent, true)) << "just killed";
  EXPECT_TRUE(is_in_progress(held, 0s, held, false)) << "connected";
  EXPECT_TRUE(is_in_progress(unexpired, 1s, unexpired, true)) << "heartbeat";
  EXPECT_TRUE(is_in_progress(unexpired, 0s, unexpired, false)) << "marker does not expire";
  EXPECT_TRUE(is_in_progress(absent, 4500ms, unexpired, false)) << "starting";
  EXPECT_TRUE(is_in_progress(absent, 3s, absent, true)) << "older release under load";
}

TEST(leftovers_warning, quotes_the_command_for_a_shell) {
  EXPECT_THAT(leftovers_warning("timeout", "x://h?a=1&b=2", {"r1", {}, "it's$"}),
              HasSubstr(R"(lockmark clean 'x://h?a=1&b=2' --prefix 'it'\''s$' --run r1)"));
}

TEST(run_id, matches_only_generated_ids) {
  for (const char* id : {"20261225101500ab12", "202612251015000012"}) {
    EXPECT_TRUE(is_run_id(id)) << id;
  }
  for (const char* id : {"", "doctor", "doctor42", "20261225", "2026122510150aab12", "*",
                         "20261225101500ab1g", "20261225101500ab123"}) {
    EXPECT_FALSE(is_run_id(id)) << id;
  }
}

TEST(extended_error, is_still_about_different_code) {
  const auto error = std::make_exception_ptr(other_code_error("x.py differs"));
  EXPECT_THROW(rethrow_with(error, "2 of 4 clients had connected"), other_code_error);
}

}  // namespace
}  // namespace lockmark::housekeeping
