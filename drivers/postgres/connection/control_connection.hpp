// A connection for everything but the locks themselves: setup, checks, counters and clean-up.
#pragma once

#include <string>
#include <utility>

#include "drivers/postgres/connection/route.hpp"
#include "drivers/postgres/connection/settings.hpp"

namespace lockmark::postgres {

// Differs between servers, including clones, and after a restart.
inline constexpr std::string_view identity_expression =
    "extract(epoch FROM pg_postmaster_start_time())::text || ' ' || pg_is_in_recovery()::text";

class control_connection {
 public:
  // `way` and `hello` must outlive this. Without `hello` the session keeps the server's defaults.
  control_connection(loop& l, route& way, const greeting* hello)
      : loop_(l), way_(way), hello_(hello), link_(l, sent_) {}
  ~control_connection() { link_.quit(); }
  control_connection(const control_connection&) = delete;
  control_connection& operator=(const control_connection&) = delete;

  // Both do nothing if the connection is open. connect() throws no_server.
  task<reached> try_connect(time_point deadline);
  task<void> connect(time_point deadline);

  // Runs a statement that the server or a proxy may deny, ignore, or answer by disconnecting. It
  // gets half of the remaining time. A query is not sent to a standby.
  task<answer> try_query(std::string sql, time_point deadline);
  // The same for a query of one value. Empty: the query failed, or returned no row or NULL.
  task<std::string> try_value(std::string sql, time_point deadline);

  // The value of identity_expression. Empty: unknown.
  task<std::string> server_identity(time_point deadline);

  // Runs a statement that waits at most `patience` for a lock. Throws no_server if it cannot
  // connect.
  task<answer> query_with_lock_timeout(std::string sql, duration patience, time_point deadline);

  connection& link() { return link_; }

 private:
  loop& loop_;
  route& way_;
  const greeting* hello_;
  traffic sent_;
  connection link_;
};

}  // namespace lockmark::postgres
