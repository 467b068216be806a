// The choice of one of a target's servers, and the way to reach it.
//
// Each driver has one, shared by its sessions and threads: a session that finds another server
// takes the others along, since locks held at different servers exclude nobody.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "drivers/postgres/connection/connection.hpp"
#include "drivers/sql/login_time.hpp"

namespace lockmark::postgres {

// Whether there is a connection to a usable server.
struct reached {
  std::string why;                     // a sentence about each server; empty: there is a connection
  bool for_good = false;               // all refused the login, and will refuse later ones too
  bool read_only = false;              // a server answered, but cannot be written to
  bool full = false;                   // a server takes no more connections
  std::string_view read_only_cause{};  // from try_server(): "it is a standby"

  bool failed() const { return !why.empty(); }
};

class route {
 public:
  explicit route(std::vector<endpoint> hosts) : hosts_(std::move(hosts)) {}

  const std::vector<endpoint>& hosts() const { return hosts_; }

  // The last known server.
  const endpoint& at() const { return hosts_[place_]; }
  bool leads_to(const endpoint& where) const { return &at() == &where; }

  // Connects to a writable server: the known one, or the first of the others that answers and can
  // be written to. Each gets a share of the time. REQUIRES: not connected.
  task<reached> reach(loop& l, connection& c, time_point deadline,
                      sql::login_kind kind = sql::login_kind::reconnect);

 private:
  const std::vector<endpoint> hosts_;
  std::atomic<std::size_t> place_{0};  // index of hosts_
  sql::login_time login_time_{hosts().size()};
};

// Pgpool-II may send a query to a standby, unless it starts with this comment.
inline std::string on_primary(std::string_view query) {
  return std::string{"/*NO LOAD BALANCE*/ "}.append(query);
}

// Connects to one server, and stays connected if it is writable. REQUIRES: not connected.
task<reached> try_server(connection& c, const endpoint& where, time_point deadline);

// Like reach(), but throws no_server with the sentence.
task<void> reach_or_throw(loop& l, connection& c, route& r, time_point deadline);

}  // namespace lockmark::postgres
