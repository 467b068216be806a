// Adds TLS and SASL to one connection of the C client, which distributions build without them.
//
// The client talks plain text to the relay, on the same loop, through a private pair of sockets.
// The relay withholds the server's reply to the session request until the SASL login has succeeded,
// so the client never sends a request without it.
#pragma once

#include <memory>
#include <string>

#include "drivers/zookeeper/connection/connection_failure.hpp"
#include "drivers/zookeeper/connection/sasl_client.hpp"
#include "harness/base/async/transport.hpp"
#include "harness/base/unique_fd.hpp"

namespace lockmark::zookeeper {

class relay {
 public:
  // `login` has been started, or is null.
  relay(loop& l, server_address server, std::shared_ptr<sasl_client> login);

  // Connects to one of the server's numeric addresses and performs the TLS handshake.
  task<std::error_code> connect(const std::string& address, time_point deadline) {
    return server_.connect(address, address_.port, deadline);
  }

  // Forwards traffic until either side closes or stop() is called.
  static task<void> run(std::shared_ptr<relay> self, unique_fd client);
  void stop();

  // Why the relay ended the client's connection, if it did.
  const connection_failure& failure() const { return failure_; }

  // The time from the last write to the server until the last read from it.
  duration last_server_time() const { return read_at_ - written_at_; }

 private:
  task<bool> open_session();
  task<bool> log_in();
  task<bool> exchange(const std::string& request, std::string& reply);
  task<std::error_code> read_from_server(std::string& bytes, std::size_t total);
  task<bool> read_from_client(std::string& bytes, std::size_t total);
  task<bool> write_to_client(std::string_view bytes);
  task<void> forward_requests();
  task<void> forward_replies();

  loop& loop_;
  const server_address address_;
  std::shared_ptr<sasl_client> login_;
  transport server_;
  asio::basic_stream_socket<asio::ip::tcp, executor> client_;
  bool is_stopped_ = false;
  connection_failure failure_;
  time_point written_at_{};
  time_point read_at_{};
};

}  // namespace lockmark::zookeeper
