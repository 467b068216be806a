#include "studies/audit/stage/message_proxy.hpp"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <thread>

#include "harness/base/async/scope.hpp"
#include "harness/job/faults/proxy/sockets.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// Every byte is a message.
class byte_framer final : public framer {
 public:
  void from_client(std::string_view bytes, std::vector<wire_message>& out) override {
    for (const char c : bytes) out.push_back({{c}, wire_role::request, ++requests_, {c}, {c}});
  }
  void from_server(std::string_view bytes, std::vector<wire_message>& out) override {
    for (const char c : bytes) out.push_back({{c}, wire_role::reply, ++replies_, "", {c}});
  }
  std::optional<std::string> fail(const wire_message& request, std::size_t error) override {
    if (request.name != "b" || error != 0) return std::nullopt;
    return "??";
  }

 private:
  std::uint64_t requests_ = 0;
  std::uint64_t replies_ = 0;
};

task<void> poll_until(loop& l, std::function<bool()> condition) {
  const time_point end = l.now() + 60s;
  while (!condition() && l.now() < end) co_await l.sleep_for(1ms);
}

struct message_proxies : testing::Test {
  void SetUp() override {
    door = faults::bind_loopback(port);
    listen(door.get(), 1);
    proxy = std::make_unique<message_proxy>(l, std::vector<host_port>{{"127.0.0.1", port}},
                                            [] { return std::make_unique<byte_framer>(); });
    ASSERT_EQ(connect_client(), 0);
    server = accept_at(door);
  }

  std::uint16_t proxy_port(std::uint16_t server_port) const {
    return proxy->addresses().at({"127.0.0.1", server_port}).port;
  }

  // Returns 0 or the error number.
  int connect_client() { return connect_through(client, port); }
  int connect_through(unique_fd& caller, std::uint16_t server_port) const {
    caller = unique_fd{socket(AF_INET, SOCK_STREAM, 0)};
    const auto at = faults::resolve("127.0.0.1", proxy_port(server_port));
    return connect(caller.get(), at.generic(), at.size) == 0 ? 0 : errno;
  }

  unique_fd accept_at(const unique_fd& listener) {
    unique_fd accepted;
    run_until([&] {
      if (!accepted) accepted = unique_fd{accept(listener.get(), nullptr, nullptr)};
      return static_cast<bool>(accepted);
    });
    return accepted;
  }

  // Whether nothing arrives during a short wait.
  bool stays_silent(const unique_fd& socket) {
    const time_point end = l.now() + 30ms;
    run_until([&] { return l.now() >= end; });
    char byte = 0;
    return recv(socket.get(), &byte, 1, MSG_DONTWAIT | MSG_PEEK) < 0 && errno == EAGAIN;
  }

  void run_until(const std::function<bool()>& condition) {
    l.context().restart();
    run_to_end(l, poll_until(l, condition));
  }

  static void write_to(const unique_fd& socket, std::string_view text) {
    ASSERT_EQ(send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL), std::ssize(text));
  }

  // The next bytes, or "closed".
  std::string read_from(const unique_fd& socket) {
    std::array<char, 16> buffer{};
    ssize_t size = -1;
    run_until([&] {
      size = recv(socket.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
      return size >= 0 || errno != EAGAIN;
    });
    return size <= 0 ? "closed" : std::string(buffer.data(), static_cast<std::size_t>(size));
  }

  void stop_at_b(bool at_reply) {
    proxy->stop_at({[](const wire_message& m) { return m.name == "b"; }, at_reply});
  }

  real_clock clock;
  loop l{clock};
  std::uint16_t port = 0;
  unique_fd door;
  std::unique_ptr<message_proxy> proxy;
  unique_fd client;
  unique_fd server;
};

TEST_F(message_proxies, hold_a_request_and_everything_behind_it) {
  stop_at_b(false);
  write_to(client, "abc");
  EXPECT_EQ(read_from(server), "a");
  EXPECT_TRUE(proxy->state().stopped);
  proxy->resume();
  EXPECT_EQ(read_from(server), "bc");
}

TEST_F(message_proxies, lose_a_reply_after_the_request_has_arrived) {
  stop_at_b(true);
  write_to(client, "abc");
  EXPECT_EQ(read_from(server), "abc");
  write_to(server, "ABC");
  EXPECT_EQ(read_from(client), "A");
  proxy->reset_stopped_connection();
  EXPECT_EQ(read_from(client), "closed");
  EXPECT_EQ(read_from(server), "closed");
}

TEST_F(message_proxies, close_without_a_reset_although_the_client_keeps_sending) {
  stop_at_b(false);
  write_to(client, "abc");
  EXPECT_EQ(read_from(server), "a");
  write_to(client, "unread");
  proxy->close_stopped_connection();
  EXPECT_EQ(proxy->open_connections(), 0U);
  EXPECT_EQ(read_from(server), "closed");
  write_to(client, "d");
  run_until([this] { return proxy->bytes_from_client() == 10; });
  char byte = 0;
  EXPECT_EQ(recv(client.get(), &byte, 1, 0), 0);
  write_to(client, "e");  // would fail after a reset
  client = {};
  ASSERT_EQ(connect_client(), 0);
  write_to(client, "b");
  EXPECT_EQ(read_from(accept_at(door)), "b");
}

TEST_F(message_proxies, annotate_each_message_once_before_anything_sees_it) {
  std::string seen;
  proxy->annotate = [](wire_message& m) { m.text += '!'; };
  proxy->on_message = [&seen](std::uint64_t, const wire_message& m) {
    if (m.role != wire_role::background) seen += m.text;
  };
  proxy->stop_at({[](const wire_message& m) { return m.text == "b!"; }});
  write_to(client, "ab");
  EXPECT_EQ(read_from(server), "a");
  proxy->resume();
  write_to(server, "A");
  EXPECT_EQ(read_from(client), "A");
  EXPECT_EQ(seen, "a!b!A!");
}

TEST_F(message_proxies, let_a_retry_through_and_notice_it) {
  stop_at_b(true);
  write_to(client, "b");
  EXPECT_EQ(read_from(server), "b");
  EXPECT_FALSE(proxy->state().client_gave_up);
  write_to(client, "b");
  EXPECT_EQ(read_from(server), "b");
  EXPECT_TRUE(proxy->state().client_gave_up);
}

TEST_F(message_proxies, fail_a_request_by_sending_its_substitute_in_order) {
  stop_at_b(false);
  EXPECT_FALSE(proxy->fail_stopped_request());
  write_to(client, "abc");
  EXPECT_EQ(read_from(server), "a");
  EXPECT_FALSE(proxy->fail_stopped_request(1));
  EXPECT_TRUE(proxy->fail_stopped_request());
  EXPECT_EQ(read_from(server), "??c");
  write_to(client, "b");
  EXPECT_EQ(read_from(server), "b");
}

TEST_F(message_proxies, stay_stopped_at_a_request_that_cannot_fail) {
  proxy->stop_at({[](const wire_message& m) { return m.name == "c"; }});
  write_to(client, "acd");
  EXPECT_EQ(read_from(server), "a");
  EXPECT_FALSE(proxy->fail_stopped_request());
  EXPECT_TRUE(proxy->state().stopped);
  proxy->resume();
  EXPECT_EQ(read_from(server), "cd");
}

TEST_F(message_proxies, do_not_fail_a_request_that_the_server_has_received) {
  stop_at_b(true);
  write_to(client, "b");
  EXPECT_EQ(read_from(server), "b");
  write_to(server, "B");
  run_until([this] { return proxy->state().stopped; });
  EXPECT_FALSE(proxy->fail_stopped_request());
}

TEST_F(message_proxies, delay_both_directions_and_the_close) {
  proxy->set_latency(20ms);
  const time_point start = l.now();
  write_to(client, "a");
  EXPECT_EQ(read_from(server), "a");
  EXPECT_GE(l.now() - start, 20ms);
  write_to(server, "A");
  EXPECT_EQ(read_from(client), "A");
  EXPECT_GE(l.now() - start, 40ms);
  client = {};
  EXPECT_EQ(read_from(server), "closed");
  EXPECT_GE(l.now() - start, 60ms);
}

TEST_F(message_proxies, deliver_delayed_traffic_when_the_latency_ends) {
  proxy->set_latency(1h);
  write_to(client, "ab");
  client = {};
  run_until([this] { return proxy->open_connections() == 0; });
  EXPECT_TRUE(stays_silent(server));
  proxy->set_latency({});
  EXPECT_EQ(read_from(server), "ab");
  EXPECT_EQ(read_from(server), "closed");
}

TEST_F(message_proxies, count_the_connections_that_the_client_keeps_open) {
  EXPECT_EQ(proxy->open_connections(), 1U);
  unique_fd first = std::move(client);
  ASSERT_EQ(connect_client(), 0);
  run_until([this] { return proxy->open_connections() == 2; });
  EXPECT_EQ(proxy->open_connections(), 2U);
  first = {};
  EXPECT_EQ(read_from(server), "closed");  // the server keeps its side open
  EXPECT_EQ(proxy->open_connections(), 1U);
}

TEST_F(message_proxies, refuse_connections_while_cut_and_keep_their_port) {
  proxy->set(proxy_mode::cut);
  EXPECT_EQ(read_from(client), "closed");
  EXPECT_EQ(connect_client(), ECONNREFUSED);
  proxy->set(proxy_mode::pass);
  EXPECT_EQ(connect_client(), 0);
  write_to(client, "a");
  EXPECT_EQ(read_from(accept_at(door)), "a");
}

TEST_F(message_proxies, never_leave_their_port_free_for_another_socket) {
  const auto at = faults::resolve("127.0.0.1", proxy_port(port));
  std::atomic<int> taken = 0;
  std::jthread rival([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      const unique_fd other{socket(AF_INET, SOCK_STREAM, 0)};
      if (bind(other.get(), at.generic(), at.size) == 0) ++taken;
    }
  });
  for (int i = 0; i < 500; ++i) {
    proxy->set(proxy_mode::cut);
    proxy->set(proxy_mode::pass);
  }
  rival = {};
  EXPECT_EQ(taken, 0);
}

TEST_F(message_proxies, discard_traffic_while_silent_and_then_reset_the_connections) {
  proxy->set(proxy_mode::silent);
  unique_fd later;
  ASSERT_EQ(connect_through(later, port), 0);
  write_to(client, "a");
  write_to(later, "b");
  write_to(server, "A");
  EXPECT_TRUE(stays_silent(accept_at(door)));
  EXPECT_TRUE(stays_silent(server));
  EXPECT_TRUE(stays_silent(client));
  proxy->set(proxy_mode::pass);
  EXPECT_EQ(read_from(client), "closed");
  EXPECT_EQ(read_from(later), "closed");
}

TEST_F(message_proxies, hold_the_traffic_of_old_and_new_connections) {
  proxy->set(proxy_mode::hold);
  unique_fd later;
  ASSERT_EQ(connect_through(later, port), 0);
  const unique_fd later_server = accept_at(door);
  write_to(server, "A");
  write_to(later, "b");
  EXPECT_TRUE(stays_silent(client));
  EXPECT_TRUE(stays_silent(later_server));
  proxy->set(proxy_mode::pass);
  EXPECT_EQ(read_from(client), "A");
  EXPECT_EQ(read_from(later_server), "b");
}

TEST_F(message_proxies, end_the_connection_if_there_is_no_server) {
  std::uint16_t unused = 0;
  const unique_fd not_listening = faults::bind_loopback(unused);
  proxy = std::make_unique<message_proxy>(l, std::vector<host_port>{{"127.0.0.1", unused}});
  ASSERT_EQ(connect_through(client, unused), 0);
  char byte = 0;
  bool has_ended = false;
  run_until([&] {
    return has_ended = recv(client.get(), &byte, 1, MSG_DONTWAIT) == 0 || errno != EAGAIN;
  });
  EXPECT_TRUE(has_ended);
}

// A proxy without framing, and a second server with a second client.
struct message_proxies_of_two_servers : message_proxies {
  void SetUp() override {
    door = faults::bind_loopback(port);
    second_door = faults::bind_loopback(second_port);
    for (const int fd : {door.get(), second_door.get()}) listen(fd, 1);
    proxy = std::make_unique<message_proxy>(
        l, std::vector<host_port>{{"127.0.0.1", port}, {"127.0.0.1", second_port}});
    ASSERT_EQ(connect_client(), 0);
    ASSERT_EQ(connect_through(second_client, second_port), 0);
    server = accept_at(door);
    second_server = accept_at(second_door);
  }

  // What the caller receives after the server has replied to its request.
  std::string round_trip(const unique_fd& caller, const unique_fd& callee) {
    write_to(caller, "a");
    EXPECT_EQ(read_from(callee), "a");
    write_to(callee, "A");
    return read_from(caller);
  }

  std::uint16_t second_port = 0;
  unique_fd second_door;
  unique_fd second_client;
  unique_fd second_server;
};

TEST_F(message_proxies_of_two_servers, cut_one_or_all) {
  proxy->set(1, proxy_mode::cut);
  EXPECT_EQ(read_from(second_client), "closed");
  EXPECT_EQ(round_trip(client, server), "A");
  proxy->set(proxy_mode::cut);
  EXPECT_EQ(read_from(client), "closed");
  proxy->set(proxy_mode::pass);
  ASSERT_EQ(connect_through(second_client, second_port), 0);
  EXPECT_EQ(round_trip(second_client, accept_at(second_door)), "A");
  EXPECT_EQ(proxy->address(1), "127.0.0.1:" + std::to_string(proxy_port(second_port)));
}

TEST_F(message_proxies_of_two_servers, drop_the_first_reply_of_any_and_cut_all) {
  proxy->set(proxy_mode::drop_replies);
  EXPECT_EQ(round_trip(second_client, second_server), "closed");
  EXPECT_EQ(proxy->mode_of(0), proxy_mode::cut);
  EXPECT_EQ(read_from(client), "closed");
  EXPECT_EQ(connect_client(), ECONNREFUSED);
}

TEST_F(message_proxies_of_two_servers, drop_one_reply_of_each_if_set_separately) {
  proxy->set(0, proxy_mode::drop_replies);
  proxy->set(1, proxy_mode::drop_replies);
  EXPECT_EQ(round_trip(second_client, second_server), "closed");
  EXPECT_EQ(proxy->mode_of(0), proxy_mode::drop_replies);
  EXPECT_EQ(round_trip(client, server), "closed");
  EXPECT_EQ(proxy->mode_of(0), proxy_mode::cut);
}

}  // namespace
}  // namespace lockmark::audit
