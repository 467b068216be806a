// Real ZooKeeper clients, as built by clients/build.
#include <cstdlib>
#include <fstream>

#include "drivers/exec/exec.hpp"
#include "tests/zookeeper/test_server.hpp"

namespace lockmark::zookeeper {
namespace {

using testing::HasSubstr;

arguments go_zookeeper() {
  return {"lock=exec/lock", "options.command=" + exec::find_adapter("go_zookeeper")};
}

TEST(go_zookeeper_lock, makes_progress_without_faults_and_leaves_no_nodes) {
  const int before = open_server().node_count();
  const command_result run = run_briefly(open_server().url() + "/missing", go_zookeeper());
  expect_success(run);
  EXPECT_EQ(run.json.at("verdict").at("progress").at("state"), "ok");
  EXPECT_EQ(open_server().node_count(), before);
}

TEST(go_zookeeper_lock, leaves_no_nodes_after_its_slow_requests_were_recorded) {
  const int before = open_server().node_count();
  arguments settings = go_zookeeper();
  settings.emplace_back("rtt=50ms");
  const command_result run = run_briefly(open_server().url() + "/recorded", settings);
  expect_success(run);
  EXPECT_FALSE(run.json.at("waits").at("requests").at("lone").empty());
  EXPECT_EQ(open_server().node_count(), before);
}

// The recipe orphans its node if a cut interrupts a read of the queue. While the lock changes hands
// one such read is always in flight, provided that round trips are longer than scheduling delays.
TEST(go_zookeeper_lock, is_stuck_after_brief_cuts) {
  const std::string job = std::filesystem::absolute("tests/zookeeper/blips.yaml");
  arguments settings = go_zookeeper();
  settings.emplace_back("rtt=50ms");
  const command_result run = run_job(job, open_server().url(), settings);
  EXPECT_EQ(run.status, 1) << run.err;
  EXPECT_EQ(run.json.at("verdict").at("progress").at("state"), "stuck");
}

TEST(curator_lock, runs_on_a_server_that_requires_sasl) {
  const test_server server("", require_sasl);
  const cli::scratch dir;
  const std::string jaas = dir / "jaas.conf";
  std::ofstream(jaas) << "Client { org.apache.zookeeper.server.auth.DigestLoginModule required "
                         R"(username="app" password="secret"; };)";
  const std::string options = "-XX:TieredStopAtLevel=1 -Djava.security.auth.login.config=" + jaas;
  setenv("LOCKMARK_JAVA_OPTIONS", options.c_str(), 1);
  const command_result run =
      run_briefly(server.url(), {"lock=exec/curator", "load.instances=1", "load.clients=2"});
  unsetenv("LOCKMARK_JAVA_OPTIONS");
  expect_success(run);
  EXPECT_THAT(run.json.at("provenance").at("preflight").dump(),
              HasSubstr("could not mark the run"));
}

}  // namespace
}  // namespace lockmark::zookeeper
