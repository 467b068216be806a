// etcd behind its own gRPC proxy and behind HAProxy.
#include <csignal>

#include "tests/etcd/environment.hpp"

namespace lockmark::cli {
namespace {

using etcd_proxy = etcd_environment;

TEST_F(etcd_proxy, every_lock_works_behind_the_grpc_proxy) {
  start();
  start_grpc_proxy();
  for (const char* lock : etcd_locks) expect_success(lock, {"load.clients=5"});
  const json readers = expect_success("etcd/rw", {"read_share=0.5", "load.clients=8"});
  EXPECT_GT(readers.at("cost_per_acquire").at("wakeups_per_grant"), 0);
  EXPECT_EQ(doctor_details("failed"), "");
  enable_auth();
  grant_printed_role();
  EXPECT_THAT(doctor_details("warning"), testing::HasSubstr("grpc-proxy"));
}

TEST_F(etcd_proxy, the_counts_of_one_member_are_not_reported_for_a_cluster) {
  start({}, "etcd-3");
  start_grpc_proxy();
  const json result = expect_success("etcd/mutex", {"load.clients=2"});
  EXPECT_EQ(result.at("cost_per_acquire").at("server_commands_per_grant"), nullptr);
}

TEST_F(etcd_proxy, an_idle_connection_that_was_closed_is_replaced) {
  start();
  start_haproxy("timeout client 1s\n  timeout server 1s", false);
  const json result =
      expect_success("etcd/mutex", {"load.clients=1", "hold=1500ms", "session_timeout=60s"});
  EXPECT_GT(result.at("cost_per_acquire").at("reconnects"), 0);
}

// HAProxy sends GOAWAY on its old connections when it reloads.
TEST_F(etcd_proxy, a_reload_fails_no_call) {
  start();
  start_haproxy("", true);
  const std::string releases = "etcd_mvcc_delete_total";
  for (const char* lock : {"etcd/mutex", "etcd/lock_service"}) {
    const double before = metric(releases);
    bool reloaded = false;
    const json result = expect_success(lock, {"stop.duration=2s", "stop.samples=300"}, [&] {
      // The checks before the load also delete a few keys.
      if (reloaded || metric(releases) < before + 30) return;
      proxy_.value().kill("proxy", SIGUSR2);
      reloaded = true;
    });
    EXPECT_GT(result.at("cost_per_acquire").at("reconnects"), 0) << lock;
  }
}

TEST_F(etcd_proxy, introspection_is_optional) {
  start();
  for (const std::string action : {"deny", "reject"}) {
    start_haproxy("http-request " + action + " if { path_sub Maintenance Cluster metrics }", true);
    const json result = expect_success("etcd/mutex");
    EXPECT_EQ(result.at("provenance").at("server").at("server.version"), "unknown");
    EXPECT_EQ(result.at("cost_per_acquire").at("server_commands_per_grant"), nullptr);
    EXPECT_THAT(doctor_details("unchecked"), testing::HasSubstr("--quota-backend-bytes"));
  }
}

}  // namespace
}  // namespace lockmark::cli
