// postgres/unique_key: a row that can be inserted once, deleted to release.
//
// acquire   INSERT INTO lockmark_<run>_unique_key (name, owner, taken_at)
//           VALUES ('<key>', '<owner>', now()) ON CONFLICT DO NOTHING
// release   DELETE FROM lockmark_<run>_unique_key WHERE name = '<key>' AND owner = '<owner>'
// sweep     DELETE FROM ... WHERE taken_at < now() - <sweep>
//
// The key's uniqueness lets only one INSERT succeed; ON CONFLICT spares the others an error, which
// the server would log. Only the owner frees the row, but the sweeper takes it from a holder that
// takes longer than it allows. Each statement is a transaction of its own.
#include <fmt/core.h>

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/locks/lock_driver.hpp"
#include "drivers/postgres/postgres.hpp"
#include "drivers/sql/sweeper.hpp"

namespace lockmark::postgres {
namespace {

class unique_key_session final : public sql::swept_session<lock_session> {
 public:
  unique_key_session(const opening& o, sql::sweep_plan& plan)
      : swept_session(
            o, plan,
            fmt::format("DELETE FROM {} WHERE taken_at < now() - interval '{} microseconds'",
                        o.rows.name(), plan.age_us())) {}

  task<outcome<grant>> acquire(request r) override {
    const time_point asked = loop_.now();
    const outcome<answer> end =
        co_await ask(r, execution(insert_, key_name(r), owner(r)), "insert a key's row");
    if (!end.done()) co_return end.without_value<grant>();
    if (end.value().affected() == 0) co_return refusal::busy;
    co_return grant_since(asked);
  }
  task<outcome<nothing>> release(request r) override {
    return change(r, execution(remove_, key_name(r), owner(r)), "delete a key's row",
                  refusal::not_owner);
  }

 private:
  const statement& insert_ = *prepared("insert");
  const statement& remove_ = *prepared("remove");
};

std::vector<statement> unique_key_statements(const std::string& rows) {
  return {{"insert", fmt::format("INSERT INTO {} (name, owner, taken_at) "
                                 "VALUES ($1, $2, now()) ON CONFLICT DO NOTHING",
                                 rows)},
          {"remove", fmt::format("DELETE FROM {} WHERE name = $1 AND owner = $2", rows)}};
}

}  // namespace

// No feature::lease: the time limit is an option, not the request's, and counts from the INSERT
// whatever the holder does.
lock_kind unique_key() {
  return {
      .name = "postgres/unique_key",
      .summary =
          "a row inserted under a unique key, with an owner check on release. A background task "
          "deletes old rows, even if the lock is still held",
      .has = {},
      .promises = safety::best_effort,
      .topologies = every_topology,
      .algorithm = "INSERT ... ON CONFLICT DO NOTHING, DELETE, a scheduled DELETE of old rows",
      .cost = {2, 2},
      .options = {sql::sweep_option, commit_option, sql::isolation_option},
      .make = [](const driver_setup& setup) -> std::unique_ptr<driver> {
        const layout how{.suffix = "unique_key",
                         .columns = ", owner text NOT NULL, taken_at timestamptz NOT NULL",
                         .rows_first = false};
        const table rows{setup.run_names, how};
        const auto plan = std::make_shared<sql::sweep_plan>(setup.options);
        const greeting hello{writing_settings(setup.options), unique_key_statements(rows.name())};
        return std::make_unique<lock_driver>(
            setup, rows, concerns{.writes = true, .sweeps = plan->is_on()}, hello,
            [plan](const opening& o) { return std::make_unique<unique_key_session>(o, *plan); });
      },
  };
}

}  // namespace lockmark::postgres
