#include <gtest/gtest.h>

#include "harness/output/run/facts.hpp"
#include "harness/output/text/formats.hpp"

namespace lockmark::report {
namespace {

run_facts wait_facts_of(const json& content) {
  run_facts facts;
  add_wait_facts(stored::load_run(content), facts);
  return facts;
}

TEST(wait_sentence, names_the_slowest_attempts_only_if_they_waited_for_something_else) {
  json content = json::parse(R"({"waits": {"mean_ns": 2000000,
      "all": {"queued": 0.01, "held": 0.29, "releasing": 0, "free": 0.7},
      "slowest": {"queued": 0, "held": 0.9, "releasing": 0, "free": 0.1}}})");
  const std::string usual = "2.0 ms on average: 70 % with the key free, 29 % behind a holder";
  EXPECT_EQ(wait_facts_of(content).wait.lines.at(0).content.text,
            usual + "; for the slowest 1 %, 90 % behind a holder");
  content["waits"]["slowest"] = content["waits"]["all"];
  EXPECT_EQ(wait_facts_of(content).wait.lines.at(0).content.text, usual);
}

TEST(wait_facts, are_empty_for_a_run_of_an_older_format) {
  const run_facts f = wait_facts_of(json::object());
  for (const fact& each : {f.wait, f.bottleneck, f.hang, f.requests, f.lone_requests,
                           f.handoff_requests, f.commands, f.resources, f.nodes, f.server_cpu})
    EXPECT_TRUE(each.lines.empty());
}

TEST(wait_facts, list_the_most_frequent_commands_first) {
  const json content = json::parse(R"({"cost_per_acquire": {"grants": 100,
      "server": {"commands": 301, "cmd.del": 100, "cmd.info": 1, "cmd.waitaof": 200}}})");
  EXPECT_EQ(wait_facts_of(content).commands.lines.at(0).content.text,
            "per grant, counted by the server: 2.00 waitaof, 1.00 del");
}

}  // namespace
}  // namespace lockmark::report
