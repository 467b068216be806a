// A server with a read-only root, few four-letter words, and limits on session timeouts.
#include "drivers/zookeeper/zookeeper.hpp"
#include "tests/zookeeper/test_server.hpp"

namespace lockmark::zookeeper {
namespace {

using testing::HasSubstr;

const std::string admin_login = "addauth digest admin:admin";

const test_server& restricted_server() {
  static const test_server server = [] {
    test_server started(
        "4lw.commands.whitelist=srvr\nminSessionTimeout=6000\nmaxSessionTimeout=8000\n");
    started.execute({admin_login, "create /app", "setAcl / world:anyone:r,auth::cdrwa"});
    return started;
  }();
  return server;
}

std::string user_url() {
  return "zookeeper://tester:PASSWORD@" + restricted_server().address();
}

TEST(restricted, a_writable_chroot_or_prefix_is_enough) {
  const int before = restricted_server().node_count();
  const std::string url = restricted_server().url();
  expect_success(run_briefly(url + "/app"));
  expect_success(run_briefly(url, {"prefix=/app"}));
  expect_refusal(run_briefly(url), "no permission to create /lockmark.");
  expect_refusal(run_briefly(url + "/ap"), "no permission to create /ap.");
  EXPECT_EQ(restricted_server().node_count(), before);
}

TEST(restricted, denied_words_are_unchecked_and_clamped_timeouts_are_still_found) {
  const std::string url = restricted_server().url() + "/app";
  const command_result doctor = run_doctor(url, {"session_timeout=2s"});
  EXPECT_EQ(checks_with(doctor, "failed"), "");
  EXPECT_THAT(checks_with(doctor, "unchecked"), HasSubstr("conf to 4lw.commands.whitelist"));
  EXPECT_THAT(checks_with(doctor, "warning"), HasSubstr("the servers grant 6000 ms"));
  const nlohmann::json run = run_briefly(url).json;
  EXPECT_TRUE(run.at("cost_per_acquire").at("server_commands_per_grant").is_null());
  EXPECT_EQ(run.at("provenance").at("server").at("server.session_timeout_min"), "6000ms");
  EXPECT_EQ(run.at("provenance").at("server").at("server.session_timeout_max"), "8000ms");
}

TEST(restricted, every_lock_runs_with_the_permissions_that_doctor_prints) {
  const command_result denied = run_doctor(user_url(), {"prefix=least:"});
  EXPECT_THAT(checks_with(denied, "failed"), HasSubstr("no permission to create /least:lockmark"));
  auto lines = denied.json.at("permissions").get<arguments>();
  lines.insert(lines.begin(), admin_login);
  restricted_server().execute(lines);
  const int before = restricted_server().node_count();
  for (const lock_kind& lock : kinds()) {
    SCOPED_TRACE(lock.name);
    const arguments settings{"prefix=least:", fmt::format("lock={}", lock.name)};
    const command_result doctor = run_doctor(user_url(), settings);
    EXPECT_EQ(checks_with(doctor, "failed"), "");
    EXPECT_EQ(doctor.json.at("permissions"), denied.json.at("permissions"));
    expect_success(run_briefly(user_url(), settings));
    EXPECT_EQ(restricted_server().node_count(), before);
  }
  EXPECT_EQ(run_clean(user_url(), {"--prefix", "least:"}).status, 0);
  expect_refusal(run_briefly(restricted_server().url(), {"prefix=least:"}),
                 "no permission to create");
}

TEST(restricted, each_printed_permission_is_needed) {
  arguments lines{admin_login, "addauth digest tester:PASSWORD"};
  for (const char* rights : {"dr", "cr", "cd"})
    lines.push_back(fmt::format(R"(create /{0}:lockmark "" auth::{0})", rights));
  restricted_server().execute(lines);
  expect_refusal(run_briefly(user_url(), {"prefix=dr:"}), "no permission to create");
  EXPECT_THAT(checks_with(run_doctor(user_url(), {"prefix=cr:"}), "failed"),
              HasSubstr("no permission to remove"));
  EXPECT_THAT(run_clean(user_url(), {"--prefix", "cd:"}).err, HasSubstr("no permission to list"));
}

}  // namespace
}  // namespace lockmark::zookeeper
