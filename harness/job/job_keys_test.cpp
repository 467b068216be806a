#include "harness/job/job_keys.hpp"

#include <gmock/gmock.h>

#include <type_traits>

#include "harness/base/glob.hpp"
#include "harness/job/redaction.hpp"

namespace lockmark::config {
namespace {

static_assert(!std::is_constructible_v<job_key, option<job>>);
static_assert(!std::is_constructible_v<job_key, option<job>, key_comparison, key_replacement,
                                       key_planning, key_saving>);

job job_with_keys(std::vector<std::string> set) {
  return parse_job("stop.duration: 1s", "j.yaml", set);
}

TEST(job_keys, a_group_handles_its_members) {
  EXPECT_EQ(find_job_key("faults.1.at")->name, "faults.*");
  EXPECT_EQ(find_job_key("wait")->name, "wait");
  EXPECT_EQ(find_job_key("load"), nullptr);
}

TEST(job_keys, declare_what_resolving_a_job_replaces) {
  const std::string yaml =
      "load: {loop: partly_open, rate: 5/s, cycles: 3, think: 1ms, backlog: 5}\n"
      "stop: {samples: 7, owner_changes: 7, duration: 7s, at_most: 7m}\n";
  const std::pair<key_replacement, std::string> cases[] = {
      {key_replacement::by_burst, "load.burst: 50"},
      {key_replacement::by_trace, "trace.file: t.csv"},
      {key_replacement::by_stages, "load.stages: [{duration: 1s, target: 9/s}]"}};
  for (const auto& [by, line] : cases) {
    const job written = draft_job(yaml + line, "j.yaml");
    const job resolved = parse_job(yaml + line, "j.yaml");
    for (const job_key& key : job_keys()) {
      if (key.write(written) == key.write(resolved)) continue;
      EXPECT_TRUE(key.is_replaced(by)) << key.name << " with " << line;
    }
  }
  EXPECT_TRUE(matches_any(keys_replaced(key_replacement::by_search), "load.stages.1.target"));
  EXPECT_FALSE(matches_any(keys_replaced(key_replacement::by_search), "hold"));
}

TEST(job_keys, name_the_first_reason_against_planned_cycles) {
  EXPECT_EQ(key_that_needs_calls(job_with_keys({})), "");
  EXPECT_EQ(key_that_needs_calls(job_with_keys({"holder=careful", "renew=true"})), "renew");
  EXPECT_EQ(key_that_needs_calls(
                job_with_keys({"workload=transaction", "keys=uniform(9)", "keys_per_attempt=2"})),
            "keys_per_attempt");
  EXPECT_EQ(
      key_that_needs_calls(job_with_keys({"load.stages.1.duration=1s", "load.stages.1.target=4"})),
      "load.stages");
}

TEST(job_keys, a_url_is_hidden_by_its_declaration) {
  for (const job_key& key : job_keys()) {
    if (key.content != key_content::target_url) continue;
    const std::string setting = key.name + "=mysql://u:hunter2@127.0.0.1/db";
    job secret = default_job();
    apply_set(secret, setting);
    EXPECT_THAT(hidden_keys(redacted(secret)), testing::ElementsAre(key.name));
    EXPECT_THAT(redacted_setting(setting), testing::Not(testing::HasSubstr("hunter2")));
  }
}

}  // namespace
}  // namespace lockmark::config
