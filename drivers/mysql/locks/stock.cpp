// The stock table on MySQL and MariaDB. See drivers/sql/stock_sessions.hpp.
#include "drivers/mysql/backend.hpp"
#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/wait_limits.hpp"
#include "drivers/mysql/locks/table_driver.hpp"
#include "drivers/sql/stock_sessions.hpp"

namespace lockmark::mysql {
namespace {

class stock_session : public table_session {
 public:
  using table_session::table_session;

 protected:
  // Sessions with transactions have autocommit off, so they need no BEGIN.
  task<outcome<std::uint64_t>> execute(connection& c, request r, sql::stock_step step) {
    std::string text =
        sql::text_of(step.what, rows_.name(), rows_.key(r.key), step.value, step.condition);
    answer a;
    if (step.is_update()) {
      a = co_await write_with_row_wait(loop_, c, std::move(text), r);
    } else {
      a = co_await c.query(std::move(text), reply_by(r));
    }
    if (!a.done()) co_return failed_write(c, a).without_value<std::uint64_t>();
    if (step.what != sql::stock_statement::read) co_return a.affected;
    a.expect_row();
    co_return a.at(0, 1).number(0);
  }
};

std::unique_ptr<driver> stock_driver(const driver_setup& setup, bool has_transactions,
                                     concerns about, table_driver::maker make) {
  return std::make_unique<table_driver>(
      setup,
      with_stock(setup,
                 {.suffix = sql::stock_suffix, .columns = "", .uses = {.locks = has_transactions}}),
      about, std::move(make));
}

std::unique_ptr<driver> make_lockless(const driver_setup& setup, sql::stock_statement update) {
  const concerns about{.waits_in_write = update == sql::stock_statement::sell,
                       .limits_row_waits = true};
  return stock_driver(
      setup, false, about, [update, stock = setup.stock.value_or(0)](const opening& o) {
        return std::make_unique<sql::lockless_rows<stock_session>>(o, update, stock);
      });
}

}  // namespace

layout with_stock(const driver_setup& setup, layout how) {
  if (!setup.stock) return how;
  how.columns += sql::stock_columns;
  how.uses.updates = true;
  how.isolation = sql::isolation_level(setup.options);
  return how;
}

std::unique_ptr<driver> make_resource(const driver_setup& setup) {
  return stock_driver(setup, true, {.limits_row_waits = true}, [](const opening& o) {
    return std::make_unique<sql::guarded_rows<stock_session>>(o);
  });
}

std::vector<lock_kind> lockless_strategies() {
  using sql::stock_statement;
  return {
      sql::lockless_kind("mysql/atomic_update", every_topology, stock_statement::sell,
                         make_lockless),
      sql::lockless_kind("mysql/no_lock", every_topology, stock_statement::write, make_lockless)};
}

}  // namespace lockmark::mysql
