#include "drivers/mysql/inspection/table_lifecycle.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/write_path.hpp"
#include "drivers/mysql/inspection/inspector.hpp"
#include "drivers/mysql/inspection/survey.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::mysql {
namespace {

struct privilege {
  std::string_view name;
  // Needs the privilege and has no effect. Servers check privileges before they open a table.
  std::string probe;
};

std::vector<privilege> privileges_for(const table& rows) {
  const std::string& name = rows.name();
  const row_access uses = rows.uses();
  std::vector<privilege> all = {
      {"SELECT", fmt::format("SELECT 1 FROM {} WHERE 1=0", name)},
      {"INSERT", fmt::format("INSERT INTO {} (name) SELECT '' FROM DUAL WHERE 1=0", name)}};
  // MySQL requires a write privilege for a locking read. MariaDB does not.
  if (uses.locks && !uses.updates) {
    all.push_back({"UPDATE", fmt::format("SELECT 1 FROM {} WHERE 1=0 FOR UPDATE", name)});
  }
  if (uses.updates) all.push_back({"UPDATE", fmt::format("UPDATE {} SET name='' WHERE 1=0", name)});
  if (uses.deletes || rows.shared()) {
    all.push_back({"DELETE", fmt::format("DELETE FROM {} WHERE 1=0", name)});
  }
  if (!rows.shared()) {
    all.push_back({"DROP", "DROP TABLE IF EXISTS " + identifier(rows.stem() + "_none")});
  }
  return all;
}

// In a database-level GRANT, the name is a LIKE pattern.
std::string database_pattern(std::string_view database) {
  return identifier(backslashed(database, "_%\\"));
}

bool is_denial(unsigned error) {
  return error == 1044 || error == 1142 || error == 1143;  // of a database, a table, a column
}

// Throws no_server, naming each missing privilege. Changes nothing, and works before the table
// exists. CREATE is not checked.
task<void> check_privileges(connection& c, const route& way, const table& rows,
                            time_point deadline) {
  const std::vector<privilege> needed = privileges_for(rows);
  std::string missing;
  for (const privilege& p : needed) {
    const answer reply = co_await c.query(p.probe, deadline);
    if (is_denial(reply.error)) {
      missing += fmt::format("{}{}", missing.empty() ? "" : ", ", p.name);
    } else if (reply.unknown || (p.name == "DROP" && !reply.done())) {
      throw no_server(sentence(c.where(), fmt::format("check the {} privilege", p.name), reply));
    }
  }
  if (missing.empty()) co_return;
  throw no_server(fmt::format("{}: user '{}' lacks {}, so nothing was created. The run needs: {}",
                              c.where().shown(), c.where().user, missing,
                              grant_statement(way, rows)));
}

// Without a limit on the server, a blocked CREATE or DROP would still run after the deadline.
task<void> limit_waits(loop& l, connection& c, time_point deadline) {
  const auto left = std::chrono::floor<std::chrono::seconds>(deadline - l.now());
  const answer reply = co_await c.query(
      fmt::format("SET SESSION lock_wait_timeout={}", std::max<long>(1, left.count())), deadline);
  if (reply.unknown) throw no_server(sentence(c.where(), "set the timeout for table locks", reply));
}

// Empty if unknown. This may cost the connection, so it comes last.
task<std::string> server_name(loop& l, connection& c, time_point deadline) {
  const answer reply = co_await select_on_writer(c, "SELECT CONCAT(@@hostname, ':', @@port)",
                                                 optional_deadline(l, deadline));
  co_return quotable(reply.scalar());
}

}  // namespace

std::string grant_statement(const route& way, const table& rows) {
  const endpoint& where = way.at(0);
  // Logging in to a database takes some privilege on it. SHOW VIEW alone gives access to no data.
  std::string list = "SHOW VIEW";
  if (rows.exists()) {
    list = "CREATE";
    for (const privilege& p : privileges_for(rows)) list += fmt::format(", {}", p.name);
    if (way.galera() && list.find("DELETE") == list.npos) list += ", DELETE";  // passing_row()
  }
  const std::string object = rows.shared() ? identifier(where.database) + "." + rows.name()
                                           : database_pattern(where.database) + ".*";
  return fmt::format("GRANT {} ON {} TO {}@`%`;", list, object,
                     identifier(where.default_user ? "lockmark" : where.user));
}

task<bool> drop_table(loop& l, connection& c, std::string name, time_point deadline) {
  co_await limit_waits(l, c, deadline);
  co_await must(c, "drop table " + name, "DROP TABLE IF EXISTS " + identifier(name), deadline);
  co_return c.warnings() == 0;  // a missing table produces a note
}

task<bool> is_writable(connection& c, time_point deadline) {
  const answer reply = co_await ask_read_only(c, deadline);
  if (!reply.done()) throw no_server(sentence(c.where(), "check the read_only setting", reply));
  const bool accepts_writes = read_only_reason(reply).empty();
  co_return accepts_writes;
}

task<void> table_lifecycle::create(loop& l, time_point contact_by, time_point deadline) {
  if (state_ == state::unknown) state_ = state::untouched;
  traffic unused;
  connection c{l, unused};
  co_await reach_or_throw(l, c, way_, contact_by);
  if (rows_.exists()) {
    co_await limit_waits(l, c, deadline);
    co_await check_privileges(c, way_, rows_, deadline);
    bool exists = false;
    if (rows_.shared()) exists = co_await find_existing_rows(c, deadline);
    if (!exists) co_await create_table(l, c, deadline);
  }
  state_ = state::created;
  c.quit();
}

task<void> table_lifecycle::create_table(loop& l, connection& c, time_point deadline) {
  const std::string doing = fmt::format("create table {}", rows_.bare_name());
  const std::vector<std::string> steps = rows_.create();
  for (const std::string& step : steps) {
    const answer reply = co_await c.query(step, deadline);
    if (reply.done()) {
      state_ = state::created;
      continue;
    }
    if (reply.unknown) {
      state_ = std::max(state_, state::requested);
      throw unanswered_change(sentence(c.where(), doing, reply));
    }
    // Only this connection is certain to reach the server that has the incomplete table.
    if (state_ == state::created && !rows_.shared()) {
      const answer dropped = co_await c.query("DROP TABLE IF EXISTS " + rows_.name(), deadline);
      if (dropped.done()) state_ = state::untouched;
    }
    throw no_server(sentence(c.where(), doing, reply));
  }
  created_on_ = co_await server_name(l, c, deadline);
}

// A ShedLock client that has seen a row never inserts it again, so existing rows must stay. False
// if the table does not exist.
task<bool> table_lifecycle::find_existing_rows(connection& c, time_point deadline) {
  const std::vector<std::string> queries = rows_.select_keys();
  for (const std::string& sql : queries) {
    const answer reply = co_await query_in_transaction(c, sql, deadline);
    if (reply.error == error_number::no_such_table) co_return false;
    if (!reply.done()) throw no_server(sentence(c.where(), "read " + rows_.bare_name(), reply));
    for (std::size_t i = 0; i < reply.rows(); ++i) {
      existing_rows_.insert(literal(reply.at(i, 1).text(0)));
    }
  }
  co_return true;
}

task<void> table_lifecycle::load_rows(loop& l, std::uint32_t from, std::uint32_t until,
                                      time_point deadline) {
  traffic unused;
  connection c{l, unused};
  co_await reach_or_throw(l, c, way_, deadline);
  const std::vector<std::string> inserts = rows_.insert_rows(from, until);
  for (const std::string& sql : inserts) {
    co_await must(c, "load the rows of table " + rows_.bare_name(), sql, deadline);
  }
  c.quit();
}

task<void> table_lifecycle::clear_shared_table(connection& c, time_point deadline) {
  for (std::uint64_t cursor = 0;;) {
    const auto keys = rows_.keys().next_to_clean(cursor, small_key_space);
    if (keys.empty()) break;
    const std::vector<std::string> removals = rows_.delete_keys(keys, existing_rows_);
    for (const std::string& sql : removals) {
      co_await must(c, "clear table " + rows_.bare_name(), sql, deadline);
    }
  }
}

task<void> table_lifecycle::remove(loop& l, time_point deadline) {
  if (state_ == state::untouched) co_return;
  traffic unused;
  connection c{l, unused};
  co_await reach_when_writable(l, c, way_, deadline);
  bool found = true;
  if (rows_.shared()) {
    co_await limit_waits(l, c, deadline);
    co_await clear_shared_table(c, deadline);
  } else if (rows_.exists()) {
    found = co_await drop_table(l, c, rows_.bare_name(), deadline);
  }
  c.quit();
  if (!found) co_await drop_elsewhere(l, deadline);
  state_ = state::unknown;
}

// Either the table is gone already, or a load balancer has chosen a server that never had it.
task<void> table_lifecycle::drop_elsewhere(loop& l, time_point deadline) {
  survey all{l, rows_.prefix()};
  co_await all.explore_all(way_.hosts(), deadline);
  bool found = false;
  bool saw_origin = created_on_.empty();
  for (connection& c : all.servers()) {
    const bool writable = co_await is_writable(c, deadline);
    if (!writable) continue;
    const bool dropped = co_await drop_table(l, c, rows_.bare_name(), deadline);
    const std::string name = co_await server_name(l, c, deadline);
    found = found || dropped;
    saw_origin = saw_origin || name == created_on_;
  }
  // Behind a balancer, a matching name may be that of a clone.
  if (found || state_ != state::created || (saw_origin && !balanced_)) co_return;
  throw no_server(fmt::format(
      "{}: table {} may remain on the server that created it ({}), because it was not found on any "
      "writable server at this address",
      way_.at(0).shown(), rows_.bare_name(), created_on_.empty() ? "name unknown" : created_on_));
}

}  // namespace lockmark::mysql
