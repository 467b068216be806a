// Apache Otava itself reads the CSV of a gate history. deploy/schema/build installs it.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

// No session has a hand-off time, and only some have a p99, as in a mix of quick and full gates.
TEST(otava, finds_the_commit_that_made_the_lock_slower) {
  const scratch dir;
  std::ofstream history(dir / "history.jsonl");
  for (int i = 0; i < 30; ++i) {
    nlohmann::json values{{"acquire_p50", (i < 18 ? 1e6 : 1.5e6) + 1e4 * (i % 3)}};
    if (i % 4 == 1) values["acquire_p99"] = 5e6;
    const nlohmann::json record{{"time", fmt::format("2026-11-{:02}T10:00:00Z", i + 1)},
                                {"commit", fmt::format("commit{}", i)},
                                {"candidate_values", values}};
    history << record << '\n';
  }
  history.close();
  std::ofstream(dir / "otava.csv")
      << run(dir.path(), {"report", dir / "history.jsonl", "--format", "csv"}).out;
  std::ofstream(dir / "otava.yaml") << fmt::format(
      "tests:\n  gate:\n    type: csv\n    file: {}\n    time_column: time\n    attributes: "
      "[commit]\n"
      "    metrics: [acquire_p50, acquire_p99, handoff_p50]\n",
      (dir / "otava.csv").string());

  const std::string output =
      output_of({"sh", std::filesystem::absolute("build/schema/otava/check"), "analyze", "gate",
                 "--config-file", dir / "otava.yaml", "--since", "2026-10-01", "--until",
                 "2027-01-01", "--output", "json"},
                dir.path());
  const auto changes = nlohmann::json::parse(output).at("gate");
  ASSERT_EQ(changes.size(), 1U) << output;
  EXPECT_EQ(changes[0].at("time"), 1'795'082'400);  // the session of commit18
  EXPECT_THAT(changes[0].dump(), testing::HasSubstr("acquire_p50"));
}

}  // namespace
}  // namespace lockmark::cli
