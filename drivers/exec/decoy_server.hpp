// Finds out whether an adapter asks for TLS, before it gets the address of the real server.
//
// A library may ignore the TLS parameters of a URL, and MySQL and PostgreSQL would then accept its
// plain text. The decoy listens on 127.0.0.1 and offers TLS as the backend's servers do. It reads
// the first bytes of one connection, and passes nothing on.
#pragma once

#include <functional>
#include <optional>

#include "drivers/connection_dialect.hpp"
#include "harness/base/async/fd_watch.hpp"
#include "harness/base/unique_fd.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::exec {

class decoy_server {
 public:
  // Throws no_server if there is no free port.
  decoy_server(loop& l, connection_string::dialect backend);

  // The target, with the decoy in place of its servers.
  [[nodiscard]] config::target in_place_of(config::target real) const;

  // Waits for a client's first bytes and then calls `on_request`, unless stop() comes first.
  task<void> serve(std::function<void()> on_request);
  void stop();

  // Empty if no client has sent anything.
  [[nodiscard]] std::optional<bool> was_asked_for_tls() const { return asked_for_tls_; }

 private:
  task<void> wait_for_input(int socket);
  task<void> read_request(unique_fd client);

  loop& loop_;
  connection_string::dialect backend_;
  unique_fd listener_;
  host_port address_;
  fd_watch* waiting_ = nullptr;
  bool is_stopped_ = false;
  std::optional<bool> asked_for_tls_;
};

}  // namespace lockmark::exec
