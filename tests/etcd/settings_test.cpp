// Server settings that affect the locks.
#include "tests/etcd/environment.hpp"

namespace lockmark::cli {
namespace {

using testing::HasSubstr;
using etcd_settings = etcd_environment;

TEST_F(etcd_settings, compaction_fails_no_waiter) {
  start();
  const auto compact = [this] {
    shell("etcdctl compact $(etcdctl put other x -w fields | sed -n 's/^.Revision. : //p')");
  };
  for (const char* lock : etcd_locks) expect_success(lock, {"stop.duration=1s"}, compact);
}

TEST_F(etcd_settings, a_low_stream_limit_is_named) {
  start({"--max-concurrent-streams=3"});
  expect_success("etcd/mutex");
  EXPECT_THAT(doctor_details("warning"), HasSubstr("--max-concurrent-streams"));
  const ended e = run_job("etcd/lock_service");
  EXPECT_EQ(e.status, 2);
  EXPECT_THAT(e.err, HasSubstr("load.clients=2"));
  expect_success("etcd/lock_service", {"load.clients=2"});
}

TEST_F(etcd_settings, a_low_transaction_limit_is_named) {
  start({"--max-txn-ops=1"});
  EXPECT_THAT(doctor_details("failed", {"--lock", "etcd/mutex"}), HasSubstr("--max-txn-ops"));
  expect_success("etcd/rw");
}

TEST_F(etcd_settings, the_shortest_lease_is_reported) {
  start({"--election-timeout=2000"});
  EXPECT_THAT(doctor_details("warning", {"--set", "session_timeout=2s"}),
              HasSubstr("--election-timeout"));
  const json result = expect_success("etcd/mutex", {"session_timeout=2s"});
  EXPECT_EQ(result.at("provenance").at("server").at("server.session_timeout_min"), "3s");
}

}  // namespace
}  // namespace lockmark::cli
