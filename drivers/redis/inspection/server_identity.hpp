// A server's identity and role according to INFO, and the errors of a server that rejects writes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "drivers/redis/protocol/resp.hpp"

namespace lockmark::redis {

// Each text is printable and short, and empty if the server does not report it.
struct server_identity {
  std::string run_id;  // changes when the server restarts
  std::string port;
  std::uint64_t uptime_s = 0;
  bool is_replica = false;
  bool is_writable_replica = false;
  std::string primary;  // of a replica: "host:port"

  static server_identity from_info(std::string_view info);
};

// The server's own end of the connection, from the reply to CLIENT INFO: "10.0.0.5:6379".
std::string local_address_in(std::string_view client_info);

// A state in which a server rejects all writes.
struct write_refusal {
  std::string_view code;    // the first word of the error
  std::string_view state;   // follows the server's name: "is a read-only replica"
  std::string_view remedy;  // empty for a replica, where it depends on the target
};

// Null if `r` is any other reply.
const write_refusal* write_refusal_in(const reply& r);

}  // namespace lockmark::redis
