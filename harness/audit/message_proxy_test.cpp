#include "harness/audit/message_proxy.hpp"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>

#include "harness/async/scope.hpp"
#include "harness/faults/proxy/sockets.hpp"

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
  std::optional<std::string> fail(const wire_message& request) override {
    if (request.name != "b") return std::nullopt;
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
    proxy = std::make_unique<message_proxy>(l, std::vector<config::host_port>{{"127.0.0.1", port}},
                                            [] { return std::make_unique<byte_framer>(); });
    ASSERT_EQ(connect_client(), 0);
    run_until([this] {
      return static_cast<bool>(server = unique_fd{accept(door.get(), nullptr, nullptr)});
    });
  }

  int connect_client() {
    client = unique_fd{socket(AF_INET, SOCK_STREAM, 0)};
    const auto at = faults::resolve("127.0.0.1", proxy->addresses().begin()->second.port);
    return connect(client.get(), at.generic(), at.size);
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
  char byte = 0;
  EXPECT_EQ(recv(server.get(), &byte, 1, MSG_DONTWAIT), -1);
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
  EXPECT_NE(connect_client(), 0);
  proxy->set(proxy_mode::pass);
  EXPECT_EQ(connect_client(), 0);
}

}  // namespace
}  // namespace lockmark::audit
