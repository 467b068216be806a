// What both libraries have by the same names, and the rest derives from. Only for the client's own
// files: it includes the library's header.
#pragma once

#include <mysql.h>

#include "drivers/mysql/connection/servers.hpp"

namespace lockmark::mysql {

struct client_state {
  enum class call { none, log_in, query, fetch };

  client_state() = default;
  virtual ~client_state() = default;
  client_state(const client_state&) = delete;
  client_state& operator=(const client_state&) = delete;

  // The protocol is explicit because "localhost" would otherwise mean a Unix socket.
  void set_login(const endpoint& server, const std::string& at, const std::string& secret) {
    address = at;
    password = secret;
    const bool local = server.is_unix_socket();
    const unsigned protocol = local ? MYSQL_PROTOCOL_SOCKET : MYSQL_PROTOCOL_TCP;
    mysql_options(library, MYSQL_OPT_PROTOCOL, &protocol);
    const std::string& name = server.tls.server_name.empty() ? server.host : server.tls.server_name;
    host = local ? "localhost" : name.c_str();
    socket_path = local ? server.host.c_str() : nullptr;
  }

  std::string address;
  std::string password;
  const char* host = nullptr;
  const char* socket_path = nullptr;
  MYSQL* library = nullptr;  // null: it has said goodbye
  MYSQL_RES* result = nullptr;
  MYSQL_ROW row = nullptr;
  call now = call::none;  // the last that was begun
};

}  // namespace lockmark::mysql
