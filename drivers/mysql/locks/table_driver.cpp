#include "drivers/mysql/locks/table_driver.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/write_path.hpp"
#include "drivers/mysql/inspection/group.hpp"
#include "drivers/mysql/inspection/inspector.hpp"
#include "drivers/mysql/inspection/latency_causes.hpp"
#include "drivers/mysql/inspection/privileges.hpp"
#include "drivers/mysql/inspection/session_facts.hpp"
#include "drivers/mysql/mysql.hpp"
#include "drivers/sql/stock.hpp"
#include "harness/base/durability.hpp"
#include "harness/base/session_override.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::mysql {
namespace {

// Settings that decide a lock's speed and safety. A server leaves out the names it does not know.
constexpr std::string_view settings_query =
    "SHOW VARIABLES WHERE Variable_name IN ('version','version_comment','tx_isolation',"
    "'transaction_isolation','innodb_flush_log_at_trx_commit','sync_binlog','log_bin',"
    "'innodb_flush_log_at_timeout','innodb_flush_method','innodb_log_file_write_through',"
    "'binlog_storage_engine',"
    "'innodb_rollback_on_timeout','innodb_deadlock_detect','innodb_buffer_pool_size',"
    "'innodb_snapshot_isolation','wsrep_sync_wait','group_replication_consistency',"
    "'max_connections','thread_handling','wait_timeout','wsrep_on','wsrep_provider_version',"
    "'rpl_semi_sync_master_enabled','rpl_semi_sync_master_timeout',"
    "'rpl_semi_sync_master_wait_point','rpl_semi_sync_master_wait_for_slave_count',"
    "'rpl_semi_sync_source_enabled','rpl_semi_sync_source_timeout',"
    "'rpl_semi_sync_source_wait_point','rpl_semi_sync_source_wait_for_replica_count')";

constexpr std::string_view counters_query =
    "SHOW GLOBAL STATUS WHERE Variable_name IN ('Uptime','Questions',"
    "'Com_select','Com_update','Com_commit',"
    "'Com_rollback','Com_kill','Innodb_row_lock_waits','Innodb_row_lock_time','Innodb_deadlocks',"
    "'Innodb_os_log_fsyncs','Bytes_received','Bytes_sent','Connections','Aborted_clients',"
    "'Com_insert','Com_replace','Com_delete','Com_begin','Com_do','Com_set_option',"
    "'Threads_connected','Innodb_history_list_length','wsrep_flow_control_recv',"
    "'wsrep_flow_control_paused_ns','Rpl_semi_sync_master_tx_waits',"
    "'Rpl_semi_sync_master_tx_wait_time','Rpl_semi_sync_source_tx_waits',"
    "'Rpl_semi_sync_source_tx_wait_time')";

// MySQL has these two only as InnoDB metrics, which need the PROCESS privilege. They get the names
// of MariaDB's status variables.
constexpr std::string_view innodb_metrics_query =
    "SELECT IF(NAME='lock_deadlocks', 'Innodb_deadlocks', 'Innodb_history_list_length'), `COUNT` "
    "FROM information_schema.INNODB_METRICS "
    "WHERE NAME IN ('lock_deadlocks','trx_rseg_history_len') AND STATUS='enabled'";

// Keys whose commits are asked for by one statement.
constexpr std::uint32_t counted_at_once = 1000;

std::string counter_name(const std::string& variable) {
  if (variable == "Questions") return "commands";
  if (variable == "Threads_connected") return "now.connections";
  if (variable.starts_with("Com_")) return "cmd." + variable.substr(4);
  return lower_case(variable);
}

// Empty: not told.
std::string setting(const description& said, std::string_view name) {
  const auto it = std::ranges::find(said, name, &description::value_type::first);
  return it == said.end() ? "" : it->second;
}

// The counts of a lagging replica would look like lost updates.
task<answer> read_commit_counts(connection& c, std::string select, time_point deadline) {
  if (!c.connected()) throw no_server(c.where().shown() + ": the connection was lost");
  answer reply = co_await select_on_writer(c, std::move(select), deadline);
  if (!reply.done()) throw no_server(sentence(c.where(), "read the commit counts", reply));
  co_return reply;
}

}  // namespace

std::string durability_of(const description& said) {
  const std::string flushed = setting(said, "server.innodb_flush_log_at_trx_commit");
  const std::string logs = setting(said, "server.log_bin");
  if (flushed.empty() || logs.empty()) return "";
  // MariaDB 11.0 replaced innodb_flush_method. It still accepts nosync, but syncs the log anyway.
  const bool has_flush_method = setting(said, "server.innodb_log_file_write_through").empty();
  if (has_flush_method && setting(said, "server.innodb_flush_method") == "nosync") {
    return "as the kernel writes";
  }
  // Only MariaDB has this value, which syncs both the prepare and the commit record.
  if (flushed == "3") return std::string{durability::each_commit};
  // MariaDB 12.3 can keep the binary log in InnoDB, and then ignores sync_binlog.
  const bool has_log = (logs == "ON" || logs == "1") &&
                       lower_case(setting(said, "server.binlog_storage_engine")) != "innodb";
  const std::string synced = setting(said, "server.sync_binlog");
  if (flushed != "1") {
    const auto every_s = whole_number(setting(said, "server.innodb_flush_log_at_timeout"));
    return fmt::format("all but {} s{}", std::max<std::uint64_t>(1, every_s.value_or(1)),
                       has_log && synced == "1" ? durability::binary_log_synced : "");
  }
  if (!has_log || synced == "1") return std::string{durability::each_commit};
  return synced.empty() ? "" : std::string{durability::redo_log_only};
}

table_driver::table_driver(const driver_setup& setup, layout how, concerns about, maker make)
    : table_(setup.run_names, std::move(how)),
      way_(std::make_unique<route>(read_servers(setup.target),
                                   table_.exists() ? table_.name() : "")),
      lifecycle_(*way_, table_),
      concerns_(about),
      make_(std::move(make)),
      stock_(setup.stock.value_or(0)) {
  prepare_library();
}

task<description> table_driver::prepare(loop& l, time_point deadline) {
  const time_point created_by = deadline + creating_within;
  co_await lifecycle_.create(l, deadline, created_by);
  if (table_.exists()) co_await wait_for_table_in_group(l, *way_, table_, created_by);
  description facts = co_await describe(l, optional_deadline(l, created_by));
  const session_settings of_load = settings_for(table_);
  std::string wait_timeouts = concerns_.limits_row_waits ? "innodb_lock_wait_timeout " : "";
  if (concerns_.limits_selects) wait_timeouts += "max_statement_time max_execution_time";
  const session_report session = co_await inspect_session(l, way_->at(0), of_load, wait_timeouts,
                                                          optional_deadline(l, created_by));
  facts.insert(facts.end(), session.facts.begin(), session.facts.end());
  first_server_id_ = session.server_id;
  co_return facts;
}

task<void> table_driver::load_rows(loop& l, std::uint32_t from, std::uint32_t until,
                                   time_point deadline) {
  return lifecycle_.load_rows(l, from, until, deadline);
}

std::vector<std::string> table_driver::permissions() const {
  return {grant_statement(*way_, table_)};
}

task<std::unique_ptr<session>> table_driver::open(loop& l, instance who, time_point deadline) {
  std::unique_ptr<table_session> s = make_({l, *way_, table_, who});
  co_await s->connect(deadline);
  co_return s;
}

task<description> table_driver::describe(loop& l, time_point deadline, bool must_connect) {
  inspector server{l, *way_, {.override_timeouts = false}};
  if (must_connect) co_await server.connect(deadline);
  co_await server.stay_on_writer(deadline);
  description said;
  if (const connection& c = server.link(); c.connected()) {
    said.emplace_back(session_fact::transport,
                      c.encrypted() ? session_fact::with_tls : session_fact::plain_text);
  }
  const variables settings = co_await server.show(std::string{settings_query}, deadline);
  for (const auto& [name, value] : settings) {
    said.emplace_back("server." + name, value);
    if (name != "version") continue;
    const bool mariadb = value.find("MariaDB") != value.npos;
    said.emplace_back("server.flavour", mariadb ? "MariaDB" : "MySQL");
  }
  if (std::string survives = durability_of(said); !survives.empty()) {
    said.emplace_back("server.durability", std::move(survives));
  }
  if (!table_.exists()) co_return said;
  const answer engine = co_await server.query(
      fmt::format("SELECT ENGINE FROM information_schema.TABLES WHERE TABLE_SCHEMA=DATABASE() AND "
                  "TABLE_NAME={}",
                  literal(table_.bare_name())),
      deadline);
  if (engine.scalar().empty()) co_return said;
  if (lower_case(engine.scalar()) != "innodb") {
    throw no_server(
        fmt::format("{}: the server did not create table {} with the InnoDB engine, which is "
                    "required for row locks",
                    way_->at(0).shown(), table_.bare_name()));
  }
  said.emplace_back("server.engine", engine.scalar());
  co_return said;
}

task<std::vector<finding>> table_driver::preflight(loop& l, demand load, time_point deadline) {
  load.clients = load.client_connections();
  preflight_result result = co_await inspect(l, *way_, table_, concerns_, load, deadline);
  if (result.balanced) lifecycle_.set_balanced();
  co_return std::move(result.findings);
}

task<void> table_driver::wipe(loop& l, time_point deadline) {
  return lifecycle_.remove(l, deadline);
}

task<server_counters> table_driver::counters(loop& l, time_point deadline) {
  server_counters totals;
  if (lifecycle_.balanced()) co_return totals;  // each call could reach another server
  inspector server{l, *way_};
  co_await server.connect(deadline);
  variables status = co_await server.show(std::string{counters_query}, deadline);
  if (const auto uptime = status.extract("Uptime")) {
    mark_source(totals, server.link().where().shown(),
                start_time_s(l.now(), whole_number(uptime.mapped()).value_or(0)));
  }
  if (status.contains("Innodb_row_lock_waits") && !status.contains("Innodb_deadlocks")) {
    const answer metrics = co_await server.query(std::string{innodb_metrics_query}, deadline);
    status.merge(read_variables(metrics));
  }
  for (const auto& [name, value] : status) {
    if (const auto total = whole_number(value)) totals[counter_name(name)] = *total;
  }
  for (const char* name : {"commands", "cmd.select"}) {
    if (totals.contains(name)) totals[name] -= std::min(totals[name], sampling_queries_);
  }
  report_status(status, totals);
  co_return totals;
}

task<server_counters> table_driver::sample_waits(loop& l, sample_pause pause) {
  if (lifecycle_.balanced()) co_return server_counters{};
  inspector server{l, *way_};
  co_return co_await sample_threads(l, server, std::move(pause), sampling_queries_);
}

// REQUIRES: a table with a column `value`.
task<std::vector<std::uint64_t>> table_driver::commits(loop& l, time_point deadline) {
  traffic unused;
  connection c{l, unused};
  co_await reach_when_writable(l, c, *way_, deadline);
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
  co_await reach_when_writable(l, c, *way_, deadline);
  co_await wait_for_group_writes(c, deadline);
  const answer a =
      co_await read_commit_counts(c, sql::stock_totals_query(table_.name(), stock_), deadline);
  const answer id =
      co_await select_on_writer(c, "SELECT @@server_id", optional_deadline(l, deadline));
  c.quit();
  const bool is_known = !first_server_id_.empty() && !id.scalar().empty();
  const row sums = a.at(0, 3);
  co_return stock_totals{sums.number(0), sums.number(1), sums.number(2),
                         is_known && id.scalar() != first_server_id_};
}

std::vector<lock_kind> kinds() {
  return with_connections(sql::connection_modes,
                          {for_update(), unique_key(), unique_key_reentrant(), get_lock(),
                           shedlock(), optimistic_version(), optimistic_update_time()});
}

}  // namespace lockmark::mysql
