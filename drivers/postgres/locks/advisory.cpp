// postgres/advisory, advisory_shared and advisory_xact: advisory locks, which live in the server's
// shared memory and touch no table and no disk.
//
// advisory (advisory_shared: ..._shared), of a session
// acquire   SELECT pg_advisory_lock(<id>), under lock_timeout; wait=nowait: pg_try_advisory_lock
// release   SELECT pg_advisory_unlock(<id>)
//
// advisory_xact, of a transaction
// acquire   BEGIN; SELECT pg_advisory_xact_lock(<id>), in one round trip
// release   COMMIT
//
// Waiters queue in order, readers behind a writer that waits. lock_timeout ends a wait; that may be
// reported although the session has just been granted the lock, so an attempt in vain ends with an
// unlock (advisory_xact: a ROLLBACK).
// Who breaks the connection loses the lock, and only one server knows it: nothing of it is
// replicated. A session's lock does not survive a pooler that gives its clients another session for
// each transaction; a transaction's does.
//
// Advisory locks are counted by the server: who has one may take it again. For advisory_xact the
// count is kept here, because only the end of the transaction frees.
#include <fmt/core.h>

#include "drivers/postgres/locks/bound_session.hpp"
#include "drivers/postgres/locks/lock_driver.hpp"
#include "drivers/postgres/postgres.hpp"
#include "harness/base/words.hpp"

namespace lockmark::postgres {
namespace {

class advisory_session final : public bound_session {
 public:
  advisory_session(const opening& o, sql::hold_scope kind, bool waits)
      : bound_session(o, kind, waits) {}

 private:
  std::string value_of(const request& r) const override {
    return advisory_value(rows_.run(), r.key);
  }
  connection::pending send_lock(const lock_call& call) override {
    const std::string id = value_of(call.r);
    send_limited(call.link, call.r, execution(lock_, id), begin_for(call),
                 waits_ ? "lock_timeout" : "");
    return blocking_reply(call);
  }
  // The functions without "try" answer with an empty text.
  bool is_grant(lock_call&, const answer& a) override {
    const row result = a.at(0, 1);
    return waits_ || result.truth(0);
  }
};

// `suffix`: of the functions' names.
std::unique_ptr<driver> make_advisory(const driver_setup& setup, std::string_view suffix,
                                      bool of_transaction) {
  const bool waits = setup.options.at("wait") == "yes";
  concerns about{.session_locks = !of_transaction,
                 .transactions = of_transaction,
                 .keys = setup.run_names.keys.size(),
                 .wait_timeout = waits ? "lock_timeout" : ""};
  greeting hello;
  const auto add = [&](const char* name, const std::string& function) {
    hello.prepared.push_back({name, fmt::format("SELECT {}($1::bigint)", function)});
    about.functions.push_back(function + "(bigint)");
  };
  add("lock", fmt::format("pg_{}advisory{}", waits ? "" : "try_", suffix));
  if (of_transaction) {
    hello.prepared = in_transaction(hello.prepared);
  } else {
    add("unlock", fmt::format("pg_advisory_un{}", suffix.substr(1)));
  }
  const auto kind = of_transaction ? sql::hold_scope::transaction : sql::hold_scope::session;
  return std::make_unique<lock_driver>(
      setup, table{setup.run_names, {.suffix = "advisory", .columns = "", .exists = false}}, about,
      hello, [=](const opening& o) { return std::make_unique<advisory_session>(o, kind, waits); });
}

constexpr lock_option wait_option{
    .name = "wait",
    .values = "yes, nowait",
    .preset = "yes",
    .help =
        "the behavior when the lock is already held. 'yes' waits on "
        "the server, and 'nowait' returns immediately",
    .accepts = [](std::string_view v) { return is_one_of(v, "yes nowait"); }};

}  // namespace

lock_kind advisory() {
  return {
      .name = "postgres/advisory",
      .summary =
          "a session-level advisory lock. It is not replicated, and it is unsafe behind a "
          "transaction pooler",
      .has = feature::session_bound | feature::server_wait | feature::fair | feature::reentrant,
      .promises = safety::session,
      .topologies = unpooled_topologies,
      .algorithm = "pg_advisory_lock with lock_timeout, pg_advisory_unlock",
      .cost = {2, 2},
      .options = {wait_option},
      .make = [](const driver_setup& setup) { return make_advisory(setup, "_lock", false); },
      .readers = "postgres/advisory_shared",
  };
}

lock_kind advisory_shared() {
  return {
      .name = "postgres/advisory_shared",
      .summary =
          "a shared session-level advisory lock; postgres/advisory is the matching exclusive lock",
      .has = feature::session_bound | feature::server_wait | feature::fair | feature::reentrant |
             feature::shared,
      .promises = safety::session,
      .topologies = unpooled_topologies,
      .algorithm = "pg_advisory_lock_shared with lock_timeout, pg_advisory_unlock_shared",
      .cost = {2, 2},
      .options = {wait_option},
      .make = [](const driver_setup& setup) { return make_advisory(setup, "_lock_shared", false); },
      .holders = [](const option_values&) -> std::uint32_t { return 0; },
  };
}

lock_kind advisory_xact() {
  return {
      .name = "postgres/advisory_xact",
      .summary = "a transaction-level advisory lock, which also works behind a transaction pooler",
      .has = feature::session_bound | feature::server_wait | feature::fair | feature::reentrant,
      .promises = safety::transaction,
      .topologies = every_topology,
      .algorithm = "BEGIN, pg_advisory_xact_lock with lock_timeout, COMMIT",
      .cost = {3, 2},
      .options = {wait_option},
      .make = [](const driver_setup& setup) { return make_advisory(setup, "_xact_lock", true); },
  };
}

}  // namespace lockmark::postgres
