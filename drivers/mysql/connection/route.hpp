// Logs in to a writable MySQL server; see drivers/sql/route.hpp.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "drivers/mysql/connection/settings.hpp"
#include "drivers/sql/route.hpp"

namespace lockmark::mysql {

using sql::reached;

class route : public sql::basic_route<endpoint> {
 public:
  // `table`: with a column `name`, for a row that is there for a moment when a client moves to
  // another Galera node; quoted. Empty: the locks have none.
  explicit route(const servers& all, std::string table = "")
      : basic_route(all.hosts, all.all_write), galera_(all.galera), table_(std::move(table)) {}

  bool galera() const { return galera_; }

  // Connects to a writable server. REQUIRES: not connected.
  task<reached> reach(loop& l, connection& c, time_point deadline, session_settings settings = {},
                      std::uint32_t instance = 0,
                      sql::login_kind kind = sql::login_kind::reconnect);

 private:
  task<reached> try_one(connection& c, const endpoint& where, bool has_moved,
                        session_settings settings, time_point deadline);

  const bool galera_;
  const std::string table_;
};

// The statements of a transaction that writes a row which is there for a moment, under a name that
// nobody else has.
std::vector<std::string> passing_row(const std::string& table);

// Logs in and applies the settings. REQUIRES: not connected.
task<reached> start_session(connection& c, const endpoint& where, session_settings settings,
                            time_point deadline);

// Whether this value of @@read_only means read-only.
bool is_read_only(std::string_view value);

// Reads the variables that make a server read-only, on the server that gets the writes.
task<answer> ask_read_only(connection& c, time_point deadline);
// For a successful reply to that: "read_only is on", or empty if the server is writable.
std::string read_only_reason(const answer& reply);

// Waits for a read-only server to become writable, as after a failover. Throws no_server.
task<void> reach_when_writable(loop& l, connection& c, route& r, time_point deadline);

}  // namespace lockmark::mysql
