// The queries of a control connection to PostgreSQL; see drivers/sql/control_connection.hpp.
#pragma once

#include <string>

#include "drivers/postgres/connection/route.hpp"
#include "drivers/postgres/connection/settings.hpp"
#include "drivers/sql/control_connection.hpp"

namespace lockmark::postgres {

// Differs between servers, including clones, and after a restart.
inline constexpr std::string_view identity_expression =
    "extract(epoch FROM pg_postmaster_start_time())::text || ' ' || pg_is_in_recovery()::text";

class control_connection final : public sql::basic_control_connection<connection> {
 public:
  // `way` and `hello` must outlive this. Without `hello` the session keeps the server's defaults.
  control_connection(loop& l, route& way, const greeting* hello)
      : basic_control_connection(l), way_(way), hello_(hello) {}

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

 private:
  task<reached> log_in(time_point deadline) override;

  route& way_;
  const greeting* hello_;
};

}  // namespace lockmark::postgres
