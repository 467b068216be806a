// How the clients of one instance share connections to a server.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace lockmark {

struct connection_mode {
  // `automatic` is the backend's usual mode.
  enum class type : std::uint8_t { automatic, per_client, pool, shared };

  type kind = type::automatic;
  std::uint32_t pool_size = 0;

  bool is_pool() const { return kind == type::pool; }
  bool is_shared() const { return kind == type::shared; }

  // The connections that an instance with this many clients opens to each server, on a backend
  // whose usual mode is per_client.
  std::uint32_t connections_for(std::uint32_t clients) const {
    if (is_shared()) return std::min(clients, 1U);
    return is_pool() ? std::min(clients, pool_size) : clients;
  }

  bool operator==(const connection_mode&) const = default;
};

// The pool from which a holder borrows a second connection for its work. The other pool is as large
// as the lock's.
enum class work_pool : std::uint8_t { none, same, other };

// For each mode, the reason why a lock does not support it. An empty reason means that it does.
struct connection_support {
  std::string_view per_client;
  std::string_view pool;
  std::string_view shared;

  static constexpr connection_support none(std::string_view reason) {
    return {.per_client = reason, .pool = reason, .shared = reason};
  }

  std::string_view reason_against(connection_mode mode) const {
    if (mode.kind == connection_mode::type::automatic) return {};
    if (mode.is_pool()) return pool;
    return mode.is_shared() ? shared : per_client;
  }
};

}  // namespace lockmark
