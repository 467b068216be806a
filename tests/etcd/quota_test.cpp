// No run fills a small storage quota.
#include "tests/etcd/environment.hpp"

namespace lockmark::cli {
namespace {

using testing::HasSubstr;

class etcd_quota : public etcd_environment {
 protected:
  static constexpr int quota = 2'000'000;

  // Existing data shortens the test. The values are small, because etcd copies the newest page of
  // its database at every commit, including a large value that lies on it.
  void start_with_quota(const std::string& topology = "etcd") {
    start({fmt::format("--quota-backend-bytes={}", quota)}, topology);
    shell(R"({ echo; for i in $(seq 100); do printf 'put other%d %05000d\n' $i 0; done; )"
          "echo; echo; } | etcdctl txn");
  }

  void expect_early_stop() {
    const ended e = run_job("etcd/mutex", {"keys=own", "hold=0s", "load.think=0s",
                                           "load.clients=16", "stop.duration=60s"});
    EXPECT_THAT(e.status, testing::AnyOf(2, 3));
    EXPECT_THAT(e.out + e.err, HasSubstr("free for other clients"));
    EXPECT_LT(metric("etcd_mvcc_db_total_size_in_bytes"), 0.8 * quota);
    EXPECT_EQ(shell("etcdctl put more data; etcdctl alarm list; etcdctl get --prefix lockmark/"),
              "OK");
    EXPECT_EQ(shell("etcdctl get --rev=1 other"), "") << "the history was compacted";
  }
};

TEST_F(etcd_quota, doctor_warns_and_repeated_runs_stay_below_it) {
  start_with_quota();
  EXPECT_THAT(doctor_details("warning"), HasSubstr("--quota-backend-bytes"));
  for (int i = 0; i < 4; ++i) expect_early_stop();
}

TEST_F(etcd_quota, is_watched_on_a_member_that_the_url_does_not_name) {
  start_with_quota("etcd-3");
  expect_early_stop();
}

TEST_F(etcd_quota, is_watched_through_the_grpc_proxy) {
  start_with_quota();
  start_grpc_proxy();
  expect_early_stop();
}

TEST_F(etcd_quota, is_watched_without_the_status_call) {
  start_with_quota();
  start_haproxy("http-request deny if { path_sub Maintenance Cluster }", true);
  expect_early_stop();
}

}  // namespace
}  // namespace lockmark::cli
