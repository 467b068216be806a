// The client's side of one SASL login (RFC 4422), computed by Cyrus SASL. It negotiates no security
// layer, because ZooKeeper has none.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "drivers/zookeeper/connection/servers.hpp"

namespace lockmark::zookeeper {

// May be used by any thread, but by one at a time.
class sasl_client {
 public:
  sasl_client(const servers& where, const server_address& server, const std::string& password);
  ~sasl_client();

  // Both compute the next token(). start() may block: the library looks up this machine's name, and
  // asks the KDC for a Kerberos ticket.
  void start();
  void answer(std::string_view challenge);

  const std::string& token() const { return token_; }
  // The server has proved its identity. A last token, if there is one, must still be sent.
  bool is_complete() const { return is_complete_; }
  // The cause and the remedy if the last call failed; otherwise empty.
  const std::string& error() const { return error_; }
  // The message for a login that the server did not accept.
  std::string rejection() const;

 private:
  struct state;
  void take(int result, const char* token, unsigned size);

  sasl_mechanism mechanism_;
  std::string service_;
  std::string host_;
  std::unique_ptr<state> state_;
  std::string token_;
  std::string error_;
  bool is_complete_ = false;
};

}  // namespace lockmark::zookeeper
