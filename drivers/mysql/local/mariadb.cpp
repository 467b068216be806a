// MariaDB as a local server: a fresh data directory, one user, durable commits.
#include "drivers/mysql/local/mariadb.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "deploy/local/ask.hpp"
#include "deploy/local/settings.hpp"
#include "deploy/local/state_counts.hpp"
#include "drivers/mysql/backend.hpp"

namespace lockmark::local {
namespace {

command make_data_directory(const site& where, const std::string& server) {
  const std::filesystem::path folder = where.folder(server);
  command install;
  install.purpose = fmt::format("create the data directory of {}", server);
  install.argv = {where.program("mariadb-install-db", "mariadb-server")};
  add_words(install.argv, "mariadb_install",
            {{"folder", folder.string()}, {"is_root", geteuid() == 0}});
  // mariadbd 10.11 sometimes crashes here on a busy machine.
  install.tries = 3;
  install.makes = folder / "data";
  return install;
}

// A packet is a length of three bytes, a number, and the payload: 10 begins a handshake, 255 an
// error such as "too many connections".
verdict judge_mariadb(std::string_view answer) {
  constexpr std::size_t header_size = 4;
  if (answer.size() <= header_size) return verdict::more;
  return answer[header_size] == 10 ? verdict::ready : verdict::not_yet;
}

// A packet of MariaDB's protocol, of less than 64 KiB.
std::string packet(char number, std::string_view payload) {
  const auto size = static_cast<unsigned>(payload.size());
  return fmt::format("{}{}{}{}{}", static_cast<char>(size & 0xff), static_cast<char>(size >> 8),
                     '\0', number, payload);
}

// Sent without waiting for the server's greeting: without a password it does not depend on it.
std::string galera_question() {
  using namespace std::string_literals;
  const std::string login = packet(1,
                                   "\x01\x82\x08\0"s  // long password, protocol 4.1, plugins
                                   "\0\0\0\x01\x21"s  // longest packet; utf8
                                       + std::string(23, '\0') +
                                       "probe\0"s  // the user, and an empty password
                                       "\0mysql_native_password\0"s);
  return login + packet(0, "\x03SHOW STATUS LIKE 'wsrep_ready'");
}

// Finds the only row of the answer: two strings, each preceded by its length.
verdict judge_galera(std::string_view answer) {
  constexpr std::size_t header_size = 4;
  if (answer.size() > header_size && answer[header_size] != 10) return verdict::not_yet;
  if (answer.find("\x0bwsrep_ready\x02ON") != answer.npos) return verdict::ready;
  if (answer.find("\x0bwsrep_ready\x03OFF") != answer.npos) return verdict::not_yet;
  return verdict::more;
}

std::optional<bool> mariadb_leads(const cluster_info& cluster, const server_info& server) {
  const std::string said = ask_mariadb(cluster, server, "SELECT @@read_only");
  if (said.empty()) return std::nullopt;
  return said.starts_with("0");
}

void count_mariadb(server_counter& counter) {
  const std::string reply =
      "\n" + ask_mariadb(counter.cluster, counter.server, filled("mariadb_counts", json::object()));
  counter.add("user locks", reply);
  counter.add("prepared statements", reply, "Prepared_stmt_count");
  counter.add_sql_counts(reply);
}

}  // namespace

std::string mariadb_account::sql(const std::string& replica_password, bool is_probed) const {
  return filled(
      "mariadb_accounts",
      {{"password", password}, {"replica_password", replica_password}, {"is_probed", is_probed}});
}

std::string mariadb_account::target(std::string_view scheme,
                                    const std::vector<server_spec>& servers) const {
  return fmt::format("{}://lockmark:{}@{}/lockmark", scheme, password, addresses_of(servers));
}

server_spec mariadb_server(site& where, std::string name, const std::string& accounts) {
  server_spec server;
  server.name = std::move(name);
  server.port = where.ports.take(server.name);
  server.ready = mariadb_probe();
  server.time_limit = std::chrono::seconds{60};
  server.files.push_back({where.folder(server.name) / "accounts.sql", accounts});
  server.prepare.push_back(make_data_directory(where, server.name));
  server.prepare.push_back(sync_data_directory(where, server.name));
  return server;
}

server_spec mariadb_copy(site& where, std::string name, const server_spec& original) {
  server_spec server;
  server.name = std::move(name);
  server.port = where.ports.take(server.name);
  server.ready = original.ready;
  server.time_limit = original.time_limit;
  const std::filesystem::path from = where.folder(original.name) / "data";
  const std::filesystem::path to = where.folder(server.name) / "data";
  server.prepare.push_back(
      {fmt::format("copy the data directory of {}", original.name),
       {where.program("cp", "coreutils"), "--recursive", from.string(), to.string()}});
  server.prepare.push_back(sync_data_directory(where, server.name));
  return server;
}

void add_mariadb_words(server_spec& server, const site& where, int id) {
  server.argv.push_back(where.program("mariadbd", "mariadb-server"));
  add_words(server.argv, "mariadb",
            {{"folder", where.folder(server.name).string()},
             {"port", server.port},
             {"is_root", geteuid() == 0},
             {"counts_state", where.counts_state},
             {"id", id}});
}

std::vector<std::string> mariadb_client(const site& where, const server_spec& server) {
  // The path is relative to the cluster's directory, where commands run: see the limit in
  // mariadb.mustache.
  return {where.program("mariadb", "mariadb-client-core"), "--no-defaults", "--user=root",
          fmt::format("--socket={}/data/mariadb.sock", server.name)};
}

plan single_mariadb(site& where) {
  const mariadb_account account;
  plan result;
  result.servers.push_back(mariadb_server(where, "mariadb", account.sql()));
  add_mariadb_words(result.servers[0], where);
  result.target = account.target("mysql", result.servers);
  return result;
}

probe mariadb_probe() {
  return {"", judge_mariadb};
}

probe galera_probe() {
  return {galera_question(), judge_galera};
}

server_kind mysql_servers() {
  return {.topologies = {{"mysql", "one MariaDB server with durable commits", single_mariadb},
                         {"mysql-tls", "one MariaDB server that requires TLS", tls_mariadb},
                         {"mysql-replicated", "a MariaDB primary and two semi-synchronous replicas",
                          replicated_mariadb},
                         {"mysql-galera", "a three-node MariaDB Galera cluster", galera_mariadb}},
          // The downloaded versions are MySQL, which is another server than MariaDB.
          .of_versions = {{"mysql", "one MySQL server with durable commits", single_mysql}},
          .count = count_mariadb,
          .with_followers = "mysql-replicated",
          .leads = mariadb_leads,
          .replicated = "mysql-replicated",
          .fail_over = mariadb_fail_over,
          .replicate = mariadb_replicate,
          .settings = &mariadb_setting_rules};
}

}  // namespace lockmark::local
