#include "drivers/zookeeper/connection/session_socket.hpp"

#include <gtest/gtest.h>
#include <poll.h>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>

namespace lockmark::zookeeper {
namespace {

// The messages are sent before any is read, and together they exceed the receive buffer.
TEST(inbox, gets_the_rest_of_a_message_that_a_full_buffer_has_cut) {
  using asio::ip::tcp;
  constexpr int messages = 20;
  asio::io_context context;
  tcp::acceptor listener(context, {asio::ip::address_v4::loopback(), 0});
  tcp::socket client(context);
  client.connect(listener.local_endpoint());
  tcp::socket server = listener.accept();
  server.set_option(tcp::no_delay(true));
  std::string message(4 + 0x2F00, '\0');
  message[2] = 0x2F;
  for (int n = 0; n < messages; ++n) asio::write(server, asio::buffer(message));

  inbox incoming(frame_limit);
  pollfd readable{client.native_handle(), POLLIN, 0};
  for (int read = 0, wakeups = 0; read < messages; ++wakeups) {
    ASSERT_LT(wakeups, 1'000'000) << "the socket is readable, but nothing arrives";
    ASSERT_EQ(poll(&readable, 1, 60'000), 1);
    if (incoming.look(readable.fd, body::nothing) <= inbox::sight::part) continue;
    asio::read(client, asio::buffer(message));
    ++read;
  }
}

}  // namespace
}  // namespace lockmark::zookeeper
