// Expiring tokens and restricted roles.
#include "drivers/etcd/inspection/preflight.hpp"
#include "tests/etcd/environment.hpp"

namespace lockmark::cli {
namespace {

using testing::HasSubstr;

class etcd_auth : public etcd_environment {
 protected:
  // On a server whose lock service cannot recover from an expired JWT, the run must stop instead.
  void expect_recovery(const std::string& lock, const ended& e) const {
    const json result = json::parse(e.out);
    const auto defect = etcd::lock_service_jwt_defect(
        result.at("provenance").at("server").at("server.version").get<std::string>());
    if (lock == "etcd/lock_service" && defect && e.status == 2) {
      EXPECT_THAT(e.err, HasSubstr(*defect));
      EXPECT_EQ(result.at("counts").at("refused_deadline"), 0);
      return;
    }
    expect_success(e);
    EXPECT_GT(result.at("cost_per_acquire").at("server").at("cmd.Authenticate"), 0);
  }
};

TEST_F(etcd_auth, every_lock_outlives_its_jwt) {
  start({jwt_flag("2s")});
  enable_auth();
  grant_printed_role();
  for (const char* lock : etcd_locks) {
    expect_recovery(lock, run_job(lock, {"stop.duration=3300ms"}));
  }
}

// Only recent servers check the token of a renewal. drivers/etcd/connection/recovery_test.cpp
// imitates them.
TEST_F(etcd_auth, a_hold_outlives_its_jwt_and_its_lease_time) {
  start({jwt_flag("2s")});
  enable_auth();
  grant_printed_role();
  const ended e = run_job("etcd/mutex", {"load.clients=1", "stop.at_most=500ms", "hold=6s",
                                         "wait=20s", "load.think=0s", "session_timeout=3s"});
  ASSERT_TRUE(passed_or_noisy(e));
  const json result = json::parse(e.out);
  EXPECT_EQ(result.at("verdict").at("violations"), 0);
  EXPECT_GE(result.at("cost_per_acquire").at("grants"), 2);
  EXPECT_LT(metric("grpc_server_started_total{grpc_method=\"LeaseKeepAlive"), 50);
}

TEST_F(etcd_auth, a_simple_token_that_expired_during_a_hold_is_replaced) {
  start({"--auth-token-ttl=1"});
  enable_auth();
  grant_printed_role();
  const json result =
      expect_success("etcd/mutex", {"load.clients=1", "hold=2600ms", "load.instances=1",
                                    "load.think=0s", "session_timeout=60s"});
  EXPECT_GT(result.at("cost_per_acquire").at("server").at("cmd.Authenticate"), 0);
}

// Any change of a user or role invalidates all JWTs.
TEST_F(etcd_auth, every_lock_survives_changes_of_other_roles) {
  start({jwt_flag("5m")});
  enable_auth();
  grant_printed_role();
  int role = 0;
  const auto add_role = [&] { shell(fmt::format("etcdctl role add other{}; sleep 0.4", ++role)); };
  for (const char* lock : etcd_locks) {
    expect_recovery(lock, run_job(lock, {"stop.duration=1s"}, add_role));
  }
}

TEST_F(etcd_auth, the_printed_role_is_enough_for_every_lock) {
  start();
  enable_auth();
  grant_printed_role("app's/");
  const std::string prefix = "prefix=app's/";
  for (const char* lock : etcd_locks) {
    EXPECT_EQ(doctor_details("failed", {"--lock", lock, "--set", prefix}), "") << lock;
    const ended e = run_job(
        lock, {prefix, "hold=400ms", "wait=600ms", "session_timeout=3s", "stop.duration=1s"});
    ASSERT_TRUE(passed_or_noisy(e));
    const json counts = json::parse(e.out).at("counts");
    EXPECT_GT(counts.at("granted"), 0) << lock;
    EXPECT_GT(counts.at("refused_deadline"), 0) << lock;
  }
  expect_success("etcd/rw_read", {prefix});
  EXPECT_EQ(shell("etcdctl get --prefix ''; etcdctl lease list"), "found 0 leases");
}

TEST_F(etcd_auth, a_smaller_role_fails_with_a_remedy_and_leaves_nothing) {
  start();
  enable_auth();
  shell("etcdctl role add less; etcdctl user grant-role app less");
  for (const std::string right : {"readwrite app/", "read lockmark/", "write lockmark/"}) {
    shell("etcdctl role grant-permission less --prefix=true " + right);
    const ended e = run_job("etcd/mutex");
    EXPECT_EQ(e.status, 2) << right;
    EXPECT_THAT(e.err, HasSubstr("--set prefix="));
    EXPECT_THAT(e.err, testing::Not(HasSubstr("lockmark clean")));
  }
  expect_success("etcd/mutex", {"prefix=app/"});
  EXPECT_EQ(shell("etcdctl get --prefix ''; etcdctl lease list"), "found 0 leases");
}

}  // namespace
}  // namespace lockmark::cli
