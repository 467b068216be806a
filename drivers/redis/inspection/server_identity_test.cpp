// Reading a server's identity from INFO and CLIENT INFO.
#include "drivers/redis/inspection/server_identity.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <vector>

namespace lockmark::redis {
namespace {

TEST(redis_identity, does_not_depend_on_the_order_of_fields_or_on_similar_ones) {
  std::mt19937_64 random{66};
  for (int round = 0; round < 500; ++round) {
    const std::string run_id = fmt::format("{:020}{:020}", random(), random());
    const std::string port = std::to_string(random() % 65536);
    const bool is_replica = random() % 2 == 0;
    const bool is_read_only = random() % 2 == 0;
    std::vector<std::string> lines{"# Server",
                                   "run_id:" + run_id,
                                   "run_id2:other",
                                   "tcp_port:" + port,
                                   "old_role:slave",
                                   "master_host:h",
                                   "master_port:1",
                                   is_replica ? "role:slave" : "role:master",
                                   is_read_only ? "slave_read_only:1" : "slave_read_only:0"};
    std::ranges::shuffle(lines, random);
    const auto id = server_identity::from_info(fmt::format("{}", fmt::join(lines, "\r\n")));
    EXPECT_EQ(id.run_id, run_id);
    EXPECT_EQ(id.port, port);
    EXPECT_EQ(id.is_replica, is_replica);
    EXPECT_EQ(id.is_writable_replica, is_replica && !is_read_only);
    EXPECT_EQ(id.primary, is_replica ? "h:1" : "");
  }
}

TEST(redis_identity, ignores_a_placeholder_for_the_run_id) {
  EXPECT_EQ(server_identity::from_info("run_id:0\r\n").run_id, "");
  EXPECT_EQ(server_identity::from_info("run_id:" + std::string(40, '0')).run_id, "");
}

TEST(redis_identity, finds_the_local_address) {
  EXPECT_EQ(local_address_in("id=3 addr=c:5 laddr=[::1]:6379 fd=8\n"), "[::1]:6379");
  EXPECT_EQ(local_address_in("id=3 addr=c:5 fd=8\n"), "");
}

}  // namespace
}  // namespace lockmark::redis
