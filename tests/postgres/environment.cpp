#include "tests/postgres/environment.hpp"

#include "deploy/local/versions.hpp"
#include "drivers/postgres/local/postgres.hpp"

namespace lockmark::cli {
namespace {

// `configuration` ends where the proxy's port belongs.
local::cluster start_proxy(const words& command, const std::string& configuration,
                           const std::string& users) {
  const auto plan = [&](local::site& where) {
    local::server_spec proxy;
    proxy.name = command[0];
    proxy.port = where.ports.take(proxy.name);
    proxy.ready = local::postgres_probe();
    proxy.stop_signal = SIGKILL;
    const std::filesystem::path home = where.folder(proxy.name);
    proxy.files = {{home / "proxy.conf", fmt::format("{}{}\n", configuration, proxy.port)},
                   {home / "users", users}};
    proxy.prepare = local::give_away(where, proxy.name);
    words argv = command;
    argv[0] = where.program(proxy.name, proxy.name);
    argv.emplace_back("proxy.conf");
    proxy.argv = local::unprivileged(where, argv);
    return local::plan{{proxy}, {}, fmt::format("postgres://127.0.0.1:{}", proxy.port)};
  };
  return local::cluster::start(local::topology{command[0], "a proxy", plan});
}

words with_settings(words arguments, const words& settings) {
  for (const std::string& each : settings) arguments.insert(arguments.end(), {"--set", each});
  return arguments;
}

}  // namespace

postgres_environment::postgres_environment() {
  static int count = 0;
  name = fmt::format("app{}", ++count);
  create_database(shared_server());
}

local::cluster postgres_environment::start_server() {
  local::topology small = local::find_topology(local::of_version_under_test("postgres"));
  small.make = [usual = small.make](local::site& where) {
    local::plan plan = usual(where);
    words& argv = plan.servers[0].argv;
    argv.insert(argv.end(), {"--max-connections=40", "--fsync=off", "--wal-level=logical"});
    return plan;
  };
  return local::cluster::start(small);
}

const local::cluster& postgres_environment::shared_server() {
  static const local::cluster server = start_server();
  return server;
}

local::cluster postgres_environment::start_pgbouncer(std::string_view mode, int pool_size) const {
  return start_proxy({"pgbouncer"},
                     fmt::format("[databases]\n* = host=127.0.0.1 port={}\n[pgbouncer]\n"
                                 "pool_mode = {}\ndefault_pool_size = {}\nauth_type = md5\n"
                                 "auth_file = users\nunix_socket_dir =\n"
                                 "listen_addr = 127.0.0.1\nlisten_port = ",
                                 shared_server().servers()[0].port, mode, pool_size),
                     fmt::format("\"{}\" \"s3cret\"\n", name));
}

local::cluster postgres_environment::start_haproxy(const local::cluster& second_server) {
  return start_proxy(
      {"haproxy", "-db", "-f"},
      fmt::format("global\n maxconn 100\nlisten both\n mode tcp\n"
                  " balance roundrobin\n server a 127.0.0.1:{}\n"
                  " server b 127.0.0.1:{}\n bind 127.0.0.1:",
                  shared_server().servers()[0].port, second_server.servers()[0].port),
      "");
}

void postgres_environment::create_database(const local::cluster& server) const {
  const std::string statements =
      fmt::format("CREATE ROLE {0} LOGIN PASSWORD 's3cret'; CREATE DATABASE {0} OWNER {0};", name);
  EXPECT_NE(local::ask_postgres(server.info(), server.servers()[0], statements), "");
}

std::string postgres_environment::url(const local::cluster& server) const {
  return fmt::format("postgres://{0}:s3cret@127.0.0.1:{1}/{0}", name, server.servers()[0].port);
}

std::string postgres_environment::sql(const std::string& statements,
                                      const local::cluster& server) const {
  std::string output = local::ask_postgres(server.info(), server.servers()[0],
                                           fmt::format("\\connect {}\n{}", name, statements));
  EXPECT_NE(output, "") << statements;
  return output.erase(output.find_last_not_of('\n') + 1);
}

void postgres_environment::set_default(std::string_view setting, std::string_view value) const {
  sql(fmt::format("ALTER ROLE {} SET {} = '{}'", name, setting, value));
}

std::string postgres_environment::leftovers(const local::cluster& server) const {
  return sql(
      "SELECT (SELECT count(*) FROM pg_class WHERE relname LIKE '%lockmark%') + "
      "(SELECT count(*) FROM pg_locks WHERE locktype = 'advisory')",
      server);
}

words postgres_environment::run_arguments(const std::string& target, const std::string& lock,
                                          const words& settings) const {
  const words base =
      with_settings({"run", "contended", "--on", target, "--lock", "postgres/" + lock, "--format",
                     "json", "--out", (folder / "runs").string()},
                    {"floor=0s", "warmup=0s", "load.instances=2", "load.clients=2", "wait=10s",
                     "stop.duration=500ms", "stop.samples=4"});
  return with_settings(base, settings);
}

ended postgres_environment::run_lock(const std::string& target, const std::string& lock,
                                     const words& settings) const {
  return run(folder.path(), run_arguments(target, lock, settings));
}

ended postgres_environment::doctor(const std::string& target, const std::string& lock,
                                   const words& settings) const {
  return run(folder.path(),
             with_settings({"doctor", target, "--lock", "postgres/" + lock, "--format", "json"},
                           settings));
}

void postgres_environment::expect_success(const ended& result) {
  ASSERT_TRUE(passed_or_noisy(result));
  const auto report = nlohmann::json::parse(result.out);
  EXPECT_EQ(report.at("run").at("complete"), true) << result.err;
  EXPECT_EQ(report.at("verdict").at("violations"), 0);
  const auto& counts = report.at("counts");
  EXPECT_GT(counts.at("granted"), 0);
  for (const char* failure : {"refused_busy", "refused_deadline", "unavailable", "doubt_lost",
                              "release_not_owner", "release_unavailable", "release_doubt"}) {
    EXPECT_EQ(counts.at(failure), 0) << failure;
  }
}

}  // namespace lockmark::cli
