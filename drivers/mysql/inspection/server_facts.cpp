#include "drivers/mysql/inspection/server_facts.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <set>

#include "drivers/mysql/connection/overrides.hpp"
#include "drivers/sql/options.hpp"
#include "drivers/sql/wait_sampler.hpp"
#include "harness/base/durability.hpp"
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

// A user needs no privilege to see their own threads. A COMMIT does not name the run's table.
constexpr const char* threads_query =
    "SELECT LOWER(STATE), COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE <> '' "
    "AND USER = SUBSTRING_INDEX(USER(), '@', 1) AND ID <> CONNECTION_ID() "
    "AND (INFO LIKE '%lockmark%' OR INFO LIKE 'COMMIT%') GROUP BY STATE";

// The state does not say which step of a commit is slow.
constexpr std::string_view commit_wait = "the commit (its log sync and any replication)";
constexpr std::string_view replica_wait = "waiting for a semi-synchronous replica";
constexpr std::string_view backup_wait = "a global read lock or backup lock";

constexpr auto thread_states = std::to_array<sql::wait_state>({
    {"commit", work_kind::log_sync, commit_wait},
    {"query end", work_kind::log_sync, commit_wait},
    {"waiting for handler commit", work_kind::log_sync, commit_wait},
    // With Galera, MariaDB shows these two instead of "commit", also during the log sync.
    {"waiting for certification", work_kind::log_sync, commit_wait},
    {"innobase_commit_low", work_kind::log_sync, commit_wait},
    {"waiting for semi-sync ack", work_kind::replication, replica_wait},
    {"waiting for backup lock", work_kind::other_clients, backup_wait},
    {"waiting for global read lock", work_kind::other_clients, backup_wait},
    {"waiting for commit lock", work_kind::other_clients, backup_wait},
    {"waiting for table", work_kind::other_clients, "a table lock or table flush"},
});

task<sql::wait_sample> count_threads(loop& l, inspector& server, std::uint64_t& queries) {
  const answer states = co_await server.query(threads_query, l.now() + sql::wait_sample_timeout);
  if (!states.done()) co_return std::nullopt;
  ++queries;
  co_return read_variables(states);
}

// Adds the causes of latency; see harness/api/server_work.hpp.
void report_status(const variables& status, server_counters& to) {
  for (const std::string start : {"Rpl_semi_sync_master_", "Rpl_semi_sync_source_"}) {
    if (!status.contains(start + "tx_waits")) continue;
    report_work(to, {.kind = work_kind::replication,
                     .effect = work_effect::delays_writes,
                     .name = std::string(replica_wait),
                     .events = number_of(status, start + "tx_waits"),
                     .total_us = number_of(status, start + "tx_wait_time")});
  }
  if (status.contains("wsrep_flow_control_recv")) {
    report_work(to, {.kind = work_kind::replication,
                     .name = "flow control for a slow member",
                     .events = number_of(status, "wsrep_flow_control_recv"),
                     .total_us = number_of(status, "wsrep_flow_control_paused_ns") / 1000});
  }
  if (status.contains("Innodb_history_list_length")) {
    constexpr std::uint64_t usual_lag = 2000;  // of a purge that keeps up
    report_items(to, "unpurged transactions",
                 std::max(usual_lag, number_of(status, "Innodb_history_list_length")));
  }
}

std::string counter_name(const std::string& variable) {
  if (variable == "Questions") return "commands";
  if (variable == "Threads_connected") return "now.connections";
  if (variable.starts_with("Com_")) return "cmd." + variable.substr(4);
  return lower_case(variable);
}

// Empty if the server did not report it.
std::string setting(const description& said, std::string_view name) {
  const auto it = std::ranges::find(said, name, &description::value_type::first);
  return it == said.end() ? "" : it->second;
}

constexpr std::string_view isolation = "transaction_isolation";

// Selects pairs of a name and a value. Unlike SHOW, this works with any character_set_results and
// sql_select_limit. FOR UPDATE makes a proxy send it to the server that gets the writes.
std::string variables_select() {
  std::string sql = "SELECT _binary'server_id', CAST(@@server_id AS BINARY)";
  const auto add = [&sql](std::string_view name, std::string_view variable,
                          std::string_view since) {
    const std::string pair =
        fmt::format(", _binary'{}', CAST(@@session.{} AS BINARY)", name, variable);
    sql += since.empty() ? pair : fmt::format(" /*{} {} */", since, pair);
  };
  add(isolation, "tx_isolation", "M!100000");
  add(isolation, isolation, "!50720");
  std::set<std::string_view> added{isolation};
  for (const session_override& each : overrides) {
    if (!each.locks.empty() && added.insert(each.name).second)
      add(each.name, each.name, each.since);
  }
  return sql + " LIMIT 1 FOR UPDATE";
}

task<variables> read_session(connection& c, time_point deadline) {
  variables all;
  const answer reply = co_await c.query(variables_select(), deadline);
  if (!reply.done() || reply.empty()) co_return all;
  const row pairs = reply.at(0);
  for (std::size_t n = 0; n + 1 < pairs.cells(); n += 2)
    all.emplace(pairs.cell(n).value_or(""), quotable(pairs.cell(n + 1).value_or("NULL")));
  co_return all;
}

}  // namespace

std::string durability_of(const description& said) {
  const std::string flushed = setting(said, "server.innodb_flush_log_at_trx_commit");
  const std::string logs = setting(said, "server.log_bin");
  if (flushed.empty() || logs.empty()) return "";
  // MariaDB 11.0 replaced innodb_flush_method. It still accepts nosync, but syncs the log anyway.
  const bool has_flush_method = setting(said, "server.innodb_log_file_write_through").empty();
  if (has_flush_method && setting(said, "server.innodb_flush_method") == "nosync") {
    return durability::left_to_kernel;
  }
  // Only MariaDB has this value, which syncs both the prepare and the commit record.
  if (flushed == "3") return std::string{durability::each_commit};
  // MariaDB 12.3 can keep the binary log in InnoDB, and then ignores sync_binlog.
  const bool has_log = (logs == "ON" || logs == "1") &&
                       lower_case(setting(said, "server.binlog_storage_engine")) != "innodb";
  const std::string synced = setting(said, "server.sync_binlog");
  if (flushed != "1") {
    const auto every_s = whole_number(setting(said, "server.innodb_flush_log_at_timeout"));
    return fmt::format("{}{} s{}", durability::all_but,
                       std::max<std::uint64_t>(1, every_s.value_or(1)),
                       has_log && synced == "1" ? durability::binary_log_synced : "");
  }
  if (!has_log || synced == "1") return std::string{durability::each_commit};
  return synced.empty() ? "" : std::string{durability::redo_log_only};
}

task<description> describe_server(inspector& server, const table& rows, time_point deadline) {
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
  if (!rows.exists()) co_return said;
  const answer engine = co_await server.query(
      fmt::format("SELECT ENGINE FROM information_schema.TABLES WHERE TABLE_SCHEMA=DATABASE() AND "
                  "TABLE_NAME={}",
                  literal(rows.bare_name())),
      deadline);
  if (engine.scalar().empty()) co_return said;
  if (lower_case(engine.scalar()) != "innodb") {
    throw no_server(
        fmt::format("{}: the server did not create table {} with the InnoDB engine, which is "
                    "required for row locks",
                    server.link().where().shown(), rows.bare_name()));
  }
  said.emplace_back("server.engine", engine.scalar());
  co_return said;
}

task<session_report> inspect_session(loop& l, const endpoint& where, session_settings wanted,
                                     std::string wait_timeouts, time_point deadline) {
  traffic unused;
  connection c{l, unused};
  variables before;
  variables after;
  const connect_failure failure = co_await c.connect(where, deadline);
  if (failure.error == 0) before = co_await read_session(c, deadline);
  if (!before.empty()) {
    const answer configured = co_await configure(c, wanted, deadline);
    if (configured.done()) after = co_await read_session(c, deadline);
  }
  c.quit();
  session_report report{.facts = {}, .server_id = found_in(before, "server_id")};
  if (after.empty()) {
    report.facts.push_back(session_fact::unknown_overrides());
    co_return report;
  }
  for (auto& [name, value] : after) {
    if (is_one_of(name, wait_timeouts)) value = sql::set_from_wait;
    const std::string of_server = found_in(before, name);
    if (value != of_server && name != "server_id")
      report.facts.push_back(session_fact::overridden(name, value, of_server));
  }
  const std::string level = sql::isolation_as_in_jobs(found_in(after, isolation));
  report.facts.emplace_back(session_fact::isolation, level);
  if (wanted.transactional && (level == "serializable" || level == "read_uncommitted"))
    report.facts.emplace_back(session_fact::reads,
                              level == "serializable" ? "wait" : "uncommitted");
  co_return report;
}

task<server_counters> read_counters(loop& l, inspector& server, std::uint64_t own_queries,
                                    time_point deadline) {
  server_counters totals;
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
    if (totals.contains(name)) totals[name] -= std::min(totals[name], own_queries);
  }
  report_status(status, totals);
  co_return totals;
}

task<server_counters> sample_threads(loop& l, inspector& server, driver::sample_pause pause,
                                     std::uint64_t& queries) {
  return sql::sample_states(
      l, thread_states, [&] { return count_threads(l, server, queries); }, std::move(pause));
}

}  // namespace lockmark::mysql
