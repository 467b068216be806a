// mysql/for_update: the row of a key is locked by SELECT ... FOR UPDATE, freed by COMMIT.
//
// acquire   SELECT @@read_only FROM lockmark_<run>_for_update
//           WHERE name='<key>' FOR UPDATE
// release   COMMIT
//
// Autocommit is off, so the SELECT opens the transaction: two commands per cycle. Neither writes,
// so neither waits for the disk. InnoDB queues the waiters and wakes one of them. A server that has
// become a replica meanwhile also grants row locks: hence @@read_only.
//
// In a job that writes, the SELECT also reads the stock, and an UPDATE precedes the COMMIT.
//
// InnoDB's own timeout is in whole seconds, so a time limit on the statement ends the wait instead
// (wait_limits.hpp). The transaction is then rolled back. A try uses NOWAIT instead, because the
// shortest time limit can also end a statement that waits for nobody.
//
// With rows=on_demand, a row that the SELECT does not find is inserted in the same transaction. At
// REPEATABLE READ, that SELECT has locked a gap, and the inserts of two clients can deadlock. The
// INSERT is logged, so it carries no time limit, and KILL QUERY ends its wait (killer.hpp).
//
// A broken connection loses its lock: the server rolls back when it notices. Reentrancy is counted
// here, per session. Galera nodes do not share row locks.
#include <fmt/core.h>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/wait_limits.hpp"
#include "drivers/mysql/locks/table_driver.hpp"
#include "drivers/mysql/mysql.hpp"
#include "drivers/sql/options.hpp"
#include "drivers/sql/stock.hpp"
#include "harness/base/words.hpp"

namespace lockmark::mysql {
namespace {

enum class patience { yes, nowait, skip_locked };

struct variant {
  patience wait = patience::yes;
  bool indexed = true;
  bool creates_rows = false;
  bool has_stock = false;
};

variant read_variant(const driver_setup& setup) {
  const option_values& options = setup.options;
  const std::string& wait = options.at("wait");
  return {.wait = wait == "nowait"        ? patience::nowait
                  : wait == "skip_locked" ? patience::skip_locked
                                          : patience::yes,
          .indexed = options.at("indexed") == "true",
          .creates_rows = sql::creates_rows(options),
          .has_stock = setup.stock.has_value()};
}

class for_update_session final : public bound_session, public row_session {
 public:
  for_update_session(const opening& o, variant how)
      : bound_session(o, sql::hold_scope::transaction), how_(how) {}

  row_session* rows() override { return this; }
  task<outcome<std::uint64_t>> read(const request& r) override { return read_sold(r); }
  task<outcome<nothing>> write(const request& r, std::uint64_t sold, std::uint64_t token) override;

 private:
  task<answer> send_lock(const lock_call& call) override {
    return how_.creates_rows ? lock_or_create_row(call.link, call.r) : lock_row(call.link, call.r);
  }
  bool is_grant(lock_call& call, const answer& locked) override;
  task<outcome<grant>> recover(lock_call& call, answer& locked) override;
  task<answer> send_unlock(connection& c, const request& r) override {
    return c.query("COMMIT", reply_by(r));
  }
  outcome<nothing> judge_unlock(connection& c, const answer& a) override;
  task<answer> lock_row(connection& c, request r);
  task<answer> lock_or_create_row(connection& c, request r);

  const variant how_;
};

task<answer> for_update_session::lock_row(connection& c, request r) {
  const std::string row = fmt::format(
      "@@global.read_only{} FROM {}{} FOR UPDATE", how_.has_stock ? ", sold" : "", rows_.name(),
      how_.indexed ? rows_.where(r.key) : fmt::format(" WHERE plain={}", rows_.key(r.key)));
  switch (how_.wait) {
    case patience::nowait: return c.query("SELECT " + row + " NOWAIT", reply_by(r));
    case patience::skip_locked: return c.query("SELECT " + row + " SKIP LOCKED", reply_by(r));
    case patience::yes: break;
  }
  const duration left = r.deadline - loop_.now();
  if (left <= duration::zero()) {
    return c.query("SELECT " + row + " /*M!100300 NOWAIT */ /*!80001 NOWAIT */", reply_by(r));
  }
  return killer_.wait(c, limited_select(left, row), r);
}

// Locks the new row again, so that the result has the same form as that of an existing one.
task<answer> for_update_session::lock_or_create_row(connection& c, request r) {
  // The limit stays in the session, so it has to suit the SELECT as well as the INSERT.
  answer a = co_await limit_row_waits(c, r.deadline - loop_.now(), reply_by(r));
  if (a.done()) a = co_await lock_row(c, r);
  if (!a.done() || !a.empty()) co_return a;
  std::string sql =
      fmt::format("INSERT INTO {} (name) VALUES ({})", rows_.name(), rows_.key(r.key));
  answer inserted = co_await killer_.wait(c, std::move(sql), r, server_limit::later);
  // A rollback after a lost race would drop the attempt's earlier keys.
  const bool exists = inserted.done() || (r.joins && inserted.error == error_number::duplicate_key);
  if (!exists) co_return inserted;
  co_return co_await lock_row(c, r);
}

bool for_update_session::is_grant(lock_call& call, const answer& locked) {
  if (how_.wait == patience::skip_locked && locked.empty()) return false;
  locked.expect_row();
  const row values = locked.at(0, how_.has_stock ? 2 : 1);
  if (how_.has_stock) call.sold = values.number(1);
  return !is_read_only(values.text(0));
}

task<outcome<grant>> for_update_session::recover(lock_call& call, answer& locked) {
  connection& c = call.link;
  const request& r = call.r;
  if (locked.unknown) co_return in_doubt(locked);
  if (locked.done() && !locked.empty()) {
    c.drop();
    co_return unavailable(read_only_cause);
  }
  const answer a = co_await c.query("ROLLBACK", reply_by(r));
  if (!a.done() || is_for_another_server(locked.error)) c.drop();
  const refusal kept_out = how_.wait == patience::yes ? refusal::deadline : refusal::busy;
  switch (locked.error) {
    case 0:
      if (!a.done()) co_return in_doubt(a);
      co_return kept_out;
    case error_number::lock_wait_timeout:
    case error_number::locked_nowait: co_return kept_out;
    case error_number::statement_timeout:
    case error_number::execution_timeout:
    case error_number::interrupted: co_return refusal::deadline;
    // A Galera node reports an interrupted wait as a deadlock.
    case error_number::deadlock:
      if (loop_.now() >= r.deadline) co_return refusal::deadline;
      pool_.report_conflict(cause_of(locked));
      co_return r.joins || how_.creates_rows ? refusal::deadlock : refusal::busy;
    case error_number::duplicate_key: co_return refusal::busy;  // another client created the row
    default: break;
  }
  if (is_conflict(locked)) {
    pool_.report_conflict(cause_of(locked));
    // The rollback has freed the attempt's earlier keys, so it cannot try this one again.
    co_return r.joins ? refusal::conflict : refusal::busy;
  }
  if (is_permanent(locked.error)) {
    throw no_server(
        sentence(c.where(), fmt::format("lock a row of {}", rows_.bare_name()), locked));
  }
  co_return unavailable(cause_of(locked));
}

task<outcome<nothing>> for_update_session::write(const request& r, std::uint64_t sold,
                                                 std::uint64_t) {
  const hold* const held = find(r);
  if (held == nullptr) co_return refusal::unavailable;
  connection* const c = held->link;
  const answer a = co_await c->query(
      sql::text_of(sql::stock_statement::write, rows_.name(), rows_.key(r.key), sold, 0),
      reply_by(r));
  if (a.done() && a.affected > 0) co_return nothing{};
  // The release must not commit the attempt's other rows.
  answer undone = a;
  if (!a.unknown) undone = co_await c->query("ROLLBACK", reply_by(r));
  if (!undone.done()) c->drop();
  if (a.done()) co_return refusal::conflict;
  co_return failed_write(*c, a);
}

outcome<nothing> for_update_session::judge_unlock(connection& c, const answer& a) {
  if (a.done()) return nothing{};
  // A write on another member of the cluster has rolled back this transaction.
  if (!a.unknown && is_conflict(a)) {
    pool_.report_conflict(cause_of(a));
    return refusal::not_owner;
  }
  c.drop();  // ends the transaction, whatever became of the COMMIT
  return in_doubt(a);
}

}  // namespace

lock_kind for_update() {
  return {
      .name = "mysql/for_update",
      .summary =
          "pessimistic locking with a row locked by SELECT ... FOR UPDATE in an open "
          "transaction",
      .has = feature::session_bound | feature::server_wait | feature::reentrant,
      .promises = safety::transaction,
      .topologies = every_topology,
      .algorithm = "SELECT ... FOR UPDATE, COMMIT (InnoDB row lock; Quartz StdRowLockSemaphore)",
      .cost = {2, 2},
      .options = {{.name = "wait",
                   .values = "yes, nowait, skip_locked",
                   .preset = "yes",
                   .help =
                       "the behavior when the row is already locked. 'yes' waits on the server. "
                       "'nowait' and 'skip_locked' return immediately, using NOWAIT or SKIP LOCKED "
                       "(MariaDB 10.6 or later)",
                   .accepts =
                       [](std::string_view v) { return is_one_of(v, "yes nowait skip_locked"); }},
                  {.name = "indexed",
                   .values = "true, false",
                   .preset = "true",
                   .help = "whether the row is looked up through an index. Without an index, "
                           "InnoDB locks every row in the table",
                   .accepts = [](std::string_view v) { return is_one_of(v, "true false"); }},
                  sql::rows_option,
                  sql::isolation_option},
      .make = [](const driver_setup& setup) -> std::unique_ptr<driver> {
        return std::make_unique<table_driver>(
            setup,
            with_stock(setup,
                       {.suffix = "for_update",
                        .columns = ", plain VARBINARY(191) GENERATED ALWAYS AS (name) STORED",
                        .rows_first = sql::has_existing_rows(setup.options),
                        .uses = {.locks = true},
                        .isolation = sql::isolation_level(setup.options)}),
            concerns{.row_locks = true,
                     .one_server = true,
                     .control_connections = true,
                     .limits_row_waits = !sql::has_existing_rows(setup.options),
                     .limits_selects = setup.options.at("wait") == "yes"},
            [how = read_variant(setup)](const opening& o) {
              return std::make_unique<for_update_session>(o, how);
            });
      },
      .needs_rows = sql::has_existing_rows,
      .rows = row_place::own_table,
  };
}

}  // namespace lockmark::mysql
