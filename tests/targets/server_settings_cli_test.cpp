// Settings in local: targets, on real servers.
#include <gmock/gmock.h>

#include "deploy/local/ask.hpp"
#include "deploy/local/cluster.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

using testing::HasSubstr;

class server_settings : public testing::Test {
 protected:
  ended load(std::vector<std::string> command) {
    for (const char* setting : {"stop.duration=200ms", "stop.samples=1", "warmup=0s", "floor=0s"}) {
      command.insert(command.end(), {"--set", setting});
    }
    command.insert(command.end(), {"--out", (dir_ / "out").string()});
    return run(dir_.path(), command);
  }

  scratch dir_;
};

TEST_F(server_settings, are_applied_and_recorded) {
  const ended result =
      load({"run", "one_client", "--on", "local:redis?appendonly=yes&appendfsync=always"});
  ASSERT_TRUE(passed_or_noisy(result));
  EXPECT_THAT(result.out, HasSubstr("appendfsync=always"));
  const nlohmann::json saved = read_json(only_folder(dir_ / "out") / "run.json");
  EXPECT_EQ(saved.at("run").at("topology"), "redis?appendfsync=always&appendonly=yes");
  const nlohmann::json& server = saved.at("provenance").at("server");
  EXPECT_EQ(server.at("server.setting.appendonly"), "yes");
  EXPECT_EQ(server.at("server.durability"), "each change");
}

TEST_F(server_settings, make_separate_rows_of_a_table) {
  const ended result = load({"table", "--on", "local:redis", "--on", "local:redis?appendonly=yes",
                             "--locks", "redis/lua", "--scenarios", "one_client", "--repeat", "1"});
  ASSERT_TRUE(passed_or_noisy(result));
  EXPECT_THAT(read_text(dir_ / "out/table.csv"),
              testing::AllOf(HasSubstr(",redis,"), HasSubstr(",redis?appendonly=yes,"),
                             HasSubstr(",none,"), HasSubstr(",all but 1 s,")));
}

TEST_F(server_settings, survive_a_restart) {
  local::cluster redis = local::cluster::start("redis?maxclients=123");
  redis.restart("redis");
  EXPECT_THAT(local::answer_of({"INFO clients\r\n", local::judge_bulk}, redis.servers()[0].port,
                               local::patience),
              HasSubstr("maxclients:123\r"));
}

TEST_F(server_settings, that_the_server_rejects_or_changes_end_the_command_with_its_message) {
  const std::pair<const char*, const char*> cases[] = {
      {"local:redis?appendonly=maybe", "reported \"argument must be 'yes' or 'no'\""},
      {"local:etcd?no-such-flag=1", "reported \"flag provided but not defined: -no-such-flag\""},
      {"local:postgres?deadlock_timeout=soon", "invalid value for parameter \"deadlock_timeout\""},
      {"local:mysql?innodb_flush_log_at_trx_commit=9", "unsigned value 9 adjusted to"}};
  for (const auto& [target, message] : cases) {
    const ended result = load({"run", "one_client", "--on", target});
    EXPECT_EQ(result.status, 2) << target;
    EXPECT_THAT(result.err, HasSubstr(message));
    EXPECT_THAT(result.err, HasSubstr("correct or remove the setting"));
  }
}

}  // namespace
}  // namespace lockmark::cli
