// Two relays, connected by function calls instead of gRPC, between a client and a server.
#include "harness/engine/agents/relay.hpp"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/fsuid.h>

#include <array>
#include <thread>

#include "harness/engine/agents/locality.hpp"
#include "harness/job/faults/proxy/sockets.hpp"

namespace lockmark::agents {
namespace {

bool becomes_readable(const unique_fd& socket, int within_ms = 30'000) {
  pollfd watched{socket.get(), POLLIN, 0};
  return poll(&watched, 1, within_ms) > 0;
}

// Until the stream ends. A reset adds "(reset)".
std::string read_to_end(const unique_fd& socket) {
  std::string text;
  std::array<char, 65'536> buffer{};
  while (becomes_readable(socket)) {
    const auto got = recv(socket.get(), buffer.data(), buffer.size(), 0);
    if (got <= 0) return got == 0 ? text : text + "(reset)";
    text.append(buffer.data(), static_cast<std::size_t>(got));
  }
  return text + "(timeout)";
}

void write_and_end(const unique_fd& socket, const std::string& text) {
  EXPECT_EQ(send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL), std::ssize(text));
  shutdown(socket.get(), SHUT_WR);
}

class relays : public testing::Test {
 protected:
  relays() {
    listen(server_.get(), 16);
    const endpoint at{.address = {"localhost", port_}};
    coordinator_.allow(at);
    near_ = agent_.listen_for(at, true, {});
    unlisted_ = agent_.listen_for(at, false, {});
    threads_.emplace_back([this] { pass(agent_, coordinator_); });
    threads_.emplace_back([this] { pass(coordinator_, agent_); });
  }
  ~relays() override {
    agent_.stop();
    coordinator_.stop();
  }

  static void pass(relay& from, relay& to) {
    from.serve([&to](const wire::Frames& frames) {
      to.receive(frames);
      return true;
    });
  }
  static unique_fd connect_to(const host_port& where) {
    unique_fd client{socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    const faults::address address = faults::resolve(where.host, where.port);
    EXPECT_EQ(connect(client.get(), address.generic(), address.size), 0);
    return client;
  }
  unique_fd accept_one() {
    EXPECT_TRUE(becomes_readable(server_));
    return unique_fd{accept4(server_.get(), nullptr, nullptr, SOCK_CLOEXEC)};
  }

  std::uint16_t port_ = 0;
  unique_fd server_ = faults::bind_loopback(port_);
  relay agent_;
  relay coordinator_;
  host_port near_;
  host_port unlisted_;
  std::vector<std::jthread> threads_;
};

TEST_F(relays, a_port_that_is_taken_is_not_used) {
  EXPECT_EQ(near_.host, "127.0.0.1");
  EXPECT_NE(near_.port, port_);
}

TEST_F(relays, a_connection_that_is_not_read_delays_no_other_and_loses_nothing) {
  std::string large(8 << 20, '\0');
  for (std::size_t i = 0; i < large.size(); ++i) large[i] = static_cast<char>(i % 251);
  const unique_fd slow_client = connect_to(near_);
  const unique_fd slow_server = accept_one();
  write_and_end(slow_client, large);

  const unique_fd client = connect_to(near_);
  write_and_end(client, "request");
  const unique_fd server = accept_one();
  EXPECT_EQ(read_to_end(server), "request");
  write_and_end(server, "reply");
  EXPECT_EQ(read_to_end(client), "reply");

  EXPECT_TRUE(read_to_end(slow_server) == large);
  EXPECT_EQ(agent_.trouble(), "");
}

TEST_F(relays, a_reset_and_a_refusal_reach_the_client_as_a_reset) {
  const unique_fd client = connect_to(near_);
  faults::abort_at_close(accept_one().get());
  EXPECT_EQ(read_to_end(client), "(reset)");
  server_.reset();
  EXPECT_EQ(read_to_end(connect_to(near_)), "(reset)");
}

TEST_F(relays, the_coordinator_connects_only_to_the_endpoints_of_the_run) {
  EXPECT_EQ(read_to_end(connect_to(unlisted_)), "(reset)");
  EXPECT_FALSE(becomes_readable(server_, 0));
}

// Only root can create a socket for another user. Anybody else sees their own connection accepted.
TEST_F(relays, another_user_of_the_machine_is_turned_away) {
  constexpr uid_t nobody = 65'534;
  setfsuid(nobody);
  const bool is_other_user = static_cast<uid_t>(setfsuid(nobody)) != geteuid();
  const unique_fd client = connect_to(near_);
  setfsuid(geteuid());
  if (is_other_user) {
    EXPECT_EQ(read_to_end(client), "");
  }
  EXPECT_EQ(becomes_readable(server_, is_other_user ? 0 : 30'000), !is_other_user);
}

TEST(locality, loopback_is_recognized_in_every_spelling) {
  for (const char* host : {"localhost", "LOCALHOST", "db.localhost", "127.0.0.1", "127.8.9.10",
                           "127.1", "0.0.0.0", "::1", "::ffff:127.0.0.1"}) {
    EXPECT_TRUE(is_loopback(host)) << host;
  }
  for (const char* host : {"192.0.2.1", "127.example.com", "db.example.com", "2001:db8::1"}) {
    EXPECT_FALSE(is_loopback(host)) << host;
  }
}

TEST(locality, a_mark_exists_as_long_as_its_agent) {
  std::string name;
  {
    const network_mark mark;
    name = mark.name();
    EXPECT_TRUE(network_mark::exists_here(name));
  }
  EXPECT_FALSE(network_mark::exists_here(name));
}

}  // namespace
}  // namespace lockmark::agents
