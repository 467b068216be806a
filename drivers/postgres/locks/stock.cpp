// The stock table on PostgreSQL. See drivers/sql/stock_sessions.hpp.
#include "drivers/postgres/backend.hpp"
#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/locks/lock_driver.hpp"
#include "drivers/sql/stock_sessions.hpp"

namespace lockmark::postgres {
namespace {

class stock_session : public lock_session {
 public:
  using lock_session::lock_session;

 protected:
  task<outcome<std::uint64_t>> execute(connection& c, request r, sql::stock_step next) {
    const std::string name = rows_.key(r.key);
    const std::string value = std::to_string(next.value);
    const std::string condition = std::to_string(next.condition);
    step main =
        execution(statements_.at(static_cast<std::size_t>(next.what)), name, value, condition);
    main.count = next.parameters();
    const statement* const begin = next.begins ? &statements_.back() : nullptr;
    if (next.is_update() && next.in_transaction) {
      send_limited_locally(c, r, main, begin, "statement_timeout");
    } else {
      send_limited(c, r, main, begin, next.is_update() ? "statement_timeout" : "");
    }
    const answer a = co_await c.reply(reply_by(r));
    if (!a.done()) co_return failed_write(c, a).without_value<std::uint64_t>();
    if (next.is_update()) co_return a.affected();
    if (next.what != sql::stock_statement::read) co_return std::uint64_t{0};
    a.expect_row();
    co_return a.at(0, 1).number(0);
  }

 private:
  // By stock_statement, and then BEGIN.
  const std::vector<statement>& statements_ = pool_.connector().prepared();
};

template <class Session, class... Arguments>
std::unique_ptr<driver> stock_driver(const driver_setup& setup, concerns about, Arguments... more) {
  const table rows{setup.run_names, {.suffix = sql::stock_suffix, .columns = sql::stock_columns}};
  greeting hello{.settings = writing_settings(setup.options)};
  for (std::size_t n = 0; n < sql::stock_statements.size(); ++n) {
    hello.prepared.push_back(
        {fmt::format("stock{}", n),
         sql::text_of(static_cast<sql::stock_statement>(n), rows.name(), "$1", "$2", "$3")});
  }
  hello.prepared.push_back({"begin", "BEGIN"});
  about.wait_timeout = "statement_timeout";
  return std::make_unique<lock_driver>(
      setup, rows, std::move(about), std::move(hello),
      [more...](const opening& o) { return std::make_unique<Session>(o, more...); });
}

std::unique_ptr<driver> make_lockless(const driver_setup& setup, sql::stock_statement update) {
  return stock_driver<sql::lockless_rows<stock_session>>(setup, {.writes = true}, update,
                                                         setup.stock.value_or(0));
}

}  // namespace

std::unique_ptr<driver> make_resource(const driver_setup& setup) {
  return stock_driver<sql::guarded_rows<stock_session>>(setup,
                                                        {.transactions = true, .writes = true});
}

std::vector<lock_kind> lockless_strategies() {
  using sql::stock_statement;
  std::vector<lock_kind> all;
  for (const auto& [name, update] :
       {std::pair{"postgres/optimistic_version", stock_statement::write_if_unchanged},
        std::pair{"postgres/atomic_update", stock_statement::sell},
        std::pair{"postgres/no_lock", stock_statement::write}}) {
    all.push_back(sql::lockless_kind(name, every_topology, update, make_lockless));
    all.back().options = {commit_option};
  }
  return all;
}

}  // namespace lockmark::postgres
