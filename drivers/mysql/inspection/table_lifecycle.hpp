// Creates a run's table on the server and removes it again, and checks the privileges for that.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "drivers/mysql/connection/route.hpp"
#include "drivers/mysql/connection/tables.hpp"

namespace lockmark::mysql {

class table_lifecycle {
 public:
  // Both must outlive this.
  table_lifecycle(route& way, const table& rows) : way_(way), rows_(rows) {}

  // Creates nothing that the user could not remove. Throws no_server or unanswered_change.
  task<void> create(loop& l, time_point contact_by, time_point deadline);

  // See driver::load_rows().
  task<void> load_rows(loop& l, std::uint32_t from, std::uint32_t until, time_point deadline);

  // Throws no_server if anything may remain.
  task<void> remove(loop& l, time_point deadline);

  // Whether the target's address is known to lead to several servers.
  bool balanced() const { return balanced_; }
  void set_balanced() { balanced_ = true; }

 private:
  enum class state : std::uint8_t { unknown, untouched, requested, created };

  task<void> create_table(loop& l, connection& c, time_point deadline);
  task<bool> find_existing_rows(connection& c, time_point deadline);
  task<void> clear_shared_table(connection& c, time_point deadline);
  task<void> drop_elsewhere(loop& l, time_point deadline);

  route& way_;
  const table& rows_;
  state state_ = state::unknown;
  bool balanced_ = false;
  std::string created_on_;               // the server's host name and port; empty if unknown
  std::set<std::string> existing_rows_;  // literals of the keys that a shared table already had
};

// The GRANT statement with the privileges that a lock on this table needs.
std::string grant_statement(const route& way, const table& rows);

// Drops a table, given by its unquoted name. False if this server did not have it. Throws
// no_server.
task<bool> drop_table(loop& l, connection& c, std::string name, time_point deadline);

// False for a replica, which only replication may change, even if the user could.
task<bool> is_writable(connection& c, time_point deadline);

}  // namespace lockmark::mysql
