// PostgreSQL three times: a primary and two standbys that stream its log.
//
// A commit is acknowledged once one of the standbys has it on disk. When the primary dies, a
// supervisor promotes a standby; lockmark does not. The other one follows whichever is primary.
#include <fmt/format.h>

#include <charconv>
#include <csignal>

#include "deploy/local/ask.hpp"
#include "deploy/local/error.hpp"
#include "deploy/local/process.hpp"
#include "deploy/local/roles.hpp"
#include "deploy/local/settings.hpp"
#include "drivers/postgres/local/postgres.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::local {
namespace {

// Where a standby looks for its primary: among the others.
void make_standby(const site& where, server_spec& standby, const std::vector<server_spec>& all) {
  std::vector<int> ports;
  for (const server_spec& each : all) {
    if (each.name != standby.name) ports.push_back(each.port);
  }
  const std::filesystem::path folder = where.folder(standby.name);
  const std::string settings = (folder / "standby.conf").string();
  standby.files.push_back(
      {settings, filled("postgres_standby",
                        {{"hosts", joined(
                                       ports, [](int) { return "127.0.0.1"; }, ",")},
                         {"ports", joined(
                                       ports, [](int p) { return std::to_string(p); }, ",")},
                         {"logins", (folder / "logins").string()},
                         {"name", standby.name}})});
  const std::string script =
      fmt::format("cat '{0}' >>'{1}/postgresql.conf' && touch '{1}/standby.signal'", settings,
                  (folder / "data").string());
  standby.prepare.push_back({fmt::format("make {} a standby", standby.name),
                             unprivileged(where, {where.program("sh", "dash"), "-c", script})});
}

// Otherwise the first commit would wait for a standby that is still connecting, and the first
// promotion find no database.
command await_standbys(const site& where, const server_spec& primary) {
  std::string ask;
  for (const std::string& word : postgres_client(where, primary)) ask += fmt::format("'{}' ", word);
  const std::string loop = fmt::format(
      "until {} --command=\"SELECT count(*) FROM pg_stat_replication "
      "WHERE replay_lsn >= pg_current_wal_lsn()\" "
      "| grep -q '^2$'; do sleep 0.05; done",
      ask);
  return {"confirm that both standbys have caught up with the primary",
          {where.program("sh", "dash"), "-c", loop}};
}

// A primary that shuts down first gives its standbys all that it has written.
void shut_down(const server_info& primary) {
  const unique_fd process = hold_process(primary.pid);
  if (process) send_signal(process, SIGINT);
  if (!wait_until_ended(primary.pid, fail_over_limit)) {
    throw start_error(fmt::format("{} did not shut down in time", primary.name));
  }
}

// The number of bytes of its log that a standby has; nothing if it does not answer.
std::optional<std::uint64_t> log_of(const cluster_info& cluster, const std::string& standby) {
  const std::string said = ask_postgres(
      cluster, *find_server(cluster, standby),
      "SELECT (greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0')::bigint;");
  std::uint64_t bytes = 0;
  const auto read = std::from_chars(said.data(), said.data() + said.size(), bytes);
  if (read.ec != std::errc{}) return std::nullopt;
  return bytes;
}

}  // namespace

plan replicated_postgres(site& where) {
  const postgres_account account{.replica_password = random_password()};
  plan result;
  auto& servers = result.servers;
  servers.push_back(postgres_server(where, "postgres-1", account));
  for (const int number : {2, 3}) {
    servers.push_back(
        postgres_copy(where, fmt::format("postgres-{}", number), servers[0], account));
  }
  for (server_spec& server : servers) {
    add_postgres_words(server, where, true);
    if (server.name != servers[0].name) make_standby(where, server, servers);
  }
  result.after_start.push_back(make_accounts(where, servers[0]));
  result.after_start.push_back(await_standbys(where, servers[0]));
  result.target = account.target(servers);
  return result;
}

// The standby that has most of the log has every commit that was acknowledged; the others follow
// it.
promotion postgres_fail_over(const cluster_info& cluster, std::string_view) {
  promotion done{first_of(leaders(cluster)), {}, {}};
  const server_info* const primary = find_server(cluster, done.from);
  const std::vector<std::string> standbys = followers(cluster);
  done.ordered = real_clock{}.now();
  if (primary != nullptr) shut_down(*primary);
  std::optional<std::uint64_t> most;
  for (const std::string& name : standbys) {
    const auto bytes = log_of(cluster, name);
    if (!bytes || (most && *bytes <= *most)) continue;
    most = bytes;
    done.to = name;
  }
  const server_info* const next = find_server(cluster, done.to);
  if (next == nullptr) throw start_error("there is no reachable standby to promote");
  if (!ask_postgres(cluster, *next, "SELECT pg_promote(true, 10);").starts_with("t")) {
    throw start_error(fmt::format("{} could not be promoted to primary", next->name));
  }
  return done;
}

// A standby forgets where its primary is. A primary that waits for it then acknowledges nothing.
bool postgres_replicate(const cluster_info& cluster, const server_info& server, bool flows) {
  if (!flows && !is_follower(cluster, server)) return false;
  const std::string change = flows ? "RESET primary_conninfo" : "SET primary_conninfo = ''";
  return !ask_postgres(cluster, server, "ALTER SYSTEM " + change + "; SELECT pg_reload_conf();")
              .empty();
}

}  // namespace lockmark::local
