// Every kind of job and target, with agents that share neither the coordinator's network nor its
// files.

#include <cmath>
#include <csignal>
#include <regex>
#include <set>

#include "deploy/local/ask.hpp"
#include "deploy/local/cluster.hpp"
#include "tests/agents/isolated_fixture.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class isolated : public isolated_fixture {
 protected:
  nlohmann::json run_briefly(int agents, const std::string& arguments,
                             const std::string& setup = "") {
    nlohmann::json r = run_job(agents, arguments + briefly, 0, setup);
    EXPECT_GT(r["counts"]["granted"], 0);
    EXPECT_EQ(r["verdict"]["violations"], 0);
    return r;
  }
  std::string adapter_log() const { return read_text(only_folder(dir_ / "runs") / "adapter.log"); }
};

TEST_F(isolated, one_client_occupies_one_agent) {
  EXPECT_EQ(run_briefly(2, "one_client --on local:redis")["hosts"].size(), 1U);
}

TEST_F(isolated, one_instance_is_divided_unless_its_clients_share_a_pool) {
  const std::string job = "one_client --on local:redis --lock redis/lua --set load.clients=6";
  const auto divided = run_briefly(3, job);
  EXPECT_EQ(divided["hosts"].size(), 3U);
  EXPECT_EQ(divided["run"]["instances"], 3);
  EXPECT_EQ(divided["run"]["clients_per_instance"], 2);
  const auto pooled = run_briefly(3, job + " --set connections=pool(2)");
  EXPECT_EQ(pooled["run"]["instances"], 1);
}

TEST_F(isolated, each_request_of_a_trace_is_replayed_once) {
  std::string trace = "time,key,hold_ms\n";
  for (int i = 0; i < 301; ++i) trace += fmt::format("{:.2f},order-{},1\n", i * 0.01, i);
  write("trace.csv", trace);
  const auto r = run_job(3, "replay --trace trace.csv --on local:redis --lock redis/lua --history");
  EXPECT_EQ(r["hosts"].size(), 3U);
  EXPECT_EQ(r["counts"]["attempts"], 301);
  EXPECT_EQ(r["cost_per_acquire"]["server"]["cmd.del"], 301);
  const std::string history = read_text(only_folder(dir_ / "runs") / "history.edn");
  const std::regex key(R"(:value \[(\S+) )");
  const std::set<std::string> keys(
      std::sregex_token_iterator(history.begin(), history.end(), key, 1), {});
  EXPECT_EQ(keys.size(), 301U);
}

TEST_F(isolated, stages_have_their_rates) {
  write("job.yaml",
        "load: {loop: open, rate: 100/s, instances: 4, clients: 8, stages: [{duration: 1s, target: "
        "100/s}, {duration: 2s, target: 300/s}]}\nkeys: uniform(1000)\nwarmup: 0s\n");
  const auto r = run_job(2, "job.yaml --on local:redis");
  EXPECT_NEAR(r["stages"][0]["attempts"].get<double>(), 100, 2);
  EXPECT_NEAR(r["stages"][1]["attempts"].get<double>(), 400, 2);
}

TEST_F(isolated, capacity_offers_the_rates_that_it_reports) {
  program c = start(2,
                    "capacity hot_lock --on local:redis --lock redis/lua --slo p90<500ms --cell 4s "
                    "--probe 4s --set hold=10ms --set load.clients=2 --set floor=0s");
  const auto has_two_steps = [&] {
    const std::string file = read_text(dir_ / "runs" / "capacity.json");
    const auto found = nlohmann::json::parse(file, nullptr, false);
    return found.is_object() && found["probes"].size() >= 2;
  };
  ASSERT_TRUE(local::eventually(has_two_steps, run_limit)) << c.err();
  c.signal(SIGINT);
  EXPECT_EQ(c.wait(run_limit).status, 3);
  const auto step = read_json(dir_ / "runs" / "capacity.json")["probes"][0];
  const double rate = step["rate_per_s"];
  // Arrivals are random, and a step lasts at least a second.
  EXPECT_NEAR(step["granted_per_s"].get<double>(), rate, 3 * std::sqrt(rate)) << step;
}

TEST_F(isolated, rtt_is_added) {
  const auto r = run_briefly(2, "uncontended --on local:redis --lock redis/lua --set rtt=40ms");
  EXPECT_GE(r["durations"]["release"]["p50_ns"], 40'000'000);
}

TEST_F(isolated, an_outage_stops_all_agents) {
  const auto r = run_job(2,
                         "outage --on local:redis --duration 4s --set warmup=0s --set lease=1s "
                         "--set faults.1.at=1s --set faults.1.for=1s --set faults.1.do=cut");
  EXPECT_GE(r["faults"][0]["recovery_ns"], 900'000'000);
  double gap_s = r["longest_gap"]["length_ns"].get<double>() / 1e9;
  for (const auto& mark : r["marks"]) {  // the gap leaves out the host's stalls
    if (mark["kind"] == "stood_still") gap_s += mark["for_s"].get<double>();
  }
  EXPECT_GE(gap_s, 0.9);
  EXPECT_THAT(r["verdict"]["errors"].dump(), HasSubstr("agent agent-2 on host-2: "));
}

// The agents' clocks are thousands of seconds ahead, so a time that is not converted stands out.
TEST_F(isolated, a_paused_holder_breaks_a_lease_lock) {
  const auto r = run_job(
      2,
      "faults/holder_paused --on local:redis --lock redis/lua --duration 5s --set faults.1.for=3s",
      1);
  EXPECT_GT(r["safety"]["certain_violations"], 0);
  EXPECT_GT(r["safety"]["guard"]["lost_updates"], 0);
  EXPECT_GE(r["safety"]["examples"][0]["first"]["granted_ns"], 0) << "the load began early";
  const auto& fault = r["faults"][0];
  EXPECT_GE(fault["at_s"], 0.45);
  EXPECT_LT(fault["at_s"], 1.4);
  EXPECT_THAT(fault["predicted"].dump(), HasSubstr("remaining on the lease"));
}

TEST_F(isolated, a_paused_holder_does_not_break_a_connection_lock) {
  const auto r = run_job(2,
                         "faults/holder_paused --on local:postgres --lock postgres/advisory "
                         "--duration 6s --set faults.1.for=3s");
  EXPECT_EQ(r["verdict"]["held"], true);
  EXPECT_GT(r["safety"]["guard"]["writes"], 0);
  EXPECT_GE(r["faults"][0]["recovery_ns"], 2'900'000'000);
}

TEST_F(isolated, cutting_off_the_holder_breaks_only_a_connection_lock) {
  const std::string job = "faults/connection_cut --duration 3s ";
  run_job(2, job + "--on local:postgres --lock postgres/advisory", 1);
  run_job(2, job + "--on local:redis --lock redis/lua", 0);
}

TEST_F(isolated, a_fault_waits_for_a_request) {
  const auto r =
      run_job(2,
              "faults/stale_release_between --on local:redis --lock redis/set_nx_px --duration 7s "
              "--set options.release=compare_then_del",
              1);
  EXPECT_EQ(r["faults"].size(), 1U);
}

TEST_F(isolated, killing_the_only_participant_of_an_agent_does_not_end_the_run) {
  write("job.yaml",
        "load: {instances: 2}\nparticipants: 2\nlease: 500ms\nwarmup: 0s\nstop: {duration: 2s}\n"
        "faults: [{do: kill, who: participant 2, at: 500ms}]\n");
  const auto r = run_job(3, "job.yaml --on local:redis");
  EXPECT_EQ(r["hosts"].size(), 2U);
  EXPECT_EQ(marks_but_stalls(r).size(), 1U) << r["marks"];
}

class isolated_topology : public isolated, public testing::WithParamInterface<const char*> {};

TEST_P(isolated_topology, is_reached_through_the_coordinator) {
  const auto r =
      run_briefly(2, fmt::format("many_keys --on local:{} --clients 8 --rate 50/s", GetParam()));
  EXPECT_EQ(r["counts"]["unavailable"], 0);
  EXPECT_EQ(r["hosts"][1]["relayed"], true);
  EXPECT_THAT(last_.out, HasSubstr("relayed"));
}

INSTANTIATE_TEST_SUITE_P(each, isolated_topology,
                         testing::Values("redis-sentinel", "redis-cluster", "zookeeper-3", "etcd-3",
                                         "etcd-tls", "mysql-tls", "postgres-tls"));

TEST_F(isolated, agents_follow_a_sentinel_failover) {
  const auto r = run_job(2,
                         "faults/master_killed --on local:redis-sentinel --lock redis/lua --keys "
                         "own --hold 10ms");
  EXPECT_TRUE(r["faults"][0]["recovery_ns"].is_number()) << r["faults"];
}

// Each agent's machine has a Redis of its own on the same port, and no password variable.
TEST_F(isolated, a_loopback_url_means_the_coordinators_server) {
  const auto servers = local::cluster::start("redis");
  const std::string port = fmt::format("{}", servers.servers()[0].port);
  output_of({"redis-cli", "-p", port, "CONFIG", "SET", "requirepass", "swordfish"}, dir_.path());
  const auto r = run_briefly(
      2,
      fmt::format("contended --lock redis/lua --on redis://localhost:{}?password-env={}", port,
                  "COORDINATOR_PASSWORD"),
      fmt::format("redis-server --port {} --bind 127.0.0.1 >/dev/null &", port));
  EXPECT_EQ(r["cost_per_acquire"]["grants"], r["cost_per_acquire"]["server"]["cmd.del"]);
  EXPECT_THAT(files_with(dir_.path(), "swordfish"), IsEmpty());
}

// Agents connect directly to the coordinator's own name, and these agents find nothing there.
TEST_F(isolated, an_alias_for_loopback_is_relayed_and_an_unreachable_server_is_reported) {
  const auto servers = local::cluster::start("redis");
  write("hosts", "127.0.0.1 localhost coordinator alias\n");
  wrapper_ = {"/usr/bin/unshare",
              "--map-root-user",
              "--mount",
              "--uts",
              "sh",
              "-c",
              R"(hostname coordinator && mount --bind "$0" /etc/hosts && exec "$@")",
              dir_ / "hosts"};
  const int port = servers.servers()[0].port;
  run_briefly(1, fmt::format("contended --on redis://alias:{}", port));
  EXPECT_THAT(error_of(1, fmt::format("contended --on redis://coordinator:{}", port)),
              ContainsRegex("agent agent-1 on host-1: redis://coordinator.* cannot be reached"));
}

TEST_F(isolated, ctrl_c_does_not_wait_for_an_adapter_to_be_built) {
  write_adapter();
  program c = start(1, "run contended --on local:redis --client my_lock.py --set floor=0s",
                    "printf '#!/bin/sh\\necho building >&2; exec sleep 600' >slow; chmod +x slow; "
                    "export LOCKMARK_PYTHON=/tmp/slow");
  const auto is_building = [&] {
    return exists(dir_ / "runs") && !files_with(dir_ / "runs", "[prepare] building").empty();
  };
  ASSERT_TRUE(local::eventually(is_building, run_limit)) << c.err();
  c.signal(SIGINT);
  EXPECT_EQ(c.wait(run_limit).status, 3) << c.err();
}

TEST_F(isolated, a_unix_socket_means_the_coordinators_server) {
  const auto servers = local::cluster::start("mysql");
  std::string socket;
  for (const auto& each : std::filesystem::recursive_directory_iterator(servers.directory())) {
    if (each.is_socket()) socket = std::regex_replace(each.path().string(), std::regex("/"), "%2F");
  }
  ASSERT_THAT(socket, Not(IsEmpty()));
  const std::string url = fmt::format("mysql://root:@{}/lockmark", socket);
  EXPECT_EQ(run_briefly(2, "contended --on " + url)["hosts"][0]["relayed"], true);
}

TEST_F(isolated, an_adapter_is_sent_with_its_files_and_its_log_comes_back) {
  write_adapter();
  write(".env", "SECRET=1");
  write("unrelated.py", "");
  write("settings.yaml", "from the coordinator");
  run_briefly(2,
              "contended --on local:redis --client my_lock.py --clients 2 "
              "--set options.config=settings.yaml",
              "echo 'raise SystemExit(1)' | tee my_lock.py wire.py >settings.yaml");
  EXPECT_THAT(adapter_log(), AllOf(ContainsRegex("on host-2][^\n]* files: my_lock.py wire.py\n"),
                                   ContainsRegex("on host-1][^\n]* config: from the coordinator")));
}

TEST_F(isolated, the_files_of_a_command_are_sent) {
  write_adapter();
  std::filesystem::copy(LOCKMARK_SOURCE "/clients/sdk/python/lockmark", dir_ / "lockmark");
  const auto servers = local::cluster::start("redis");
  write("start", "#!/usr/bin/env python3\nimport os, sys\nos.execvp('python3', sys.argv)\n");
  std::filesystem::permissions(dir_ / "start", std::filesystem::perms::owner_all);
  write("job.yaml",
        "lock: exec/lock\noptions: {command: ./start my_lock.py}\nstop: {duration: 1s}");
  run_briefly(1, "job.yaml --on " + servers.target());
}

TEST_F(isolated, a_table_sends_its_adapter_once) {
  write_adapter();
  last_ = start(2,
                "table --on local:redis --client my_lock.py --scenarios one_client --repeats 2 "
                "--set floor=0s --set warmup=0s --set stop.samples=0 --set stop.duration=1s "
                "--set stop.at_most=1s")
              .wait(run_limit);
  EXPECT_TRUE(passed_or_noisy(last_));
  std::set<std::string> folders;
  const auto logs = files_with(dir_ / "runs", "lockmark-agent-");
  for (const std::string& log : logs) {
    const std::string text = read_text(log);
    const auto at = text.find("lockmark-agent-");
    folders.insert(text.substr(at, text.find('\n', at) - at));
  }
  EXPECT_GE(logs.size(), 2U);
  EXPECT_EQ(folders.size(), 1U);
}

TEST_F(isolated, errors_name_the_machine) {
  write_adapter();
  const std::string job = "contended --on local:redis --client my_lock.py --clients 2";
  EXPECT_THAT(error_of(2, job, "[ $(uname -n) = host-1 ] || export BREAK=1"),
              AllOf(HasSubstr("agent agent-2 on host-2: "), HasSubstr("no license")));
  EXPECT_THAT(error_of(2, job, "[ $(uname -n) = host-2 ] || export LOCKMARK_PYTHON=python9"),
              AllOf(HasSubstr("on host-1: "), HasSubstr("python9 is not installed")));
}

TEST_F(isolated, an_oversized_adapter_is_refused_before_any_load) {
  write_adapter();
  write("wire.py", "MODEL = 'model.bin'\n");
  write("model.bin", "");
  std::filesystem::resize_file(dir_ / "model.bin", std::uintmax_t{300} << 20U);
  EXPECT_THAT(error_of(1, "contended --on local:redis --client my_lock.py"),
              AllOf(HasSubstr("limit of 256 MiB"), HasSubstr("model.bin")));
  EXPECT_THAT(files_with(dir_.path(), "schema_version"), IsEmpty());
}

TEST_F(isolated, only_the_memory_target_is_refused) {
  EXPECT_THAT(error_of(1, "contended --on memory:"), HasSubstr("inside one process only"));
}

}  // namespace
}  // namespace lockmark::cli
