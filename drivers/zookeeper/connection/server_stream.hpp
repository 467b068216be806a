// A connection to one server, with TLS if the server's address requires it.
#pragma once

#include <memory>

#include "drivers/zookeeper/connection/connection_failure.hpp"
#include "drivers/zookeeper/connection/servers.hpp"
#include "harness/base/async/tls.hpp"

namespace lockmark::zookeeper {

// Whether the peer has closed or reset the connection.
bool is_hang_up(std::error_code error);

connection_failure explain_error(const server_address& server, std::error_code error);

// The calls of `stream`.
class server_stream {
 public:
  server_stream(loop& l, const server_address& server)
      : plain_(l),
        tls_(server.tls ? std::make_unique<tls_stream>(l, server.tls) : nullptr),
        port_(server.port) {}

  // `host` is the server's host or one of its numeric addresses.
  task<std::error_code> connect(const std::string& host, time_point deadline) {
    if (tls_) return tls_->connect(host, port_, deadline);
    return plain_.connect(host, port_, deadline);
  }
  task<std::error_code> write_all(std::string_view bytes, time_point deadline) {
    if (tls_) return tls_->write_all(bytes, deadline);
    return plain_.write_all(bytes, deadline);
  }
  task<received> read_some(std::span<char> room, time_point deadline) {
    if (tls_) return tls_->read_some(room, deadline);
    return plain_.read_some(room, deadline);
  }
  void close() {
    if (tls_) tls_->close();
    plain_.close();
  }

 private:
  stream plain_;
  std::unique_ptr<tls_stream> tls_;
  std::uint16_t port_;
};

}  // namespace lockmark::zookeeper
