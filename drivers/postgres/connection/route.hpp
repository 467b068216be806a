// Logs in to a writable PostgreSQL server; see drivers/sql/route.hpp.
#pragma once

#include <string>

#include "drivers/postgres/connection/connection.hpp"
#include "drivers/sql/route.hpp"

namespace lockmark::postgres {

using sql::reached;

class route : public sql::basic_route<endpoint> {
 public:
  using basic_route::basic_route;

  // Connects to a writable server. REQUIRES: not connected.
  task<reached> reach(loop& l, connection& c, time_point deadline,
                      sql::login_kind kind = sql::login_kind::reconnect);
};

// Pgpool-II may send a query to a standby, unless it starts with this comment.
inline std::string on_primary(std::string_view query) {
  return std::string{"/*NO LOAD BALANCE*/ "}.append(query);
}

// Connects to one server, and stays connected if it is writable. REQUIRES: not connected.
task<reached> try_server(connection& c, const endpoint& where, time_point deadline);

}  // namespace lockmark::postgres
