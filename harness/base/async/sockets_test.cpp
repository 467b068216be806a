#include "harness/base/async/sockets.hpp"

#include <gtest/gtest.h>

#include <cerrno>

namespace lockmark {
namespace {

TEST(listen_on_loopback, chooses_a_free_port_and_refuses_one_in_use) {
  std::uint16_t port = 0;
  const unique_fd first = listen_on_loopback(port);
  ASSERT_TRUE(first);
  EXPECT_NE(port, 0);
  const unique_fd second = listen_on_loopback(port);
  EXPECT_EQ(errno, EADDRINUSE);
  EXPECT_FALSE(second);
}

TEST(reserve_name, holds_the_name_until_the_descriptor_is_closed) {
  const std::string name = "lockmark-test-" + std::to_string(getpid());
  unique_fd held = reserve_name(name);
  EXPECT_TRUE(is_name_reserved(name));
  EXPECT_FALSE(reserve_name(name));
  held.reset();
  EXPECT_FALSE(is_name_reserved(name));
  EXPECT_FALSE(is_name_reserved(std::string(500, 'x')));
}

}  // namespace
}  // namespace lockmark
