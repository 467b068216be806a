#include "drivers/postgres/locks/lock_driver.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <span>

#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/inspection/cleanup.hpp"
#include "drivers/postgres/inspection/server_facts.hpp"
#include "drivers/postgres/postgres.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::postgres {

namespace {

// A promotion starts a new timeline, but a restart does not.
constexpr const char* timeline_query = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)";

}  // namespace

setting_values writing_settings(const option_values& options) {
  setting_values all;
  const std::string commit = found_in(options, "synchronous_commit");
  if (!commit.empty() && commit != "server") all.emplace("synchronous_commit", commit);
  // BEGIN could not set the level behind a pooler, because other settings precede it there.
  if (std::string level = sql::isolation_level(options); !level.empty())
    all.emplace(default_isolation, std::move(level));
  return all;
}

lock_driver::lock_driver(const driver_setup& setup, table rows, concerns about, greeting hello,
                         maker make)
    : basic_driver(setup, std::move(rows), std::move(make)),
      way_(read_servers(setup.target)),
      run_(setup.run_names.run),
      concerns_(std::move(about)),
      hello_(std::move(hello)) {
  hello_.application_name = fmt::format("{}{}", application_name_prefix, run_);
  concerns_.sets_isolation = hello_.settings.contains(default_isolation);
  control_hello_ = {.settings = hello_.settings, .application_name = hello_.application_name};
}

// The settings that are described are those of the run's sessions.
task<description> lock_driver::identify(loop& l, time_point deadline) {
  control_connection c{l, way_, nullptr};
  co_await c.connect(deadline);
  co_return co_await describe_server(c, deadline);
}

task<description> lock_driver::prepare(loop& l, time_point deadline) {
  if (created_ == creation::unknown) created_ = creation::nothing;
  control_connection c{l, way_, &control_hello_};
  co_await c.connect(deadline);
  const time_point checked_by = deadline + creating_within / 4;
  const char* const transport = c.link().transport();
  description facts = co_await describe_server(c, checked_by);
  facts.emplace_back(session_fact::transport, transport);
  const description session = co_await describe_session(c, concerns_.wait_timeout, checked_by);
  facts.insert(facts.end(), session.begin(), session.end());
  if (table_.exists()) {
    first_primary_ = co_await c.try_value(timeline_query, checked_by);
    co_await check_publications(c, checked_by);
    created_on_ = co_await c.server_identity(checked_by);
    co_await create(c, deadline + creating_within);
  }
  created_ = creation::done;
  co_return facts;
}

// Each batch is a transaction without BEGIN, which a pooler in statement mode would reject.
task<void> lock_driver::create(control_connection& c, time_point deadline) {
  constexpr std::size_t batch_size = 50;
  co_await c.connect(deadline);
  const std::vector<std::string> statements = table_.create();
  for (std::span<const std::string> rest{statements}; !rest.empty();) {
    const auto batch = rest.first(std::min(batch_size, rest.size()));
    rest = rest.subspan(batch.size());
    const answer a = co_await c.link().batch(batch, {}, deadline);
    if (a.done()) {
      created_ = creation::done;
      continue;
    }
    std::string why = sentence(c.link().where(), "create table " + table_.name(), a);
    if (a.unknown) {
      if (created_ == creation::nothing) created_ = creation::in_doubt;
      throw unanswered_change(why);
    }
    if (a.sqlstate == state::insufficient_privilege || a.sqlstate == state::invalid_schema) {
      why +=
          "; grant USAGE and CREATE on the schema, or choose another one with "
          "?options=-csearch_path%3DSCHEMA";
    }
    throw no_server(why);
  }
}

task<void> lock_driver::load_rows(loop& l, std::uint32_t from, std::uint32_t until,
                                  time_point deadline) {
  control_connection c{l, way_, &control_hello_};
  co_await c.connect(deadline);
  const std::vector<std::string> inserts = table_.insert_rows(from, until);
  const answer a = co_await c.link().batch(inserts, {}, deadline);
  if (a.done()) co_return;
  throw no_server(sentence(c.link().where(), "load the rows of table " + table_.name(), a));
}

task<std::vector<finding>> lock_driver::preflight(loop& l, demand load, time_point deadline) {
  load.clients = load.client_connections();
  return check_server(l, way_, concerns_, load, hello_.application_name, deadline);
}

// The owner of a table needs no further grant to use or drop it.
std::vector<std::string> lock_driver::permissions() const {
  const endpoint& server = way_.at();
  const std::string user = quoted_identifier(server.has_user ? server.user : "lockmark");
  std::vector<std::string> grants{
      fmt::format("GRANT CONNECT ON DATABASE {} TO {};", quoted_identifier(server.database), user)};
  if (table_.exists()) {
    const std::string schema = first_schema(server.startup_setting("search_path").value_or(""));
    grants.push_back(
        fmt::format("GRANT USAGE, CREATE ON SCHEMA {} TO {};", quoted_identifier(schema), user));
  } else {
    grants.push_back(
        fmt::format("GRANT EXECUTE ON FUNCTION {} TO {};", joined(concerns_.functions), user));
  }
  return grants;
}

task<void> lock_driver::connect_patiently(loop& l, control_connection& c, time_point deadline) {
  return sql::connect_patiently(l, deadline, [&c, deadline] { return c.try_connect(deadline); });
}

task<stock_totals> lock_driver::count_stock(loop& l, time_point deadline) {
  control_connection c{l, way_, &control_hello_};
  co_await connect_patiently(l, c, deadline);
  const answer a = co_await c.try_query(stock_query(), deadline);
  if (!a.done()) throw no_server(sentence(c.link().where(), "count the stock", a));
  const std::string timeline = co_await c.try_value(timeline_query, deadline);
  co_return totals_in(a, timeline);
}

task<void> lock_driver::wipe(loop& l, time_point deadline) {
  if (created_ == creation::nothing) co_return;
  control_connection c{l, way_, &control_hello_};
  co_await connect_patiently(l, c, deadline);
  if (table_.exists()) {
    co_await remove_table(l, c, deadline);
  } else if (!c.link().is_pooled()) {
    co_await terminate_sessions(l, c, run_, deadline);
  } else if (concerns_.session_locks) {
    co_await unlock_all_leaked(l, c, deadline);
  }
  created_ = creation::unknown;
}

task<void> lock_driver::unlock_all_leaked(loop& l, control_connection& c, time_point deadline) {
  for (std::uint64_t cursor = 0;;) {
    std::vector<std::string> ids;
    for (const std::uint32_t key : table_.run().keys.next_to_clean(cursor, small_key_space)) {
      ids.push_back(advisory_value(table_.run(), key));
    }
    if (ids.empty()) break;
    co_await unlock_leaked(l, c, way_, ids, deadline);
  }
}

// If the address leads to several servers, only one of them has the table.
task<void> lock_driver::remove_table(loop& l, control_connection& c, time_point deadline) {
  constexpr int max_connections = 16;
  for (int n = 0; n < max_connections; ++n) {
    bool settled = created_ != creation::in_doubt;
    if (!settled && !c.link().is_pooled()) {
      settled = co_await terminate_sessions(l, c, run_, deadline);
    }
    const bool dropped = co_await drop_table(l, c, table_.name(), run_, deadline);
    if (dropped || created_ == creation::unknown) co_return;
    const std::string server = co_await c.server_identity(deadline);
    if (settled && !server.empty() && server == created_on_) co_return;
    c.link().quit();
  }
  throw no_server(fmt::format(
      "{}: cannot find table {}; it may be on another server behind this address, or still being "
      "created",
      way_.at().shown(), table_.name()));
}

task<server_counters> lock_driver::counters(loop& l, time_point deadline) {
  control_connection c{l, way_, nullptr};
  const reached there = co_await c.try_connect(deadline);
  // The server is up, but it is full or read-only, or the password has expired.
  if (there.failed() && (there.for_good || there.full || there.read_only) &&
      way_.hosts().size() == 1) {
    co_return server_counters{};
  }
  if (there.failed()) throw no_server(there.why);
  co_return co_await read_counters(c, deadline);
}

task<server_counters> lock_driver::sample_waits(loop& l, sample_pause pause) {
  control_connection c{l, way_, nullptr};
  co_await c.connect(l.now() + sql::wait_sample_timeout);
  // Behind a pooler, the samples would compete with the load for its connections.
  if (c.link().is_pooled()) co_return server_counters{};
  co_return co_await sample_backends(l, c, std::move(pause));
}

std::vector<lock_kind> kinds() {
  return with_connections(sql::connection_modes, {advisory(), advisory_shared(), advisory_xact(),
                                                  for_update(), unique_key(), lease_row()});
}

}  // namespace lockmark::postgres
