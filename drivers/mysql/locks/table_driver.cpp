#include "drivers/mysql/locks/table_driver.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/write_path.hpp"
#include "drivers/mysql/inspection/group.hpp"
#include "drivers/mysql/inspection/server_facts.hpp"
#include "drivers/mysql/mysql.hpp"

namespace lockmark::mysql {
namespace {

// Keys whose commits are asked for by one statement.
constexpr std::uint32_t counted_at_once = 1000;

// The counts of a lagging replica would look like lost updates.
task<answer> read_commit_counts(connection& c, std::string select, time_point deadline) {
  if (!c.connected()) throw no_server(c.where().shown() + ": the connection was lost");
  answer reply = co_await select_on_writer(c, std::move(select), deadline);
  if (!reply.done()) throw no_server(sentence(c.where(), "read the commit counts", reply));
  co_return reply;
}

}  // namespace

table_driver::table_driver(const driver_setup& setup, layout how, concerns about, maker make)
    : basic_driver(setup, table{setup.run_names, std::move(how)}, std::move(make)),
      way_(read_servers(setup.target), table_.exists() ? table_.name() : ""),
      lifecycle_(way_, table_),
      concerns_(about) {
  prepare_library();
}

task<description> table_driver::describe(loop& l, time_point deadline, bool must_connect) {
  inspector server{l, way_, {.override_timeouts = false}};
  if (must_connect) co_await server.connect(deadline);
  co_return co_await describe_server(server, table_, deadline);
}

task<description> table_driver::prepare(loop& l, time_point deadline) {
  const time_point created_by = deadline + creating_within;
  co_await lifecycle_.create(l, deadline, created_by);
  if (table_.exists()) co_await wait_for_table_in_group(l, way_, table_, created_by);
  description facts = co_await describe(l, optional_deadline(l, created_by));
  const session_settings of_load = settings_for(table_);
  std::string wait_timeouts = concerns_.limits_row_waits ? "innodb_lock_wait_timeout " : "";
  if (concerns_.limits_selects) wait_timeouts += "max_statement_time max_execution_time";
  const session_report session = co_await inspect_session(l, way_.at(), of_load, wait_timeouts,
                                                          optional_deadline(l, created_by));
  facts.insert(facts.end(), session.facts.begin(), session.facts.end());
  first_primary_ = session.server_id;
  co_return facts;
}

task<void> table_driver::load_rows(loop& l, std::uint32_t from, std::uint32_t until,
                                   time_point deadline) {
  return lifecycle_.load_rows(l, from, until, deadline);
}

std::vector<std::string> table_driver::permissions() const {
  return {grant_statement(way_, table_)};
}

task<std::vector<finding>> table_driver::preflight(loop& l, demand load, time_point deadline) {
  load.clients = load.client_connections();
  preflight_result result = co_await inspect(l, way_, table_, concerns_, load, deadline);
  if (result.balanced) lifecycle_.set_balanced();
  co_return std::move(result.findings);
}

task<void> table_driver::wipe(loop& l, time_point deadline) {
  return lifecycle_.remove(l, deadline);
}

task<server_counters> table_driver::counters(loop& l, time_point deadline) {
  if (lifecycle_.balanced()) co_return server_counters{};  // each call could reach another server
  inspector server{l, way_};
  co_return co_await read_counters(l, server, sampling_queries_, deadline);
}

task<server_counters> table_driver::sample_waits(loop& l, sample_pause pause) {
  if (lifecycle_.balanced()) co_return server_counters{};
  inspector server{l, way_};
  co_return co_await sample_threads(l, server, std::move(pause), sampling_queries_);
}

// REQUIRES: a table with a column `value`.
task<std::vector<std::uint64_t>> table_driver::commits(loop& l, time_point deadline) {
  traffic unused;
  connection c{l, unused};
  co_await reach_when_writable(l, c, way_, deadline);
  co_await wait_for_group_writes(c, deadline);
  if (table_.keys().is_large()) {
    const std::string sum = fmt::format("SELECT COALESCE(SUM(value), 0) FROM {}", table_.name());
    const answer total = co_await read_commit_counts(c, sum, deadline);
    c.quit();
    co_return std::vector<std::uint64_t>(1, total.at(0, 1).number(0));
  }
  const auto keys = static_cast<std::uint32_t>(table_.keys().size());
  std::map<std::string, std::uint64_t> counted;  // by the key's literal
  for (std::uint32_t from = 0; from < keys; from += counted_at_once) {
    const std::uint32_t until = std::min(keys, from + counted_at_once);
    std::string wanted = table_.key(from);
    for (std::uint32_t k = from + 1; k < until; ++k) wanted += "," + table_.key(k);
    const answer a = co_await read_commit_counts(
        c, fmt::format("SELECT name,value FROM {} WHERE name IN ({})", table_.name(), wanted),
        deadline);
    for (std::size_t i = 0; i < a.rows(); ++i) {
      const row r = a.at(i, 2);
      counted[literal(r.text(0))] = r.number(1);
    }
    if (table_.rows_first() && counted.size() < until) {
      a.refuse(fmt::format("{} rows", a.rows()), "one for each key");
    }
  }
  c.quit();
  std::vector<std::uint64_t> all;
  for (std::uint32_t k = 0; k < keys; ++k) all.push_back(counted[table_.key(k)]);
  co_return all;
}

task<stock_totals> table_driver::count_stock(loop& l, time_point deadline) {
  traffic unused;
  connection c{l, unused};
  co_await reach_when_writable(l, c, way_, deadline);
  co_await wait_for_group_writes(c, deadline);
  const answer sums = co_await read_commit_counts(c, stock_query(), deadline);
  const answer id =
      co_await select_on_writer(c, "SELECT @@server_id", optional_deadline(l, deadline));
  c.quit();
  co_return totals_in(sums, id.scalar());
}

std::vector<lock_kind> kinds() {
  return with_connections(sql::connection_modes,
                          {for_update(), unique_key(), unique_key_reentrant(), get_lock(),
                           shedlock(), optimistic_version(), optimistic_update_time()});
}

}  // namespace lockmark::mysql
