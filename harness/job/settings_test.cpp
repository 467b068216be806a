#include "harness/job/settings.hpp"

#include <gmock/gmock.h>

#include <map>
#include <random>

#include "harness/job/job.hpp"

namespace lockmark::config {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

std::string draft_error(const std::string& yaml) {
  try {
    draft_job(yaml, "j.yaml");
  } catch (const config_error& error) {
    return error.what();
  }
  return "no error";
}

TEST(yaml_text, reads_like_the_original) {
  const job original = draft_job("load:\n  loop: open\nkeys: zipf(10, 0.5)\n", "j.yaml");
  for (const char* yaml : {
           "# comment\rload:\r  loop: open\rkeys: zipf(10, 0.5)\r",
           "load:\r\n  loop: open\r\nkeys: zipf(10,\u00a00.5)",
           "\ufeffload:\n  loop: OPEN\nkeys: Zipf(10, 0.5)\n",
       }) {
    EXPECT_EQ(draft_job(yaml, "j.yaml"), original) << yaml;
  }
  EXPECT_EQ(draft_job("options.a: 'b:\u00a0c'", "j.yaml").options.at("a"), "b:\u00a0c");
}

TEST(yaml_text, errors_name_the_damage_from_pasting) {
  EXPECT_EQ(draft_error("load:\n\tloop: open\n"),
            "j.yaml:2: is not valid YAML (indent with spaces, not tabs)");
  EXPECT_EQ(draft_error("```yaml\r\nload:\r\n  loop: open\r\n```\r\n"),
            "j.yaml:1: is not valid YAML (remove the code fence)");
  for (const char* yaml : {"hold:\u00a01ms", "hold:\u00a01ms\nwait: 1s\n"}) {
    EXPECT_THAT(draft_error(yaml), HasSubstr("j.yaml:1: is not valid YAML (replace the no-break"));
  }
  EXPECT_THAT(draft_error("load:\n\u00a0 loop: open\n"), HasSubstr("j.yaml:2: "));
}

TEST(yaml_merge, expands_templates_in_groups_and_lists) {
  const job j = draft_job(
      "defaults: &defaults\n  hold: 5ms\n  wait: 2s\n"
      "x-load: &load {clients: 3, instances: 2}\n"
      ".time: &time 7s\n"
      "wait: 3s\n"
      "<<: *defaults\n"
      "load: {<<: *load, clients: 4}\n"
      "lease: *time\n"
      "faults: [&first {do: kill, at: 1s}, {<<: *first, at: 2s}]\n",
      "j.yaml");
  EXPECT_EQ(print_distribution(j.hold), "5ms");
  EXPECT_EQ(j.wait, 3s);
  EXPECT_EQ(j.lease, 7s);
  EXPECT_EQ(j.clients_in_all(), 8u);
  EXPECT_EQ(j.faults.at("2.do"), "kill");
  EXPECT_EQ(j.faults.at("2.at"), "2s");
}

TEST(yaml_merge, prefers_own_keys_and_then_earlier_sources) {
  std::mt19937 random{1};
  for (int round = 0; round < 200; ++round) {
    std::map<std::string, std::string> wanted, read;
    std::string layers[3];
    for (int layer = 0; layer < 3; ++layer) {
      for (const char* key : {"a", "b", "c", "d"}) {
        if (random() % 2 == 0) continue;
        layers[layer] += fmt::format("{}: {}, ", key, layer);
        wanted.emplace(key, std::to_string(layer));
      }
    }
    const auto yaml = fmt::format("{{<<: [{{{}}}, {{{}}}], {}}}", layers[1], layers[2], layers[0]);
    for (const setting& s : read_settings(yaml, "j.yaml")) read[s.key] = s.text;
    ASSERT_EQ(read, wanted) << yaml;
  }
}

TEST(yaml_merge, does_not_hide_mistakes) {
  const std::pair<const char*, const char*> cases[] = {
      {"laod: &unused {clients: 2}", "laod.clients: is an unknown key"},
      {"base: &b {clients: 2}\nlaod: *b", "laod.clients: is an unknown key"},
      {"lese: &t 5s\nwait: *t", "lese: is an unknown key"},
      {"base: &b\n  lese: 5s\n<<: *b", "j.yaml:2: lese: is an unknown key"},
      {"<<: {wait: 1s, wait: 2s}", "wait: is given twice"},
      {"<<: {wait: 1s}\n<<: {hold: 2s}", "j.yaml:2: <<: is given twice"},
      {"<<: defaults", "<<: expected a mapping"},
      {"'<<': {wait: 1s}", "expected a key of ASCII letters"},
      {"load: &l {<<: *l}", "merges a mapping into itself"},
  };
  for (const auto& [yaml, error] : cases) EXPECT_THAT(draft_error(yaml), HasSubstr(error)) << yaml;
}

TEST(yaml_merge, expansion_is_bounded) {
  std::string exponential = "x-0: &a0 {}\n";
  for (int i = 1; i <= 14; ++i) {
    exponential +=
        fmt::format("x-{0}: &a{0} {{<<: [*a{1}, *a{1}, *a{1}, *a{1}, *a{1}]}}\n", i, i - 1);
  }
  EXPECT_THAT(draft_error(exponential + "<<: *a14"), HasSubstr("expands to more than the limit"));
  std::string repeated = fmt::format("x-text: &t {}\n", std::string(100'000, 'a'));
  for (int i = 0; i < 100; ++i) repeated += fmt::format("options.o{}: *t\n", i);
  EXPECT_THAT(draft_error(repeated), HasSubstr("expands to more than the limit"));
}

}  // namespace
}  // namespace lockmark::config
