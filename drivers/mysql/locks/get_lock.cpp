// mysql/get_lock: a user lock of the server, bound to a connection.
//
// acquire   SELECT GET_LOCK('lockmark_<run>_<key>', <seconds>)
// release   SELECT RELEASE_LOCK('lockmark_<run>_<key>')
//
// A user lock belongs to a connection, which counts it, and ends with it. Only one server knows it:
// it is neither replicated nor shared among Galera nodes, and gone after a failover.
//
// MariaDB accepts fractions of a second, and names of 192 characters. MySQL accepts whole seconds
// (a comment for MariaDB hides the fraction; a statement limit ends the wait) and 64 characters,
// and takes names that differ only in case for the same. MySQL's deadlocks between user locks are
// error 3058.
#include <fmt/compile.h>

#include <algorithm>
#include <chrono>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/wait_limits.hpp"
#include "drivers/mysql/locks/table_driver.hpp"
#include "drivers/mysql/mysql.hpp"

namespace lockmark::mysql {
namespace {

class get_lock_session final : public bound_session {
 public:
  explicit get_lock_session(const opening& o) : bound_session(o, sql::hold_scope::session) {}

 private:
  task<answer> send_lock(const lock_call& call) override;
  bool is_grant(lock_call&, const answer& a) override {
    return has_lock(a) && !is_read_only(a.at(0).text(1));
  }
  task<outcome<grant>> recover(lock_call& call, answer& a) override;
  task<answer> send_unlock(connection& c, const request& r) override;
  outcome<nothing> judge_unlock(connection& c, const answer& a) override;
  outcome<grant> failed(connection& c, const answer& a) const;

  // NULL means that GET_LOCK was killed, or for IS_USED_LOCK that the lock is free.
  static bool has_lock(const answer& a) {
    const row values = a.at(0, 2);
    return values.cell(0) && values.number(0) == 1;
  }

  // The name stays valid until the next call.
  std::string_view lock_name(const request& r) {
    name_.erase(name_start_);
    rows_.keys().append_name(name_, r.key);
    make_literal(name_, literal_);
    return literal_;
  }

  std::string name_ = rows_.stem() + '_';
  const std::size_t name_start_ = name_.size();
  std::string literal_;
};

task<answer> get_lock_session::send_lock(const lock_call& call) {
  const request& r = call.r;
  const duration left = std::max(duration{}, r.deadline - loop_.now());
  const std::int64_t us = std::chrono::ceil<std::chrono::microseconds>(left).count();
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(left);
  const bool needs_limit = !call.is_held && seconds - left >= std::chrono::milliseconds{1};
  fmt::memory_buffer text;
  fmt::format_to(
      fmt::appender(text),
      FMT_COMPILE("SELECT {}GET_LOCK({}, /*M! {}.{:06} + 0 * */ {}), @@global.read_only"),
      needs_limit ? mysql_time_limit(left) : "", lock_name(r), us / 1'000'000, us % 1'000'000,
      seconds.count());
  return killer_.wait(call.link, fmt::to_string(text), r);
}

task<outcome<grant>> get_lock_session::recover(lock_call& call, answer& a) {
  connection& c = call.link;
  const request& r = call.r;
  const bool interrupted = a.error == error_number::interrupted ||
                           a.error == error_number::statement_timeout ||
                           a.error == error_number::execution_timeout;
  if (interrupted && call.is_held) co_return refusal::deadline;
  if (interrupted) {
    // GET_LOCK may have succeeded first. That is common under overload, when the first waiter is
    // always about to time out.
    std::string sql =
        fmt::format("SELECT IS_USED_LOCK({})=CONNECTION_ID(), @@global.read_only", lock_name(r));
    a = co_await c.query(std::move(sql), reply_by(r));
    if (!a.done()) {
      c.drop();
      co_return in_doubt(a);
    }
  }
  if (!a.done()) {
    const outcome<grant> why = failed(c, a);
    if (loop_.now() >= r.deadline && why.refused(refusal::busy)) co_return refusal::deadline;
    if (r.joins && why.refused(refusal::busy)) co_return refusal::deadlock;
    co_return why;
  }
  if (!has_lock(a)) co_return refusal::deadline;
  if (is_grant(call, a)) co_return grant{};
  const answer gone = co_await send_unlock(c, r);
  c.drop();
  if (!gone.done()) co_return in_doubt(gone);
  co_return unavailable(read_only_cause);
}

outcome<grant> get_lock_session::failed(connection& c, const answer& a) const {
  if (a.unknown) return in_doubt(a);
  if (is_permanent(a.error)) throw no_server(sentence(c.where(), "acquire a user lock", a));
  if (is_for_another_server(a.error)) c.drop();
  switch (a.error) {
    case error_number::deadlock:
    case error_number::user_lock_deadlock: return refusal::busy;
    case error_number::lock_wait_timeout: return refusal::deadline;
    default: return unavailable(cause_of(a));
  }
}

task<answer> get_lock_session::send_unlock(connection& c, const request& r) {
  fmt::memory_buffer text;
  fmt::format_to(fmt::appender(text), FMT_COMPILE("SELECT RELEASE_LOCK({})"), lock_name(r));
  return c.query(fmt::to_string(text), reply_by(r));
}

outcome<nothing> get_lock_session::judge_unlock(connection& c, const answer& a) {
  if (!a.done()) {
    c.drop();  // the server frees it when it notices
    return in_doubt(a);
  }
  if (a.at(0, 1).cell(0) != "1") return refusal::not_owner;
  return nothing{};
}

class get_lock_driver final : public table_driver {
 public:
  explicit get_lock_driver(const driver_setup& setup)
      : table_driver(setup, {.suffix = "get_lock", .columns = "", .exists = false},
                     {.one_server = true, .user_locks = true, .control_connections = true},
                     [](const opening& o) { return std::make_unique<get_lock_session>(o); }) {}

  task<description> prepare(loop& l, time_point deadline) override {
    description said = co_await table_driver::prepare(l, deadline);
    for (const auto& [name, value] : said) {
      if (name != "server.flavour") continue;
      const std::size_t limit = value == "MariaDB" ? 192 : 64;
      if (longest_ > limit) {
        throw usage_error(
            "mysql/get_lock: a lock name of {} characters is too long. {} allows {} characters, "
            "and the prefix and run id use {} of them",
            longest_, value, limit, table_.stem().size() + 1);
      }
    }
    co_return said;
  }

 private:
  const std::size_t longest_ = table_.stem().size() + 1 + table_.keys().longest_name().size();
};

}  // namespace

lock_kind get_lock() {
  return {
      .name = "mysql/get_lock",
      .summary =
          "a named user lock (GET_LOCK). It is not replicated, so clients of different Galera "
          "nodes (writers=all) can hold it at the same time",
      .has = feature::session_bound | feature::server_wait | feature::reentrant,
      .promises = safety::session,
      .topologies = every_topology,
      .algorithm = "GET_LOCK, RELEASE_LOCK (MySQL 5.7, MariaDB 10.0 and later)",
      .cost = {2, 2},
      .options = {},
      .make = [](const driver_setup& setup) -> std::unique_ptr<driver> {
        return std::make_unique<get_lock_driver>(setup);
      },
  };
}

}  // namespace lockmark::mysql
