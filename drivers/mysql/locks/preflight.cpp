// Problems of the server that would spoil a run: connection limits, quotas, timeouts, and settings
// that change the meaning of a lock.
#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <tuple>

#include "drivers/mysql/connection/wait_limits.hpp"
#include "drivers/mysql/connection/write_path.hpp"
#include "drivers/mysql/inspection/quotas.hpp"
#include "drivers/mysql/inspection/survey.hpp"
#include "drivers/mysql/locks/table_driver.hpp"
#include "drivers/sql/findings.hpp"
#include "drivers/sql/options.hpp"

namespace lockmark::mysql {
namespace {

// Session values include the effects of init_connect and of the account's limits.
constexpr std::string_view variables_query =
    "SHOW VARIABLES WHERE Variable_name IN ('max_connections','max_user_connections',"
    "'tx_isolation','transaction_isolation','wait_timeout','idle_transaction_timeout',"
    "'idle_readonly_transaction_timeout','kill_idle_transaction',"
    "'innodb_lock_wait_timeout','max_statement_time','max_execution_time',"
    "'group_replication_group_name','log_bin','sql_log_bin','binlog_format')";

constexpr std::string_view status_query =
    "SHOW GLOBAL STATUS WHERE Variable_name IN ('Threads_connected','wsrep_cluster_size',"
    "'Rpl_semi_sync_master_status','Rpl_semi_sync_source_status','Innodb_row_lock_waits',"
    "'Innodb_deadlocks')";

constexpr std::string_view account_connections_query =
    "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE ID<>CONNECTION_ID() AND "
    "USER=SUBSTRING_INDEX(USER(), '@', 1)";

// For the run's marker, the counters, the cluster inspection, and a sweeper or a final probe.
constexpr std::uint64_t housekeeping_connections = 4;

// A setting that ends a hold or a wait of a lock that belongs to a connection. 0 turns it off.
struct server_timeout {
  std::string_view name;
  bool ends_holds = false;  // otherwise it ends waits
  bool row_locks_only = false;
  double unit_seconds = 1;
};

constexpr server_timeout server_timeouts[] = {
    {.name = "wait_timeout", .ends_holds = true},
    {.name = "idle_transaction_timeout", .ends_holds = true, .row_locks_only = true},
    {.name = "idle_readonly_transaction_timeout", .ends_holds = true, .row_locks_only = true},
    {.name = "kill_idle_transaction", .ends_holds = true, .row_locks_only = true},  // Percona
    {.name = "innodb_lock_wait_timeout", .row_locks_only = true},
    {.name = "max_statement_time"},
    {.name = "max_execution_time", .unit_seconds = 0.001},
};

double seconds_of(const server_timeout& timeout, const variables& values) {
  return std::strtod(found_in(values, timeout.name).c_str(), nullptr) * timeout.unit_seconds;
}

struct run_check : sql::findings {
  const endpoint& at;
  const route& way;
  const concerns about;
  const demand load;

  // Connections wanted by the process, and from the server that gets most of them.
  std::uint64_t wanted_here() const {
    return load.clients_in_all() + (about.control_connections ? load.instances : 0);
  }
  std::uint64_t wanted_there() const {
    const std::uint64_t share = way.all_write() ? way.hosts().size() : 1;
    return (wanted_here() + share - 1) / share;
  }

  void look_at_connections(std::uint64_t used_by_account);
  void look_at_quota(const hourly_quota& quota, const table& rows);
  void look_at_timeout(const server_timeout& timeout, const variables& configured);
  void look_at_balancer(std::size_t servers);
  void look_at_isolation();
  void look_at_binary_log(const table& rows);
  void look_at_wait();
  void look_at_other_servers();
};

void run_check::look_at_connections(std::uint64_t used_by_account) {
  const std::tuple<std::string_view, std::uint64_t, std::uint64_t> limits[] = {
      {"max_connections", number("Threads_connected"), load.lock_connections.on_server},
      {"max_user_connections", used_by_account, load.lock_connections.of_user}};
  for (const auto& [name, used, of_lock] : limits) {
    const std::uint64_t limit = number(name);
    const std::uint64_t wanted = wanted_there() + of_lock;
    const std::uint64_t total = wanted + housekeeping_connections + used;
    if (limit == 0 || total < limit - limit / 10) continue;
    const bool full = total >= limit;
    finding& shortage = warn(fmt::format(
        "the run needs {} connections plus {} for housekeeping, which leaves {} for other clients "
        "({}={}, {} in use). Raise {} or use fewer clients",
        wanted, housekeeping_connections, full ? 0 : limit - total, name, limit, used, name));
    shortage.fatal = full;
    shortage.exceeds = client_limit::of_server;
  }
}

// The estimate is a minimum, because retries are unpredictable. quota_watch covers the rest.
void run_check::look_at_quota(const hourly_quota& quota, const table& rows) {
  constexpr std::uint64_t setup = 20;  // statements or logins outside the load
  constexpr std::uint64_t statements_per_login = 3;
  constexpr std::uint64_t unpaced_grants = 25'000;  // possible between two checks of quota_watch
  const std::uint64_t cycles = 2 * (load.max_grants == 0 ? unpaced_grants : load.max_grants);
  std::uint64_t estimate = setup;
  if (quota.name == connections_per_hour) estimate += wanted_there();
  // Nothing checks the quota during one batch of rows.
  constexpr std::uint64_t inserts_per_batch = 25;
  if (quota.name != connections_per_hour && rows.keys().is_large()) estimate += inserts_per_batch;
  if (quota.name == queries_per_hour) estimate += statements_per_login * wanted_there() + cycles;
  if (quota.name == updates_per_hour && (rows.uses().updates || rows.uses().deletes)) {
    estimate += cycles;
  }
  const std::string fact = fmt::format("user '{}' has {} {}", at.user, quota.name, quota.limit);
  if (estimate > quota.budget()) {
    fail(
        fmt::format("{}. The run may need {} or more, and lockmark uses at most half of a quota: "
                    "reduce the load, or use an account without this limit",
                    fact, estimate));
  } else {
    warn(fmt::format(
        "{}. The run stops when it has used half of this quota, but the server does not report how "
        "much is left this hour. If possible, use an account without this limit",
        fact));
  }
}

// `configured` has the values of a session with lockmark's settings.
void run_check::look_at_timeout(const server_timeout& timeout, const variables& configured) {
  if (timeout.row_locks_only && !about.row_locks) return;
  const double needed =
      std::chrono::duration<double>(timeout.ends_holds ? load.longest_hold : load.wait).count();
  const auto too_short = [&](double limit) {
    return limit > 0 && (timeout.ends_holds ? limit <= needed : limit < needed);
  };
  const double limit = seconds_of(timeout, values);
  if (!too_short(limit)) return;
  const bool overridden = !configured.empty() && !too_short(seconds_of(timeout, configured));
  warn(fmt::format(
      "{} is {:g} s, and the job {} up to {:g} s. {} {}: raise {}", timeout.name, limit,
      timeout.ends_holds ? "holds a lock for" : "waits for", needed,
      overridden ? "lockmark overrides it for its own sessions, but an application would"
                 : "lockmark could not override it, so clients will",
      timeout.ends_holds ? "lose the lock during the hold" : "stop waiting early", timeout.name));
}

// The inspection of the cluster accepts Galera nodes, which share only their committed rows.
void run_check::look_at_balancer(std::size_t servers) {
  if (!about.one_server) return;
  warn(
      fmt::format("this address leads to at least {} different servers. This lock is local to "
                  "one server, so clients of different servers can hold it at the same time: use "
                  "the address of a single writer",
                  servers));
}

void run_check::look_at_isolation() {
  if (!about.row_locks) return;
  for (const char* name : {"tx_isolation", "transaction_isolation"}) {
    const auto level = values.find(name);
    if (level == values.end() || level->second == "REPEATABLE-READ") continue;
    warn(fmt::format(
        "{} is {}, so row locks behave differently than under the default, REPEATABLE-READ. "
        "For example, READ-COMMITTED does not lock gaps or non-matching rows",
        name, level->second));
    return;
  }
}

// Not fatal, because a filter may keep this database out of the log.
void run_check::look_at_binary_log(const table& rows) {
  if (text("log_bin") != "ON" || text("sql_log_bin") == "OFF" ||
      text("binlog_format") != "STATEMENT" || !(rows.uses().updates || rows.uses().deletes))
    return;
  std::string level = rows.isolation();
  for (const char* name : {"tx_isolation", "transaction_isolation"}) {
    if (level.empty()) level = text(name);
  }
  if (!sql::isolation_as_in_jobs(level).starts_with("read_")) return;
  warn(fmt::format(
      "with binlog_format=STATEMENT, the server refuses every logged write at the level {} "
      "(error 1665). Use repeatable_read, or a server with binlog_format MIXED or ROW",
      sql::isolation_as_in_jobs(level)));
}

void run_check::look_at_wait() {
  std::chrono::seconds limit = row_wait_limit(load.wait);
  const bool is_mysql = values.contains("max_execution_time");
  if (is_mysql) limit = std::max(limit, shortest_mysql_row_wait);
  if (!about.waits_in_write || limit <= load.wait) return;
  warn(fmt::format(
      "the server limits an UPDATE's wait for its row in whole seconds, so it uses {} s "
      "instead of the job's wait. An UPDATE that succeeds after the wait counts as a late grant",
      limit.count()));
}

void run_check::look_at_other_servers() {
  if (way.all_write() && about.one_server) {
    warn(
        "Galera does not replicate this lock, so with writers=all, clients of "
        "different nodes can hold it at the same time");
  }
  if (!values.contains("Threads_connected")) return;  // the status is unknown
  const std::uint64_t members = number("wsrep_cluster_size");
  if (way.galera() && members < way.hosts().size()) {
    warn(fmt::format("the Galera cluster has only {} of the {} nodes listed in the target", members,
                     way.hosts().size()));
  }
  if (way.galera() || way.hosts().size() == 1) return;
  if (!text("group_replication_group_name").empty()) return;
  for (const char* name : {"Rpl_semi_sync_master_status", "Rpl_semi_sync_source_status"}) {
    if (text(name) == "ON") return;
  }
  warn(
      "replication is asynchronous, so a failover can lose locks and writes that have not "
      "reached a replica");
}

// Reads the server's settings and limits. True if the account has an hourly quota.
task<bool> check_limits(run_check& now, inspector& server, const table& rows, time_point deadline) {
  now.values = co_await server.show(std::string{variables_query}, deadline);
  if (now.values.empty()) now.skip("timeouts and connection limits", "allow SHOW VARIABLES");
  variables status = co_await server.show(std::string{status_query}, deadline);
  if (status.empty()) now.skip("open connections and replication", "allow SHOW GLOBAL STATUS");
  if (rows.exists() && status.contains("Innodb_row_lock_waits") &&
      !status.contains("Innodb_deadlocks")) {
    const answer metric = co_await server.query(deadlocks_query, deadline);
    if (metric.empty()) now.skip("for deadlocks", "allow INNODB_METRICS with GRANT PROCESS");
  }
  now.values.merge(status);
  answer open;
  if (now.number("max_user_connections") > 0) {
    open = co_await server.query(std::string{account_connections_query}, deadline);
    if (open.empty()) now.skip("the account's connections", "allow information_schema.PROCESSLIST");
  }
  now.look_at_connections(whole_number(open.scalar()).value_or(0));
  const std::optional<hourly_quotas> quotas = co_await read_quotas(server, deadline);
  if (!quotas) {
    now.skip("the account's hourly quotas", "allow SHOW CREATE USER");
    co_return false;
  }
  for (const hourly_quota& quota : *quotas) now.look_at_quota(quota, rows);
  co_return !quotas->empty();
}

// A proxy may take SELECT GET_LOCK for a read, and choose a replica for each statement or session.
// The call is repeated on new connections, and compared with the server that gets their writes.
task<void> check_user_lock_path(loop& l, run_check& now, const table& rows, unsigned connections,
                                time_point deadline) {
  constexpr std::string_view server = "CONCAT(@@hostname, ':', @@port)";
  const session_settings settings;
  for (unsigned n = 0; n < connections && l.now() < deadline; ++n) {
    traffic unused;
    connection c{l, unused};
    const reached there = co_await start_session(c, now.at, settings, deadline);
    if (there.failed()) co_return;
    const answer writer = co_await select_on_writer(c, fmt::format("SELECT {}", server), deadline);
    if (writer.scalar().empty()) co_return;
    const answer locker = co_await c.query(
        fmt::format("SELECT GET_LOCK({}, 0), {}", random_lock_name(rows.prefix()), server),
        deadline);
    c.quit();
    if (!locker.done() || locker.empty()) co_return;
    const std::string_view granted_by = locker.at(0, 2).cell(1).value_or("");
    if (granted_by == writer.scalar()) continue;
    now.fail(fmt::format(
        "a proxy sends SELECT GET_LOCK to {}, but writes to {}. A user lock is local to one "
        "server, so route GET_LOCK and RELEASE_LOCK to the primary, or use a lock with a table",
        quotable(granted_by), quotable(writer.scalar())));
    co_return;
  }
}

}  // namespace

task<preflight_result> inspect(loop& l, route& way, const table& rows, concerns about, demand load,
                               time_point deadline) {
  inspector server{l, way, {.override_timeouts = false}};
  co_await server.connect(deadline);
  const endpoint& at = server.link().where();
  run_check now{{.server = at.shown()}, at, way, about, load};
  co_await server.stay_on_writer(deadline);
  const bool metered = co_await check_limits(now, server, rows, deadline);
  server.link().quit();
  now.check_descriptors(now.wanted_here());
  if (rows.isolation().empty()) now.look_at_isolation();
  now.look_at_binary_log(rows);
  now.look_at_wait();
  now.look_at_other_servers();
  if (about.one_server && !now.values.empty()) {
    inspector like_a_client{l, way, settings_for(rows)};
    co_await like_a_client.stay_on_writer(deadline);
    const variables configured =
        co_await like_a_client.show(std::string{variables_query}, deadline);
    for (const server_timeout& timeout : server_timeouts) now.look_at_timeout(timeout, configured);
  }
  if (about.user_locks && std::ranges::none_of(now.found, &finding::fatal)) {
    co_await check_user_lock_path(l, now, rows, metered ? 1 : 13, optional_deadline(l, deadline));
  }
  preflight_result result;
  if (std::ranges::none_of(now.found, &finding::fatal)) {
    survey behind{l, rows.prefix()};
    const reached there = co_await behind.explore(now.at, metered ? 2 : 6, deadline);
    result.balanced = behind.servers().size() > 1;
    if (result.balanced) now.look_at_balancer(behind.servers().size());
    if (there.failed() || !behind.conclusive()) {
      now.skip("whether the address leads to several servers", "allow GET_LOCK");
    }
  }
  result.findings = std::move(now.found);
  co_return result;
}

}  // namespace lockmark::mysql
