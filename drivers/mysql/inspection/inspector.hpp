// A connection for optional queries. A server or proxy may deny such a query, ignore it, or close
// the connection; the result is then unknown, and the next query still works.
#pragma once

#include <string>

#include "drivers/mysql/connection/route.hpp"
#include "drivers/mysql/connection/write_path.hpp"
#include "drivers/sql/control_connection.hpp"

namespace lockmark::mysql {

using sql::number_of;
using sql::variables;

// The rows of SHOW VARIABLES or SHOW STATUS.
variables read_variables(const answer& reply);

// MySQL has no status variable for deadlocks. This needs the PROCESS privilege.
inline constexpr const char* deadlocks_query =
    "SELECT `COUNT` FROM information_schema.INNODB_METRICS "
    "WHERE NAME='lock_deadlocks' AND STATUS='enabled'";

class inspector final : public sql::basic_control_connection<connection> {
 public:
  // `way` must outlive this.
  inspector(loop& l, route& way, session_settings settings = {})
      : basic_control_connection(l), way_(way), settings_(settings) {}

  // Waits for a third of the remaining time at most. A query that fails has no rows.
  task<answer> query(std::string sql, time_point deadline);
  // The same for SHOW VARIABLES and SHOW STATUS.
  task<variables> show(std::string sql, time_point deadline);

  // Opens a transaction, so that a proxy sends the following queries to the server that gets the
  // writes; see write_path.hpp. For a short-lived inspector that reads no user tables.
  task<void> stay_on_writer(time_point deadline) { co_await query(start_transaction, deadline); }

 private:
  task<reached> log_in(time_point deadline) override;

  route& way_;
  session_settings settings_;
};

// The deadline of an optional step, which leaves time for the steps after it.
inline time_point optional_deadline(const loop& l, time_point deadline) {
  return l.now() + (deadline - l.now()) / 3;
}

}  // namespace lockmark::mysql
