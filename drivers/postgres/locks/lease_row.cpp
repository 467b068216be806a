// postgres/lease_row: a row with a time until which it is locked, by the server's clock, and a
// token from a sequence. ShedLock's statement for PostgreSQL, with the token of pglock.
//
// acquire   INSERT INTO lockmark_<run>_lease_row (name, lock_until, locked_at, locked_by, token)
//           VALUES ('<key>', now() + <lease>, now(), '<owner>', nextval(<sequence>))
//           ON CONFLICT (name) DO UPDATE SET lock_until = excluded.lock_until, locked_at = now(),
//           locked_by = excluded.locked_by, token = nextval(<sequence>)
//           WHERE lock_until <= now() RETURNING token
// renew     UPDATE ... SET lock_until = now() + <lease>
//           WHERE name AND locked_by AND lock_until > now() RETURNING token
// release   UPDATE ... SET lock_until = now() WHERE name AND locked_by AND lock_until > now()
//
// Each is a transaction of its own. The update draws its token while it has the row, so that a
// key's tokens grow in the order of its grants: those that VALUES drew before may be older than the
// row. The row stays; a holder whose time is over is refused as not owner. ShedLock itself may use
// the same table, and leaves the token alone.
#include <fmt/core.h>

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/locks/lock_driver.hpp"
#include "drivers/postgres/postgres.hpp"

namespace lockmark::postgres {
namespace {

constexpr std::string_view lease_end = "now() + $3 * interval '1 microsecond'";

std::vector<statement> lease_statements(const table& rows) {
  const std::string& name = rows.name();
  return {{"acquire",
           fmt::format("INSERT INTO {0} AS held (name, lock_until, locked_at, locked_by, token) "
                       "VALUES ($1, {1}, now(), $2, nextval({2})) ON CONFLICT (name) DO UPDATE "
                       "SET lock_until = excluded.lock_until, locked_at = now(), "
                       "locked_by = excluded.locked_by, token = nextval({2}) WHERE "
                       "held.lock_until <= now() RETURNING token",
                       name, lease_end, string_constant(rows.sequence()))},
          {"renew", fmt::format("UPDATE {} SET lock_until = {} WHERE name = $1 AND locked_by = $2 "
                                "AND lock_until > now() RETURNING token",
                                name, lease_end)},
          {"release", fmt::format("UPDATE {} SET lock_until = now() WHERE name = $1 "
                                  "AND locked_by = $2 AND lock_until > now()",
                                  name)}};
}

class lease_session final : public lock_session {
 public:
  using lock_session::lock_session;

  task<outcome<grant>> acquire(request r) override {
    return hold(r, acquire_, "acquire a lease", refusal::busy);
  }
  task<outcome<grant>> renew(request r) override {
    return hold(r, renew_, "renew a lease", refusal::not_owner);
  }
  task<outcome<nothing>> release(request r) override {
    return change(r, execution(release_, key_name(r), owner(r)), "release a lease",
                  refusal::not_owner);
  }

 private:
  task<outcome<grant>> hold(request r, const statement& what, std::string_view doing,
                            refusal otherwise);

  const statement& acquire_ = *prepared("acquire");
  const statement& renew_ = *prepared("renew");
  const statement& release_ = *prepared("release");
};

// Granted if a row was changed; the time counts from before the server was asked.
task<outcome<grant>> lease_session::hold(request r, const statement& what, std::string_view doing,
                                         refusal otherwise) {
  const time_point until = loop_.now() + r.lease;
  const std::string lease_us = fmt::format("{}", r.lease / std::chrono::microseconds{1});
  const step s = execution(what, key_name(r), owner(r), lease_us);
  task<outcome<answer>> call = &what == &renew_ ? insist(r, s, doing) : ask(r, s, doing);
  const outcome<answer> end = co_await std::move(call);
  if (!end.done()) co_return end.without_value<grant>();
  if (end.value().empty()) co_return otherwise;
  co_return grant{.token = end.value().at(0, 1).number(0), .valid_until = until};
}

}  // namespace

lock_kind lease_row() {
  return {
      .name = "postgres/lease_row",
      .summary =
          "a row with an expiry time based on the server's clock and a fencing token taken from a "
          "sequence",
      .has = feature::lease | feature::renewable | feature::fencing_token,
      .promises = safety::lease_and_token,
      .topologies = every_topology,
      .algorithm = "ShedLock's INSERT ... ON CONFLICT DO UPDATE, pglock's sequence",
      .cost = {2, 2},
      .options = {commit_option, sql::isolation_option},
      .make = [](const driver_setup& setup) -> std::unique_ptr<driver> {
        const layout how{.suffix = "lease_row",
                         .columns =
                             ", lock_until timestamptz NOT NULL, locked_at timestamptz NOT NULL, "
                             "locked_by text NOT NULL, token bigint NOT NULL DEFAULT 0",
                         .rows_first = false,
                         .has_tokens = true};
        const table rows{setup.run_names, how};
        const greeting hello{writing_settings(setup.options), lease_statements(rows)};
        return std::make_unique<lock_driver>(
            setup, rows, concerns{.writes = true}, hello,
            [](const opening& o) { return std::make_unique<lease_session>(o); });
      },
  };
}

}  // namespace lockmark::postgres
