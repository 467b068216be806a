// The interface through which the shared pool, sessions and sweeper use a SQL backend.
#pragma once

#include <concepts>

#include "drivers/sql/route.hpp"

namespace lockmark::sql {

template <typename T>
concept backend_connector = requires(const T connector, typename T::connection_type link,
                                     const typename T::answer_type reply, loop& l, time_point by) {
  // The server that the driver currently uses for this session.
  { link.where() } -> std::same_as<decltype(connector.current_server())>;
  // Logs in and sets up the session.
  { connector.connect(l, link, by, login_kind{}) } -> std::same_as<task<reached>>;
  // Whether the connection is open and leads to the current server.
  { connector.is_usable(link) } -> std::same_as<bool>;
  // A connector for statements that are not part of a lock.
  { connector.for_other_statements() } -> std::same_as<T>;
  // Sends a statement_type. Awaiting the result gives the answer.
  { T::execute(link, T::select_one(), by) } -> std::same_as<typename T::pending_type>;
  // Whether later statements need a new connection, for example to another server.
  { T::needs_reconnect(reply) } -> std::same_as<bool>;
  // The cause to report for a broken connection that held a lock.
  { T::explain_lost_hold(link) } -> std::same_as<std::string>;
  // Traffic that the connection has not yet added to its owner's counters.
  { T::uncounted_traffic(link) } -> std::same_as<traffic>;
};

}  // namespace lockmark::sql
