#include "drivers/etcd/inspection/keyspace.hpp"

#include <gmock/gmock.h>

namespace lockmark::etcd {
namespace {

TEST(run_prefix, starts_with_the_prefix_of_the_job) {
  EXPECT_EQ(run_prefix("", "r1"), "lockmark/r1/");
  EXPECT_EQ(run_prefix("/app/", "r1"), "/app/lockmark/r1/");
}

TEST(role_commands, quote_the_user_and_the_prefix) {
  EXPECT_THAT(role_commands("a b", "-it's$x/"),
              testing::ElementsAre("etcdctl role add lockmark",
                                   testing::EndsWith(R"(readwrite -- '-it'\''s$x/lockmark/')"),
                                   "etcdctl user grant-role 'a b' lockmark"));
}

}  // namespace
}  // namespace lockmark::etcd
