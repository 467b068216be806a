#include "tests/zookeeper/test_server.hpp"

#include <fmt/ranges.h>

#include <fstream>

#include "drivers/zookeeper/connection/four_letter.hpp"
#include "harness/base/async/lanes.hpp"

namespace lockmark::zookeeper {
namespace {

constexpr duration test_timeout = std::chrono::seconds(120);

local::cluster start_server(const std::string& settings, const test_server::customizer& customize) {
  local::topology custom = local::find_topology("zookeeper");
  custom.make = [&, standard = custom.make](local::site& where) {
    local::plan plan = standard(where);
    local::server_spec& server = plan.servers[0];
    server.files[0].text += "\nforceSync=no\n" + settings;
    server.argv.insert(server.argv.begin() + 1,
                       {"-XX:TieredStopAtLevel=1", "-Dznode.container.checkIntervalMs=3600000"});
    if (customize) customize(where, plan);
    return plan;
  };
  return local::cluster::start(custom);
}

task<void> run_in_sessions(loop& l, handle_settings settings, int count,
                           test_server::session_action action) {
  scope tasks{l};
  std::vector<std::shared_ptr<handle>> sessions;
  for (int i = 0; i < count; ++i) {
    sessions.push_back(handle::open(l, tasks, settings));
    const bool connected = co_await sessions.back()->connected_by(l.now() + test_timeout);
    EXPECT_TRUE(connected);
  }
  co_await action(l, sessions.front());
  for (const auto& each : sessions) each->close();
  co_await tasks.join();
}

task<void> create_node(loop& l, std::shared_ptr<handle> zk, std::string path, std::string data) {
  const reply created =
      co_await zk->create(path, data, node_kind::persistent, l.now() + test_timeout);
  EXPECT_TRUE(created.ok()) << path << ": " << describe_failure(created);
}

arguments with_settings(arguments command, const arguments& settings) {
  for (const std::string& each : settings) command.insert(command.end(), {"--set", each});
  return command;
}

}  // namespace

test_server::test_server(const std::string& settings, const customizer& customize)
    : cluster_(start_server(settings, customize)) {}

std::string test_server::address(std::size_t server) const {
  return fmt::format("127.0.0.1:{}", cluster_.servers().at(server).port);
}

int test_server::node_count() const {
  const local::probe srvr{"srvr", [](std::string_view text) {
                            const bool whole =
                                text.find("Node count") != text.npos && text.ends_with('\n');
                            return whole ? local::verdict::ready : local::verdict::more;
                          }};
  const std::string text = local::answer_of(srvr, cluster_.servers()[0].port, test_timeout);
  return static_cast<int>(numbers_in(text, ": ").at("Node count"));
}

void test_server::execute(const arguments& lines) const {
  const cli::scratch dir;
  std::ofstream(dir / "input") << fmt::format("{}\nquit\n", fmt::join(lines, "\n"));
  const std::string script =
      "java -XX:TieredStopAtLevel=1 -cp "
      "/usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar "
      R"(org.apache.zookeeper.ZooKeeperMain -server "$0" < "$1")";
  cli::output_of({"sh", "-c", script, address(), dir / "input"}, dir.path());
}

void test_server::create(const arguments& paths, const std::string& data) const {
  with_sessions(1, [&](loop& l, const std::shared_ptr<handle>& zk) {
    return in_lanes(l, paths.size(), 64,
                    [&, zk](std::size_t i) { return create_node(l, zk, paths[i], data); });
  });
}

void test_server::with_sessions(int count, const session_action& action) const {
  const real_clock clock;
  loop l{clock};
  run_to_end(
      l, run_in_sessions(l, {servers_at("zookeeper://" + address()), test_timeout}, count, action));
}

const test_server& open_server() {
  static const test_server server("enforceQuota=true\n");
  return server;
}

void require_sasl(local::site& where, local::plan& plan) {
  local::server_spec& server = plan.servers[0];
  const auto jaas = where.folder(server.name) / "jaas.conf";
  server.files[0].text +=
      "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
      "sessionRequireClientSASLAuth=true\n";
  server.files.push_back({jaas,
                          "Server { org.apache.zookeeper.server.auth.DigestLoginModule required "
                          "user_app=\"secret\"; };"});
  server.argv.insert(server.argv.begin() + 1, "-Djava.security.auth.login.config=" + jaas.string());
}

command_result run_job(const std::string& job, const std::string& url, const arguments& settings) {
  const cli::scratch dir;
  const arguments command{"run",      job,    "--on",  url,         "--quiet",
                          "--format", "json", "--out", dir / "runs"};
  const cli::ended e = cli::run(dir.path(), with_settings(command, settings), test_timeout);
  return {e, e.out.empty() ? nlohmann::json() : nlohmann::json::parse(e.out)};
}

command_result run_briefly(const std::string& url, const arguments& settings) {
  arguments all{"warmup=0s",           "floor=0s",       "stop.samples=10",
                "stop.duration=200ms", "load.clients=1", "wait=10s"};
  all.insert(all.end(), settings.begin(), settings.end());
  return run_job("contended", url, all);
}

command_result run_doctor(const std::string& url, const arguments& settings) {
  const cli::scratch dir;
  const cli::ended e =
      cli::run(dir.path(), with_settings({"doctor", url, "--format", "json"}, settings));
  return {e, e.out.empty() ? nlohmann::json() : nlohmann::json::parse(e.out)};
}

cli::ended run_clean(const std::string& url, const arguments& options) {
  const cli::scratch dir;
  arguments command{"clean", url};
  command.insert(command.end(), options.begin(), options.end());
  return cli::run(dir.path(), command, test_timeout);
}

std::string checks_with(const command_result& doctor, std::string_view status) {
  std::string details;
  for (const auto& check : doctor.json.at("checks")) {
    if (check.at("status").get<std::string>() == status)
      details += check.at("detail").get<std::string>() + '\n';
  }
  return details;
}

void expect_success(const command_result& run) {
  ASSERT_TRUE(passed_or_noisy(run));
  EXPECT_EQ(run.json.at("run").at("status"), "complete");
  EXPECT_EQ(run.json.at("verdict").at("violations"), 0);
  EXPECT_GT(run.json.at("counts").at("granted"), 0);
  EXPECT_EQ(run.json.at("counts").at("unavailable"), 0);
  EXPECT_THAT(run.json.at("provenance").at("preflight").dump(),
              testing::Not(testing::HasSubstr("clean-up is incomplete")));
}

void expect_refusal(const command_result& run, const std::string& message) {
  EXPECT_EQ(run.status, 2) << run.err;
  EXPECT_THAT(run.err, testing::HasSubstr(message));
  EXPECT_THAT(run.err, testing::Not(testing::HasSubstr("lockmark clean")));
}

}  // namespace lockmark::zookeeper
