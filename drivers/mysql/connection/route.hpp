// The choice of one of a target's servers, and the way to reach it.
//
// Each driver has one, shared by its sessions and threads: an instance that finds another server
// takes the others along, since locks held at different servers exclude nobody.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "drivers/mysql/connection/settings.hpp"
#include "drivers/sql/login_time.hpp"

namespace lockmark::mysql {

// Whether there is a connection to a usable server.
struct reached {
  std::string why;         // a sentence about each server; empty: there is a connection
  bool for_good = false;   // all refused the login, and will refuse later ones too
  bool read_only = false;  // a server was reached, but is read-only

  bool failed() const { return !why.empty(); }
};

class route {
 public:
  // `table`: with a column `name`, for a row that is there for a moment when a client moves to
  // another Galera node; quoted. Empty: the locks have none.
  explicit route(servers all, std::string table = "");

  const std::vector<endpoint>& hosts() const { return all_.hosts; }
  bool galera() const { return all_.galera; }
  bool all_write() const { return all_.all_write; }

  // The last known server of an instance.
  const endpoint& at(std::uint32_t instance) const;
  bool leads_to(const endpoint& where, std::uint32_t instance) const {
    return &at(instance) == &where;
  }

  // Connects to a writable server: the known one, or the first of the others that answers and can
  // be written to. Each gets a share of the time. REQUIRES: not connected.
  task<reached> reach(loop& l, connection& c, std::uint32_t instance, time_point deadline,
                      session_settings settings = {},
                      sql::login_kind kind = sql::login_kind::reconnect);

 private:
  std::atomic<std::size_t>& place(std::uint32_t instance) {
    return places_[instance % places_.size()];
  }
  // `has_moved`: another server was tried in vain before.
  task<reached> try_one(connection& c, const endpoint& where, bool has_moved,
                        session_settings settings, time_point deadline);

  const servers all_;
  const std::string table_;
  std::vector<std::atomic<std::size_t>> places_;  // indices of hosts; instances take turns
  sql::login_time login_time_{hosts().size()};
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

// Like reach() for instance 0, but throws no_server with the sentence.
task<void> reach_or_throw(loop& l, connection& c, route& r, time_point deadline);

// The same, but waits for a read-only server to become writable, as it does after a failover.
task<void> reach_when_writable(loop& l, connection& c, route& r, time_point deadline);

}  // namespace lockmark::mysql
