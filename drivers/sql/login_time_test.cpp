#include "drivers/sql/login_time.hpp"

#include <gtest/gtest.h>

namespace lockmark::sql {
namespace {

using namespace std::chrono_literals;

TEST(login_time, a_longer_list_does_not_shorten_the_initial_logins_to_a_working_host) {
  for (std::size_t hosts = 2; hosts < 8; ++hosts) {
    login_time time(hosts);
    time.record(1, true);
    EXPECT_EQ(time.share(1, hosts, 5s, login_kind::initial), 4s);
    EXPECT_EQ(time.share(1, 1, 5s, login_kind::initial), 5s);
  }
}

TEST(login_time, reconnects_and_doubtful_hosts_get_equal_shares) {
  login_time time(3);
  EXPECT_EQ(time.share(0, 3, 6s, login_kind::initial), 2s);
  time.record(0, true);
  EXPECT_EQ(time.share(0, 3, 6s, login_kind::reconnect), 2s);
  time.record(0, false);
  EXPECT_EQ(time.share(0, 3, 6s, login_kind::initial), 2s);
}

}  // namespace
}  // namespace lockmark::sql
