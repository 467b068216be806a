// Restricted users, wrong URL schemes and clean-up on deployments with several servers.
#include "tests/redis/fixture.hpp"

namespace lockmark::cli {
namespace {

class redis_topology : public redis_environment {
 protected:
  void start(std::string_view topology) {
    cluster_ = std::make_unique<local::cluster>(local::cluster::start(topology));
    for (const auto& server : cluster_->servers()) {
      (contains(server.name, "sentinel") ? sentinels_ : nodes_).push_back(server.port);
    }
    as_user_ = cluster_->target();
    as_user_.insert(as_user_.find("//") + 2, "u:secret@");
  }

  void on_every_node(const std::string& command) {
    for (const int port : nodes_) redis(port, command);
  }

  void expect_least_acl_works(const std::string& lock, const std::string& settings) {
    SCOPED_TRACE(create_least_user(nodes_, as_user_, lock, settings));
    const ended checked = doctor(as_user_, lock, settings);
    EXPECT_EQ(checked.status, 0) << checked.out;
    result_of(execute(run_command(as_user_, lock, settings)));
  }

  // With and without INFO.
  void expect_hint(int port, const std::string& right_url) {
    EXPECT_THAT(refusal(url(port), "lua"), HasSubstr("use " + right_url + "\n"));
    redis(port, "ACL SETUSER default -info");
    EXPECT_THAT(refusal(url(port), "lua"), HasSubstr("use " + right_url + "\n"));
    redis(port, "ACL SETUSER default +info");
  }

  void expect_clean_empties_every_node() {
    std::string commands;
    for (int i = 0; i < 12; ++i)
      commands += fmt::format("SET lockmark:20260101000000ab12:k{} 1\n", i);
    on_every_node(commands);
    ASSERT_NE(redis(nodes_.front(), "DBSIZE"), "0\n");
    const ended e = execute({"clean", cluster_->target(), "--yes"});
    EXPECT_EQ(e.status, 0) << e.err;
    for (const int port : nodes_) {
      EXPECT_TRUE(local::eventually([&] { return redis(port, "DBSIZE") == "0\n"; }));
    }
  }

  std::unique_ptr<local::cluster> cluster_;
  std::vector<int> nodes_;
  std::vector<int> sentinels_;
  std::string as_user_;
};

TEST_F(redis_topology, cluster) {
  start("redis-cluster");
  expect_hint(nodes_[0], fmt::format("redis+cluster://127.0.0.1:{}", nodes_[0]));
  expect_least_acl_works("redisson_fair", "prefix=app:");
  expect_least_acl_works("redisson_write", "prefix=app: read_share=0.5");
  expect_least_acl_works("redisson_fenced", "prefix={app}:");
  EXPECT_THAT(refusal(as_user_, "redisson", "prefix=a{}"), HasSubstr("different Cluster slots"));
  on_every_node("ACL SETUSER u reset on >secret ~* &* +@all -@dangerous -pubsub -time");
  EXPECT_THAT(expect_success(as_user_, "redisson_fair").dump(), HasSubstr("does not allow INFO"));
  expect_clean_empties_every_node();
}

TEST_F(redis_topology, sentinel) {
  start("redis-sentinel");
  expect_hint(sentinels_.at(0),
              fmt::format("redis+sentinel://127.0.0.1:{}/lockmark", sentinels_[0]));
  expect_least_acl_works("redisson", "prefix=app:");
  on_every_node("ACL SETUSER u -wait");
  EXPECT_THAT(expect_success(as_user_, "redisson", "prefix=app: participants=2").dump(),
              HasSubstr("does not allow WAIT"));
  expect_clean_empties_every_node();
  on_every_node("CONFIG SET timeout 1");
  const json idle = expect_success(cluster_->target(), "redisson",
                                   "options.wait=false load.think=2500ms stop.samples=5");
  EXPECT_GT(idle.at("cost_per_acquire").at("reconnects"), 0);
}

TEST_F(redis_topology, independent_servers) {
  start("redis-independent");
  expect_least_acl_works("redlock", "prefix=app: options.node_timeout=5000ms");
  expect_least_acl_works("redisson_red", "prefix=app:");
  expect_least_acl_works("sharded", "prefix=app:");
  EXPECT_THAT(refusal(fmt::format("redis+cluster://127.0.0.1:{}", nodes_[0]), "lua"),
              HasSubstr("use " + url(nodes_[0])));
  expect_clean_empties_every_node();
}

}  // namespace
}  // namespace lockmark::cli
