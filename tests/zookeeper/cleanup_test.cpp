// lockmark leaves no nodes behind, removes only its own, and stays within quotas.
#include <csignal>

#include "deploy/local/ask.hpp"
#include "tests/zookeeper/test_server.hpp"

namespace lockmark::zookeeper {
namespace {

using testing::HasSubstr;

cli::program start_long_run(const std::string& job, const std::string& url,
                            const cli::scratch& dir) {
  return {cli::lockmark({"run", job, "--on", url, "--duration", "100s", "--out", dir / "runs",
                         "--set", "warmup=0s", "--set", "floor=0s", "--set", "load.think=500ms"}),
          dir.path()};
}

TEST(cleanup, a_run_on_a_million_keys_leaves_no_node) {
  const int before = open_server().node_count();
  expect_success(run_briefly(open_server().url(), {"keys=uniform(1000000)"}));
  EXPECT_EQ(open_server().node_count(), before);
}

TEST(cleanup, a_missing_chroot_is_reported_and_does_not_stay) {
  const int before = open_server().node_count();
  const std::string url = open_server().url() + "/mistyped/chroot";
  EXPECT_THAT(checks_with(run_doctor(url), "warning"), HasSubstr("/mistyped/chroot did not exist"));
  EXPECT_EQ(open_server().node_count(), before);
  expect_success(run_briefly(url));
  EXPECT_EQ(open_server().node_count(), before);
}

TEST(cleanup, existing_parents_stay_even_if_empty) {
  open_server().create({"/kept", "/kept/lockmark", "/empty"});
  const int before = open_server().node_count();
  for (const char* prefix : {"prefix=kept/", "prefix=/empty/a/b", "prefix=app:"}) {
    expect_success(run_briefly(open_server().url(), {prefix}));
    EXPECT_EQ(open_server().node_count(), before) << prefix;
  }
}

TEST(cleanup, clean_keeps_a_paused_run_and_removes_its_containers_once_it_is_killed) {
  const int before = open_server().node_count();
  const std::string url = open_server().url() + "/killed";
  const cli::scratch dir;
  cli::program run = start_long_run("hotspot", url, dir);
  ASSERT_TRUE(run.says("measuring")) << run.err();
  run.signal(SIGSTOP);
  EXPECT_THAT(run_clean(url, {"--yes"}).out, HasSubstr("in progress"));
  run.signal(SIGKILL);
  run.wait(std::chrono::seconds(30));
  // The nodes of clients that held a lock would be counted until their sessions expire.
  const int containers = 3 + 1000;  // /killed/lockmark/RUN, and its keys
  const auto has_only_containers = [&] {
    return open_server().node_count() == before + containers;
  };
  ASSERT_TRUE(local::eventually(has_only_containers, cli::run_limit)) << open_server().node_count();
  const cli::ended cleaned = run_clean(url, {"--yes"});
  EXPECT_EQ(cleaned.status, 0) << cleaned.err;
  EXPECT_THAT(cleaned.out, HasSubstr("1000 nodes under /killed/lockmark/"));
  EXPECT_EQ(open_server().node_count(), before);
}

TEST(cleanup, clean_handles_a_listing_beyond_jute_maxbuffer_and_spares_look_alikes) {
  open_server().create({"/big", "/big/lockmark", "/big/lockmark/config",
                        "/big/lockmark/20260101000000abcd-copy", "/big/lockmark2",
                        "/big/lockmark2/20260101000000abcd"});
  open_server().create({"/big/lockmark/202601010000001234"}, "an application's data");
  const int before = open_server().node_count();
  arguments nodes{"/big/lockmark/20260101000000abcd"};
  for (int i = 0; i < 2500; ++i) nodes.push_back(fmt::format("{}/{:0500}", nodes[0], i));
  open_server().create(nodes);
  const cli::ended cleaned = run_clean(open_server().url(), {"--prefix", "big/", "--yes"});
  EXPECT_EQ(cleaned.status, 0) << cleaned.err;
  EXPECT_THAT(cleaned.out, HasSubstr("2500 nodes"));
  EXPECT_EQ(open_server().node_count(), before);
}

TEST(server_quota, a_hard_limit_refuses_a_large_job_and_a_soft_limit_warns) {
  open_server().execute({"create /hard", "setquota -N 100 /hard", "create /bytes",
                         "setquota -B 1000 /bytes", "create /soft", "setquota -n 20 /soft"});
  const int before = open_server().node_count();
  const std::string url = open_server().url();
  expect_refusal(run_briefly(url + "/hard", {"keys=uniform(95)"}), "hard quota of 100");
  expect_refusal(run_briefly(url + "/hard/below", {"load.clients=25"}), "hard quota of 100");
  expect_refusal(run_briefly(url + "/bytes", {"load.clients=25"}), "hard quota of 1000");
  expect_success(run_briefly(url + "/hard", {"keys=uniform(50)"}));
  const command_result soft = run_briefly(url + "/soft", {"keys=uniform(50)"});
  expect_success(soft);
  EXPECT_THAT(soft.json.at("provenance").at("preflight").dump(), HasSubstr("soft quota of 20"));
  EXPECT_EQ(open_server().node_count(), before);
}

TEST(server_quota, a_run_stops_when_other_clients_need_the_room) {
  open_server().execute({"create /filling", "setquota -B 100000 /filling"});
  const int before = open_server().node_count();
  const cli::scratch dir;
  cli::program run = start_long_run("contended", open_server().url() + "/filling", dir);
  ASSERT_TRUE(run.says("measuring")) << run.err();
  open_server().create({"/filling/data"}, std::string(91'000, 'x'));
  const cli::ended stopped = run.wait(std::chrono::seconds(60));
  EXPECT_NE(stopped.status, 0);
  EXPECT_THAT(stopped.out + stopped.err, HasSubstr("hard quota of 100000"));
  EXPECT_EQ(open_server().node_count(), before + 1);
}

}  // namespace
}  // namespace lockmark::zookeeper
