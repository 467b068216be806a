#include "harness/job/redaction.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/job/job.hpp"

namespace lockmark::config {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char* with_secrets =
    "stop: {duration: 1s}\n"
    "options: {server: 'redis://u:hunter2@h', password: 1234, region: hunter2, kind: fair,"
    " pause: 5ms, version: 5.0.0-beta.2}\n"
    "faults:\n"
    "  - {do: run, at: 1s, for: 1s, command: mysql -phunter2, undo: PASS=hunter2 fix}\n"
    "  - {do: kill, who: holder, at: 2s}\n";

// A stored job can be read, keeps everything else, and is refused for running.
TEST(redaction, a_stored_job_can_be_read) {
  const job whole = parse_job(with_secrets, "x.yaml");
  const std::string stored = print_job(redacted(whole));
  EXPECT_THAT(stored, Not(HasSubstr("hunter2")));
  const job read = parse_job(stored, "stored.yaml");
  EXPECT_EQ(read, redacted(whole));
  EXPECT_EQ(redacted(read), read);
  EXPECT_EQ(read.faults.at("1.command"), "mysql ***");
  EXPECT_EQ(read.faults.at("1.undo"), "***");
  for (const auto& [key, text] : whole.faults) {
    if (key.starts_with("2.")) {
      EXPECT_EQ(read.faults.at(key), text) << key;
    }
  }
  EXPECT_EQ(read.options.at("server"), "redis://u:***@h:6379");
  EXPECT_EQ(read.options.at("kind"), "fair");
  EXPECT_EQ(read.options.at("pause"), "5ms");
  EXPECT_EQ(read.options.at("version"), "5.0.0-beta.2");
  EXPECT_THAT(hidden_keys(read),
              testing::ElementsAre("faults.1.command", "faults.1.undo", "options.password",
                                   "options.region", "options.server"));
  EXPECT_THAT(hidden_keys(whole), testing::IsEmpty());
}

TEST(redaction, a_stored_command_line_has_no_free_text) {
  using words = std::vector<std::string>;
  const std::pair<words, words> cases[] = {
      {{"--set", "options.region=hunter2"}, {"--set", "options.region=***"}},
      {{"--set=options.api-key=hunter2"}, {"--set=options.api-key=***"}},
      {{"--launch", "sshpass -p hunter2", "a/job.yaml"}, {"--launch", "sshpass ***", "a/job.yaml"}},
      {{"--launch=sshpass -p hunter2"}, {"--launch=sshpass ***"}},
      {{"--on", "memory:", "Server=h;Tenant=hunter2"}, {"--on", "memory:", "***"}},
      {{"--columns", "time=ts:ms, where=\"a:b\":\"hunter,2\"|x,key=@id"},
       {"--columns", "time=ts:ms, where=\"a:b\":***,key=@id"}}};
  for (const auto& [given, stored] : cases) EXPECT_EQ(redacted_arguments(given), stored);
  const words open{"--set", "options.release=del", "--set=options.size=64KiB", "--set",
                   "options.share=0.5", "--set", "options.fencing_tokens=true"};
  EXPECT_EQ(redacted_arguments(open), open);
}

TEST(redaction, words_of_a_command_line) {
  const std::pair<const char*, const char*> cases[] = {
      {"run", "run"},
      {"--on", "--on"},
      {"hold=exp(1ms)", "hold=exp(1ms)"},
      {"redis://u:hunter2@h", "redis://u:***@h:6379"},
      {"--on=redis://u:hunter2@h", "--on=redis://u:***@h:6379"},
      {"--on=exec:lock hunter2", "--on=exec:lock ***"},
      {"exec:lock hunter2", "exec:lock ***"},
      {"redis://u:hunter2", "***"},
      {"http://u:hunter2@gateway:9091", "***"},
      {"u:hunter2@h", "***"},
      {"faults.1.command=ssh hunter2", "faults.1.command=ssh ***"},
      {"--set=faults.1.undo=ssh hunter2", "--set=faults.1.undo=ssh ***"},
      {"--set=command_timeout=1s", "--set=command_timeout=1s"},
      {"commands_per_acquire", "commands_per_acquire"},
      {"faults.1.command ssh hunter2", "***"},
      {"options.fencing_tokens=true", "options.fencing_tokens=true"},
      {"options.defect=late_grant", "options.defect=late_grant"},
      {"options.access_key=hunter2", "options.access_key=***"},
      {"options.token_file=/run/token", "options.token_file=/run/token"},
      {"client=redisson@3.45.1", "client=redisson@3.45.1"},
      {"--client=redis-py@5", "--client=redis-py@5"},
      {"hunter2@10.0.0.1", "***"},
      {"hunter2@db1", "***"},
      {"password=hunter@2", "password=***"},
      {"options.token=1", "options.token=***"},
      {"tcp://:hunter2@h:1,[::1]:2/a/b", "tcp://:***@h:1,[::1]:2/a/b"},
      {"redis://h?tls=yes&ca=a hunter2", "***"},
      {"options.password=hunter2", "options.password=***"},
      {"options.server=redis://u:hunter2@h", "options.server=redis://u:***@h:6379"},
      {"on=exec:lock hunter2 hold=1ms", "on=exec:lock ***"},
      {"hold=1ms on=exec:lock hunter2", "hold=***"},
      {"hold=1ms faults.1.command='ssh hunter2'", "hold=***"},
      {"redis://h?password=hunter2", "***"},
      {"redis://hunter2@h", "redis://***@h:6379"},
      {"mysql://h/db;password=hunter2", "mysql://h:3306/***"},
      {"password=hunter2", "password=***"},
      {"--password=hunter2", "--password=***"},
      {"-phunter2", "-p***"},
      {"--on=host=h password=hunter2", "--on=host=h password=***"},
      {"User ID=u;Pwd=hunter2;", "User ID=u;Pwd=***"},
      {"h:1,password=hunter2", "h:1,password=***"},
  };
  for (const auto& [word, shown] : cases) EXPECT_EQ(redacted_argument(word), shown) << word;
}

TEST(redaction, the_name_of_an_operation_is_not_a_secret) {
  const std::vector<std::string> words{"operations.refresh_token.hold=1ms,2ms",
                                       "--set=operations.reset_password.weight=2",
                                       "hold=1ms operations.undo.hold=2ms",
                                       "refresh_token.p99<=5ms",
                                       "stale_tokens>=1",
                                       "--tolerate=bypass.success_rate=5%"};
  EXPECT_EQ(redacted_arguments(words), words);
  for (const char* word : {"operations.pay.password=hunter2", "options.secret.rate=hunter2",
                           "app.secret.key=hunter2", "operations.token.hold=1ms pwd=hunter2"}) {
    EXPECT_THAT(redacted_argument(word), Not(HasSubstr("hunter2")));
  }
}

TEST(redaction, a_password_in_several_words) {
  using words = std::vector<std::string>;
  EXPECT_EQ(redacted_arguments({"password=a", "b", "--lock", "x", "--password", "c"}),
            (words{"password=***", "***", "--lock", "x", "--password", "***"}));
  EXPECT_EQ(redacted_arguments({"--set", "options.password=a", "contended"}).back(), "contended");
}

// Errors quote the user's input.
TEST(redaction, quotes_in_errors_have_no_logins) {
  EXPECT_EQ(in_quotes("redis://u:hunter2@h"), "'redis://u:***@h'");
}

}  // namespace
}  // namespace lockmark::config
