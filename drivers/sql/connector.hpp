// The interface through which the shared pool and sweeper use a SQL backend.
#pragma once

#include <concepts>

#include "drivers/sql/login_time.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::sql {

template <typename T>
concept backend_connector = requires(const T connector, typename T::connection_type link,
                                     const typename T::reply_type reply, loop& l, time_point by) {
  // Whether the connection is open and leads to the server that the driver currently uses.
  { connector.is_usable(link) } -> std::same_as<bool>;
  // Logs in and sets up the session. The result has failed(), the cause in `why`, and `for_good`,
  // which is true if retrying cannot help.
  { connector.connect(l, link, by, login_kind{}) } -> std::same_as<task<typename T::login_result>>;
  // Whether the reply means that the server no longer accepts writes.
  { T::needs_failover(reply) } -> std::same_as<bool>;
  // Traffic that the connection has not yet added to its owner's counters.
  { T::uncounted_traffic(link) } -> std::same_as<traffic>;
};

}  // namespace lockmark::sql
