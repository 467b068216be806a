// mysql/unique_key and mysql/unique_key_reentrant: a row that can be inserted once, deleted to
// release.
//
// unique_key
// acquire   INSERT INTO lockmark_<run>_unique_key (name, taken_at)
//           VALUES ('<key>', UTC_TIMESTAMP(6))
// release   DELETE FROM lockmark_<run>_unique_key WHERE name='<key>'
//
// unique_key_reentrant: the same with an owner and a count of acquisitions
// acquire   INSERT INTO lockmark_<run>_unique_key_reentrant (name, owner, depth, taken_at)
//           VALUES ('<key>', '<owner>', 1, UTC_TIMESTAMP(6))
//           duplicate: UPDATE ... SET depth=depth+1 WHERE name='<key>' AND owner='<owner>'
// release   DELETE FROM ... WHERE name='<key>' AND owner='<owner>' AND depth=1
//           none: UPDATE ... SET depth=depth-1 WHERE name='<key>' AND owner='<owner>'
//
// sweep     DELETE FROM ... WHERE taken_at < UTC_TIMESTAMP(6) - INTERVAL <sweep>
//
// With `key=secondary` the table is as applications have them, lockedOrder of one article:
// id BIGINT AUTO_INCREMENT PRIMARY KEY, name UNIQUE. Each INSERT in vain burns an id, and InnoDB
// locks the entries of two indexes: the name's, and through it the row's.
//
// The key's uniqueness lets only one INSERT succeed. Without an owner any DELETE frees the row, and
// a holder that takes longer than the sweeper allows loses it without notice and then deletes its
// successor's row. With an owner, only the owner frees the row; the sweeper still takes it from a
// slow holder, counted from the first acquisition. Autocommit is on.
#include <fmt/core.h>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/locks/table_driver.hpp"
#include "drivers/mysql/mysql.hpp"
#include "drivers/sql/options.hpp"
#include "drivers/sql/sweeper.hpp"
#include "harness/base/words.hpp"

namespace lockmark::mysql {
namespace {

class unique_key_session : public sql::swept_session<table_session> {
 public:
  unique_key_session(const opening& o, sql::sweep_plan& plan)
      : swept_session(
            o, plan,
            fmt::format(
                "DELETE FROM {} WHERE taken_at < UTC_TIMESTAMP(6) - INTERVAL {} MICROSECOND",
                o.rows.name(), plan.age_us())) {}

  task<outcome<grant>> acquire(request r) override;
  task<outcome<nothing>> release(request r) override;

 private:
  virtual std::string insert(request r) const {
    return fmt::format("INSERT INTO {} (name, taken_at) VALUES ({}, UTC_TIMESTAMP(6))",
                       rows_.name(), rows_.key(r.key));
  }
  // The key has a row already.
  virtual task<outcome<grant>> enter_again(request) { co_return refusal::busy; }
};

task<outcome<grant>> unique_key_session::acquire(request r) {
  const time_point asked = loop_.now();
  std::string sql = insert(r);
  const outcome<answer> end = co_await ask(r, std::move(sql), "insert a key's row");
  if (!end.done()) co_return end.without_value<grant>();
  if (end.value().error == error_number::duplicate_key)
    co_return co_await enter_again(r.follow_up());
  co_return grant_since(asked);
}

task<outcome<nothing>> unique_key_session::release(request r) {
  std::string sql = fmt::format("DELETE FROM {}{}", rows_.name(), rows_.where(r.key));
  return change(r, std::move(sql), "delete a key's row", refusal::not_owner);
}

class reentrant_session final : public unique_key_session {
 public:
  using unique_key_session::unique_key_session;
  task<outcome<nothing>> release(request r) override;

 private:
  std::string mine(request r) const {
    return fmt::format("{} AND owner={}", rows_.where(r.key), literal(owner(r)));
  }
  std::string insert(request r) const override {
    return fmt::format(
        "INSERT INTO {} (name, owner, depth, taken_at) VALUES ({}, {}, 1, UTC_TIMESTAMP(6))",
        rows_.name(), rows_.key(r.key), literal(owner(r)));
  }
  task<outcome<grant>> enter_again(request r) override;
};

task<outcome<grant>> reentrant_session::enter_again(request r) {
  std::string sql = fmt::format("UPDATE {} SET depth=depth+1{}", rows_.name(), mine(r));
  const outcome<nothing> end =
      co_await change(r, std::move(sql), "increment the hold count", refusal::busy, refusal::busy);
  if (!end.done()) co_return end.without_value<grant>();
  // The time of the first acquisition, and with it the sweeper's limit, is not known here.
  co_return grant{};
}

task<outcome<nothing>> reentrant_session::release(request r) {
  std::string last = fmt::format("DELETE FROM {}{} AND depth=1", rows_.name(), mine(r));
  const outcome<nothing> end =
      co_await change(r, std::move(last), "delete a key's row", refusal::not_owner);
  if (!end.refused(refusal::not_owner)) co_return end;
  std::string inner = fmt::format("UPDATE {} SET depth=depth-1{}", rows_.name(), mine(r));
  co_return co_await change(r, std::move(inner), "decrement the hold count", refusal::not_owner);
}

template <class Session>
std::unique_ptr<driver> make_swept(const driver_setup& setup, layout how) {
  how.uses.deletes = true;
  const auto plan = std::make_shared<sql::sweep_plan>(setup.options);
  return std::make_unique<table_driver>(
      setup, std::move(how), concerns{},
      [plan](const opening& o) { return std::make_unique<Session>(o, *plan); });
}

}  // namespace

// No feature::lease: the time limit is an option, not the request's, and counts from the INSERT
// whatever the holder does.
lock_kind unique_key() {
  return {
      .name = "mysql/unique_key",
      .summary =
          "a row inserted under a unique key, with no owner check on release. A background task "
          "deletes old rows, even if the lock is still held",
      .has = {},
      .promises = safety::none,
      .topologies = every_topology,
      .algorithm = "INSERT, DELETE, a scheduled DELETE of old rows",
      .cost = {2, 2},
      .options = {sql::sweep_option,
                  {.name = "key",
                   .values = "primary, secondary",
                   .preset = "primary",
                   .help = "the unique index that enforces the lock. 'primary' uses the primary "
                           "key. 'secondary' uses a separate index on a table with an "
                           "AUTO_INCREMENT primary key, so each failed INSERT consumes an id",
                   .accepts =
                       [](std::string_view v) { return is_one_of(v, "primary secondary"); }}},
      .make = [](const driver_setup& setup) -> std::unique_ptr<driver> {
        return make_swept<unique_key_session>(setup,
                                              {.suffix = "unique_key",
                                               .columns = ", taken_at DATETIME(6) NOT NULL",
                                               .rows_first = false,
                                               .numbered = setup.options.at("key") == "secondary"});
      },
  };
}

lock_kind unique_key_reentrant() {
  return {
      .name = "mysql/unique_key_reentrant",
      .summary =
          "a row inserted under a unique key, with an owner and a hold count. A background task "
          "deletes old rows, even if the lock is still held",
      .has = feature::reentrant,
      .promises = safety::best_effort,
      .topologies = every_topology,
      .algorithm = "INSERT or UPDATE of a count, DELETE, a scheduled DELETE of old rows",
      .cost = {2, 2},
      .options = {sql::sweep_option},
      .make = [](const driver_setup& setup) -> std::unique_ptr<driver> {
        return make_swept<reentrant_session>(
            setup, {.suffix = "unique_key_reentrant",
                    .columns = ", owner VARBINARY(191) NOT NULL, depth INT UNSIGNED NOT NULL, "
                               "taken_at DATETIME(6) NOT NULL",
                    .rows_first = false,
                    .uses = {.updates = true}});
      },
  };
}

}  // namespace lockmark::mysql
