// postgres/for_update: the row of a key is locked by SELECT ... FOR UPDATE, freed by COMMIT.
//
// acquire   BEGIN; SELECT 1 FROM lockmark_<run>_for_update WHERE name = '<key>' FOR UPDATE,
//           in one round trip, under statement_timeout; or with NOWAIT or SKIP LOCKED
// release   COMMIT
//
// In a job that writes, the SELECT reads the stock, and an UPDATE precedes the COMMIT.
//
// With rows=on_demand, a row that the SELECT does not find is inserted in the same transaction.
//
// A locked row is written (its xmax), so a COMMIT waits for the disk, unless synchronous_commit is
// off. Waiters do not queue strictly: who comes as the holder commits may be first. An attempt in
// vain ends with a ROLLBACK.
//
// A broken connection loses its lock: the server rolls back when it notices. Reentrancy is counted
// here, per session. Row locks are not replicated.
#include <fmt/core.h>

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/locks/bound_session.hpp"
#include "drivers/postgres/locks/lock_driver.hpp"
#include "drivers/postgres/locks/options.hpp"
#include "drivers/postgres/postgres.hpp"
#include "drivers/sql/stock.hpp"
#include "harness/base/words.hpp"

namespace lockmark::postgres {
namespace {

outcome<grant> is_row_locked(const answer& a) {
  expect_row(a);
  return grant{};
}
// No row: somebody has it.
outcome<grant> is_row_not_skipped(const answer& a) {
  if (a.empty()) return refusal::busy;
  return grant{};
}

std::shared_ptr<bound_lock> row_lock(const driver_setup& setup, const table& rows) {
  const auto how = std::make_shared<bound_lock>();
  const std::string& wait = setup.options.at("wait");
  how->waits = wait == "yes";
  how->in_transaction = true;
  // A waiter queues for the tuple and then for the holder's transaction, and lock_timeout would
  // start again for each.
  how->limits_statement = true;
  how->value_of = [keys = setup.run_names.keys](std::uint32_t key) { return keys.name(key); };
  const bool skips = wait == "skip_locked";
  const char* const column = setup.stock ? "sold" : "1";
  if (setup.stock)
    how->update = {"update",
                   sql::text_of(sql::stock_statement::write, rows.name(), "$1", "$2", "")};
  how->lock = {"lock",
               fmt::format("SELECT {} FROM {} WHERE name = $1 FOR UPDATE{}", column, rows.name(),
                           how->waits ? ""
                           : skips    ? " SKIP LOCKED"
                                      : " NOWAIT")};
  if (sql::creates_rows(setup.options)) {
    how->insert = {
        "insert",
        fmt::format("INSERT INTO {} (name) VALUES ($1) ON CONFLICT DO NOTHING RETURNING {}",
                    rows.name(), column)};
  }
  how->judge = skips ? is_row_not_skipped : is_row_locked;
  return how;
}

}  // namespace

lock_kind for_update() {
  return {
      .name = "postgres/for_update",
      .summary =
          "pessimistic locking with a row locked by SELECT ... FOR UPDATE in an open "
          "transaction",
      .has = feature::session_bound | feature::server_wait | feature::reentrant,
      .promises = safety::transaction,
      .topologies = every_topology,
      .algorithm = "BEGIN, SELECT ... FOR UPDATE with statement_timeout, COMMIT (row lock)",
      .cost = {3, 2},
      .options = {{.name = "wait",
                   .values = "yes, nowait, skip_locked",
                   .preset = "yes",
                   .help =
                       "the behavior when the row is already locked. 'yes' waits on the server. "
                       "'nowait' and 'skip_locked' return immediately, using NOWAIT or SKIP LOCKED",
                   .accepts =
                       [](std::string_view v) { return is_one_of(v, "yes nowait skip_locked"); }},
                  commit_option,
                  sql::rows_option,
                  sql::isolation_option},
      .make = [](const driver_setup& setup) -> std::unique_ptr<driver> {
        const layout how{.suffix = "for_update",
                         .columns = setup.stock ? sql::stock_columns : "",
                         .rows_first = sql::has_existing_rows(setup.options)};
        const auto locks = row_lock(setup, table{setup.run_names, how});
        return std::make_unique<lock_driver>(
            setup, how,
            concerns{.transactions = true,
                     .writes = true,
                     .wait_timeout = locks->waits ? "statement_timeout" : ""},
            greeting{.settings = writing_settings(setup.options), .prepared = locks->prepared()},
            [locks](const opening& o) { return std::make_unique<bound_session>(o, *locks); });
      },
      .needs_rows = sql::has_existing_rows,
      .rows = row_place::own_table,
  };
}

}  // namespace lockmark::postgres
