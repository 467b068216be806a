// A connection for optional queries. A server or proxy may deny such a query, ignore it, or close
// the connection; the result is then unknown, and the next query still works.
#pragma once

#include <map>
#include <string>

#include "drivers/mysql/connection/route.hpp"
#include "drivers/mysql/connection/write_path.hpp"

namespace lockmark::mysql {

// Server variables or status counters, by name.
using variables = std::map<std::string, std::string, std::less<>>;

// The rows of SHOW VARIABLES or SHOW STATUS.
variables read_variables(const answer& reply);
// Empty if the variable is missing.
std::string value_of(const variables& all, std::string_view name);
// 0 if the variable is missing or not a whole number.
std::uint64_t number_of(const variables& all, std::string_view name);

// MySQL has no status variable for deadlocks. This needs the PROCESS privilege.
inline constexpr const char* deadlocks_query =
    "SELECT `COUNT` FROM information_schema.INNODB_METRICS "
    "WHERE NAME='lock_deadlocks' AND STATUS='enabled'";

class inspector {
 public:
  // `way` must outlive this.
  inspector(loop& l, route& way, session_settings settings = {})
      : loop_(l), way_(way), settings_(settings), link_(l, sent_) {}
  ~inspector() { link_.quit(); }

  // Connects if necessary. Throws no_server.
  task<void> connect(time_point deadline);

  // Waits for a third of the remaining time at most. A query that fails has no rows.
  task<answer> query(std::string sql, time_point deadline);
  // The same for SHOW VARIABLES and SHOW STATUS.
  task<variables> show(std::string sql, time_point deadline);

  // Opens a transaction, so that a proxy sends the following queries to the server that gets the
  // writes; see write_path.hpp. For a short-lived inspector that reads no user tables.
  task<void> stay_on_writer(time_point deadline) { co_await query(start_transaction, deadline); }

  connection& link() { return link_; }

 private:
  task<reached> reconnect(time_point deadline);

  loop& loop_;
  route& way_;
  session_settings settings_;
  traffic sent_;
  connection link_;
};

// The deadline of an optional step, which leaves time for the steps after it.
inline time_point optional_deadline(const loop& l, time_point deadline) {
  return l.now() + (deadline - l.now()) / 3;
}

}  // namespace lockmark::mysql
