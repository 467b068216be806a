#include "drivers/mysql/connection/tls_offer.hpp"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <random>
#include <string>
#include <string_view>

#include "drivers/mysql/testing/fake_server.hpp"
#include "harness/base/unique_fd.hpp"

namespace lockmark::mysql {
namespace {

// Also checks that the bytes are still there for the client library.
tls_offer offer_after(std::string_view sent, bool is_closed = false) {
  std::array<int, 2> ends{};
  EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
  const unique_fd client(ends[0]);
  const unique_fd server(ends[1]);
  EXPECT_EQ(write(server.get(), sent.data(), sent.size()), std::ssize(sent));
  if (is_closed) shutdown(server.get(), SHUT_WR);
  const tls_offer offer = peek_tls_offer(client.get());
  std::string left(sent.size(), '\0');
  recv(client.get(), left.data(), left.size(), MSG_DONTWAIT);
  EXPECT_EQ(left, sent);
  return offer;
}

TEST(mysql_tls_offer, is_read_from_a_greeting_that_arrives_in_parts) {
  EXPECT_EQ(offer_after(""), tls_offer::nothing_yet);
  for (const bool has_tls : {false, true}) {
    const std::string whole = fake::greeting("mysql_native_password", has_tls ? fake::with_tls : 0);
    const tls_offer expected = has_tls ? tls_offer::present : tls_offer::absent;
    EXPECT_EQ(offer_after(whole), expected);
    EXPECT_EQ(offer_after(whole.substr(0, 8)), tls_offer::incomplete);
    for (std::size_t size = 1; size < whole.size(); ++size) {
      const tls_offer offer = offer_after(whole.substr(0, size));
      EXPECT_TRUE(offer == tls_offer::incomplete || offer == expected) << size;
    }
  }
}

TEST(mysql_tls_offer, is_absent_from_an_error) {
  EXPECT_EQ(offer_after(fake::error(1040, "Too many connections")), tls_offer::absent);
}

TEST(mysql_tls_offer, is_decided_once_the_server_has_closed) {
  std::mt19937 random(1);
  for (int round = 0; round < 500; ++round) {
    std::string damaged = fake::greeting();
    damaged[random() % damaged.size()] = static_cast<char>(random());
    const tls_offer offer = offer_after(damaged.substr(0, random() % damaged.size()), true);
    EXPECT_TRUE(offer == tls_offer::absent || offer == tls_offer::present) << round;
  }
}

}  // namespace
}  // namespace lockmark::mysql
