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
#include "drivers/postgres/postgres.hpp"
#include "drivers/sql/stock.hpp"
#include "harness/base/words.hpp"

namespace lockmark::postgres {
namespace {

class for_update_session final : public bound_session, public row_session {
 public:
  for_update_session(const opening& o, std::string_view wait)
      : bound_session(o, sql::hold_scope::transaction, wait == "yes"),
        skips_(wait == "skip_locked") {}

  row_session* rows() override { return this; }
  task<outcome<std::uint64_t>> read(const request& r) override { return read_sold(r); }
  task<outcome<nothing>> write(const request& r, std::uint64_t sold, std::uint64_t token) override;

 private:
  std::string value_of(const request& r) const override { return rows_.key(r.key); }
  connection::pending send_lock(const lock_call& call) override {
    send(call, lock_, begin_for(call));
    return blocking_reply(call);
  }
  bool is_grant(lock_call& call, const answer& a) override {
    if (a.empty() && (skips_ || insert_ != nullptr)) return false;
    read_row(call, a);
    return true;
  }
  task<outcome<grant>> recover(lock_call& call, answer& a) override {
    return insert_ != nullptr && a.done() ? create_row(call) : bound_session::recover(call, a);
  }
  void read_row(lock_call& call, const answer& a) const {
    a.expect_row();
    if (update_ != nullptr) call.sold = a.at(0, 1).number(0);
  }
  task<outcome<grant>> create_row(lock_call& call);
  void send(const lock_call& call, const statement& what, const statement* begin) const;

  const bool skips_;
  const statement* const insert_ = prepared("insert");  // only with rows=on_demand
  const statement* const update_ = prepared("update");  // only in a job that writes
  const statement* const lift_limit_ = prepared("lift_limit");
};

// The INSERT waits for a transaction that is inserting the same row, which then has to be locked.
task<outcome<grant>> for_update_session::create_row(lock_call& call) {
  answer a;
  for (const statement* next : {insert_, &lock_}) {
    send(call, *next, nullptr);
    a = co_await blocking_reply(call);
    if (!a.done() || !a.empty()) break;
  }
  if (!a.done()) co_return co_await bound_session::recover(call, a);
  read_row(call, a);
  co_return grant{};
}

// A waiter queues for the tuple and then for the holder's transaction. lock_timeout would start
// again for each, so statement_timeout ends the wait.
//
// The shortest statement_timeout can also end a statement that waits for nobody. A try therefore
// uses lock_timeout, so that it always gets a free lock.
//
// A limit that is local to the acquire takes two more statements, which lowers the TPS. So a limit
// stays in the session if it is at least the time allowed for a reply: a COMMIT or ROLLBACK that it
// could cancel is overdue already. The holder's UPDATE may take longer, and runs without a limit.
void for_update_session::send(const lock_call& call, const statement& what,
                              const statement* begin) const {
  connection& c = call.link;
  const request& r = call.r;
  const std::string name = value_of(r);
  const step main = execution(what, name);
  if (!waits_) return send_limited(c, r, main, begin, "");
  if (call.is_try) return send_limited_locally(c, r, main, begin, "lock_timeout");
  const duration reply_time = std::max(r.command_timeout, call_limits::default_reply_time);
  if (std::chrono::milliseconds{timeout_ms(r)} < reply_time) {
    return send_limited_locally(c, r, main, begin, "statement_timeout");
  }
  // An earlier key's acquire has lifted the limit.
  if (lift_limit_ != nullptr && begin == nullptr) c.wait_limit_ms = 0;
  send_limited(c, r, main, begin, "statement_timeout", lift_limit_);
}

// After an error, the release's COMMIT rolls the transaction back.
task<outcome<nothing>> for_update_session::write(const request& r, std::uint64_t sold,
                                                 std::uint64_t) {
  const hold* const held = find(r);
  if (held == nullptr) co_return refusal::unavailable;
  connection& c = *held->link;
  const std::string name = value_of(r);
  const std::string value = std::to_string(sold);
  const answer a = co_await connector::execute(c, execution(*update_, name, value), reply_by(r));
  if (!a.done()) co_return failed_write(c, a);
  if (a.affected() > 0) co_return nothing{};
  c.drop();  // the release must not commit the attempt's other rows
  co_return refusal::conflict;
}

std::vector<statement> row_statements(const driver_setup& setup, const std::string& rows) {
  const std::string& wait = setup.options.at("wait");
  const char* const column = setup.stock ? "sold" : "1";
  const char* const option = wait == "yes" ? "" : wait == "nowait" ? " NOWAIT" : " SKIP LOCKED";
  std::vector<statement> all;
  all.push_back({"lock", fmt::format("SELECT {} FROM {} WHERE name = $1 FOR UPDATE{}", column, rows,
                                     option)});
  if (sql::creates_rows(setup.options)) {
    all.push_back(
        {"insert",
         fmt::format("INSERT INTO {} (name) VALUES ($1) ON CONFLICT DO NOTHING RETURNING {}", rows,
                     column)});
  }
  if (!setup.stock) return in_transaction(all);
  all.push_back({"update", sql::text_of(sql::stock_statement::write, rows, "$1", "$2", "")});
  all = in_transaction(all);
  all.push_back({"lift_limit", "SET LOCAL statement_timeout = 0"});
  return all;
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
        const table rows{setup.run_names,
                         {.suffix = "for_update",
                          .columns = setup.stock ? sql::stock_columns : "",
                          .rows_first = sql::has_existing_rows(setup.options)}};
        const std::string wait = setup.options.at("wait");
        return std::make_unique<lock_driver>(
            setup, rows,
            concerns{.transactions = true,
                     .writes = true,
                     .wait_timeout = wait == "yes" ? "statement_timeout" : ""},
            greeting{.settings = writing_settings(setup.options),
                     .prepared = row_statements(setup, rows.name())},
            [wait](const opening& o) { return std::make_unique<for_update_session>(o, wait); });
      },
      .needs_rows = sql::has_existing_rows,
      .rows = row_place::own_table,
  };
}

}  // namespace lockmark::postgres
