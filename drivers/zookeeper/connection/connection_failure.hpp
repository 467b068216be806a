// Why a connection to a server failed or ended.
#pragma once

#include <string>
#include <string_view>
#include <system_error>

#include "drivers/zookeeper/connection/servers.hpp"

namespace lockmark::zookeeper {

inline constexpr std::string_view closed_by_server = "the server closed the connection";
inline constexpr std::string_view silent_server = "the server did not reply";

struct connection_failure {
  std::string text{};       // empty: no failure
  bool is_refusal = false;  // of a certificate or a login, so a retry would fail too

  explicit operator bool() const { return !text.empty(); }
};

// Whether the peer has closed or reset the connection.
bool is_hang_up(std::error_code error);

connection_failure explain_error(const server_address& server, std::error_code error);

}  // namespace lockmark::zookeeper
