// MariaDB three times: a master and two read-only semi-synchronous replicas.
//
// A commit is acknowledged once one replica has it (after-sync: it is not visible before). When the
// master dies, a supervisor promotes a replica; lockmark does not.
#include <fmt/format.h>

#include "deploy/local/ask.hpp"
#include "deploy/local/error.hpp"
#include "deploy/local/roles.hpp"
#include "deploy/local/settings.hpp"
#include "drivers/mysql/local/mariadb.hpp"

namespace lockmark::local {
namespace {

void add_replication_words(server_spec& server, const site& where, int number) {
  add_mariadb_words(server, where, number);
  add_words(server.argv, "mariadb_replicated", {{"is_master", number == 1}});
}

command start_replication(const site& where, const server_spec& replica) {
  command c{fmt::format("start replication on {}", replica.name), mariadb_client(where, replica)};
  c.argv.push_back(fmt::format("--execute=source {}/follow.sql", replica.name));
  return c;
}

// Otherwise the first commit would wait for a replica that is still connecting, or be acknowledged
// without any.
command await_replicas(const site& where, const server_spec& master) {
  std::string ask;
  for (const std::string& word : mariadb_client(where, master)) ask += fmt::format("'{}' ", word);
  const std::string loop = fmt::format(
      "until {} --silent --skip-column-names --execute=\"SHOW STATUS LIKE "
      "'Rpl_semi_sync_master_clients'\" | grep -q '2$'; do sleep 0.05; done",
      ask);
  return {"confirm that both replicas are connected to the primary",
          {where.program("sh", "dash"), "-c", loop}};
}

std::string tell(const cluster_info& cluster, const server_info& server,
                 std::string_view statements) {
  const std::string said = ask_mariadb(cluster, server, statements);
  if (said.empty()) {
    throw start_error(fmt::format("{} failed to execute '{}'", server.name, statements));
  }
  return said.substr(0, said.find('\n'));
}

bool is_told(const cluster_info& cluster, const server_info& replica) {
  return ask_mariadb(cluster, replica, "SHOW STATUS LIKE 'Slave_running'").find("ON") !=
         std::string::npos;
}

// The replica executes everything received first: otherwise a released lock could come back.
void catch_up(const cluster_info& cluster, const server_info& replica,
              const std::string& position) {
  if (!position.empty() && is_told(cluster, replica)) {
    tell(cluster, replica, fmt::format("SELECT MASTER_GTID_WAIT('{}', 5)", position));
  }
  const bool done = eventually(
      [&] {
        return ask_mariadb(cluster, replica, "SHOW SLAVE STATUS").find("has read all relay log") !=
               std::string::npos;
      },
      fail_over_limit);
  if (!done)
    throw start_error(
        fmt::format("{} did not finish applying its relay log in time", replica.name));
}

}  // namespace

plan replicated_mariadb(site& where) {
  const mariadb_account account;
  const std::string password = random_password();
  plan result;
  auto& servers = result.servers;
  servers.push_back(mariadb_server(where, "mariadb-1", account.sql(password)));
  for (const int number : {2, 3}) {
    servers.push_back(mariadb_copy(where, fmt::format("mariadb-{}", number), servers[0]));
    server_spec& replica = servers.back();
    // In a file, because other users could read the password on a command line.
    replica.files.push_back(
        {where.folder(replica.name) / "follow.sql",
         filled("mariadb_follow", {{"port", servers[0].port}, {"password", password}})});
    result.after_start.push_back(start_replication(where, replica));
  }
  int number = 0;
  for (server_spec& server : servers) {
    add_replication_words(server, where, ++number);
    server.peer_ports = {server.port};
  }
  result.after_start.push_back(await_replicas(where, servers[0]));
  result.target = account.target("mysql", servers);
  return result;
}

// The old master, if alive, becomes read-only. The replica executes everything it has received and
// becomes writable. The other replica keeps following the old master.
promotion mariadb_fail_over(const cluster_info& cluster, std::string_view) {
  promotion done{first_of(leaders(cluster)), {}, {}};
  const server_info* const master = find_server(cluster, done.from);
  // The former master is read-only too, but follows nobody.
  for (const std::string& name : followers(cluster)) {
    const bool follows =
        ask_mariadb(cluster, *find_server(cluster, name), "SHOW SLAVE STATUS") != "\n";
    if (done.to.empty() && follows) done.to = name;
  }
  const server_info* const next = find_server(cluster, done.to);
  if (next == nullptr) throw start_error("there is no reachable replica to promote");
  done.ordered = real_clock{}.now();
  std::string position;
  if (master != nullptr) {
    position = tell(cluster, *master, "SET GLOBAL read_only=1; SELECT @@gtid_binlog_pos");
  }
  catch_up(cluster, *next, position);
  tell(cluster, *next, "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only=0");
  return done;
}

bool mariadb_replicate(const cluster_info& cluster, const server_info& server, bool flows) {
  if (!flows && !is_follower(cluster, server)) return false;
  return !ask_mariadb(cluster, server, flows ? "START SLAVE IO_THREAD" : "STOP SLAVE IO_THREAD")
              .empty();
}

}  // namespace lockmark::local
