// The requests of planned cycles, and the checks of an adapter's reports.
#include "drivers/exec/cycle_wire.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <random>

#include "drivers/exec/wire.hpp"

namespace lockmark::exec {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

constexpr time_point plan_epoch{7s};

// The first problem with these events, after cycles 1 and 2 were sent to client 0 at 1 ms. In an
// open plan, they are due at 2 ms.
std::string problem_in(std::string_view events, bool is_open = false) {
  const auto report = read_line(fmt::format(R"({{"id":1,"until":5,"events":[{}]}})", events));
  if (!report) return report.error().sentence;
  cycle_rules rules(2, is_open);
  for (const std::uint64_t id : {1U, 2U}) {
    rules.sent({.id = id, .due = plan_epoch + 2ms}, plan_epoch + 1ms);
  }
  for (const reported_event& e : report->events) {
    const cycle_event event{e.what, e.client, plan_epoch + e.since_epoch, e.value, e.ending};
    std::string problem = rules.problem_with(event, plan_epoch + 9ms);
    if (!problem.empty()) return problem;
  }
  return {};
}

std::string meaning_of(const std::string& line) {
  const auto report = read_line(line);
  if (!report) return report.error().sentence;
  std::string text = fmt::format("{} {}", report->id, report->until.count());
  for (const reported_event& e : report->events) {
    text += fmt::format(" {} {} {} {}", static_cast<int>(e.what), e.client, e.since_epoch.count(),
                        e.value);
  }
  return text;
}

// A leading space sends the line to the JSON parser.
TEST(cycle_reports, mean_the_same_with_and_without_white_space) {
  const std::vector<std::string> odd{"2",   "7",          "00",
                                     "01",  "-1",         "1.0",
                                     "",    "4294967295", "18446744073709551615",
                                     "1,1", "{}",         "18446744073709551616"};
  std::seed_seq seed{3};
  std::mt19937 random(seed);
  const auto value = [&] {
    return random() % 16 == 0 ? odd[random() % odd.size()] : std::to_string(random() % 7);
  };
  for (int round = 0; round < 2000; ++round) {
    std::string line = fmt::format(R"({{"id":{},"until":{},"events":[)", value(), value());
    for (auto left = random() % 3 * 4; left > 0; --left) line += value() + (left > 1 ? "," : "");
    line += random() % 16 == 0 ? "]}]" : "]}";
    ASSERT_EQ(meaning_of(line), meaning_of(" " + line)) << line;
  }
}

TEST(cycle_requests, are_json_with_times_since_the_epoch) {
  const cycle_plan plan{true, 30s, 1s, {{1ms, 2ms}, {3ms}}};
  EXPECT_EQ(nlohmann::json::parse(plan_line(4, plan, plan_epoch)), nlohmann::json::parse(R"(
      {"op":"plan", "id":4, "epoch_ms":7000, "open":true, "lease_ms":30000, "grace_ms":1000,
       "retry_ns":[[1000000, 2000000], [3000000]]})"));
  const std::vector<planned_cycle> cycles{{17, 3, 5us, plan_epoch + 9us, 0, 1ms, 500ms, true},
                                          {18, 0, {}, plan_epoch, 1, {}, 1ns, false}};
  cycle_format format{false, plan_epoch, [](std::uint32_t key) { return key == 0 ? "k" : "\"\n"; }};
  EXPECT_EQ(nlohmann::json::parse(cycles_line(5, cycles, cycle_order::discard, format)),
            nlohmann::json::parse(R"({"op":"cycles", "id":5, "discard":true, "cycles":
                [[17, 3, 5000, "k", 1000000, 500, true], [18, 0, 0, "\"\n", 0, 1, false]]})"));
  format.is_open = true;
  EXPECT_THAT(cycles_line(6, cycles, cycle_order::go_on, format), HasSubstr("[[17,-1,9000,"));
}

TEST(cycle_reports, carry_tokens_and_exceptions) {
  const auto report = read_line(R"({"id":1, "until":5, "events":[1,0,2,18446744073709551615,
      5,1,3,{"outcome":"doubt", "why":"lost", "error":"boom", "trace":"a\nb"}, 6,-1,4,9]})");
  ASSERT_TRUE(report);
  ASSERT_THAT(report->events, testing::SizeIs(3));
  EXPECT_EQ(report->events[0].value, UINT64_MAX);
  EXPECT_TRUE(report->events[1].ending.in_doubt());
  EXPECT_EQ(report->events[1].thrown.trace, "a\nb");
}

// A parser that takes quadratic time would need many minutes.
TEST(cycle_reports, may_have_as_many_refusals_as_a_batch_has_cycles) {
  std::string line = R"({"id":1,"until":5,"events":[)";
  for (int i = 0; i < 50'000; ++i) line += R"(0,0,1,1,2,0,2,{"outcome":"refused","why":"busy"},)";
  const auto report = read_line(line + "3,0,3,0]}");
  ASSERT_TRUE(report);
  EXPECT_EQ(report->events.size(), 100'001U);
}

TEST(cycle_reports, may_have_whole_failed_and_skipped_cycles) {
  EXPECT_EQ(problem_in("0,0,1000000,1, 1,0,1000001,0, 4,0,1000001,0, 5,0,1000002,0, 6,7,5,2"), "");
  EXPECT_EQ(problem_in(R"(0,1,2000000,2, 2,1,2000001,{"outcome":"refused","why":"busy"},
                          3,1,2000002,0, 0,1,2000003,1)",
                       true),
            "");
}

TEST(cycle_reports, that_could_distort_a_result_are_refused) {
  const std::vector<std::pair<const char*, const char*>> cases{
      {"0,0,1000000", "four values"},
      {"7,0,1000000,1", "from 0 to 6"},
      {"0,0,1000000.5,1", "whole nanoseconds"},
      {"0,2,1000000,1", "below 2"},
      {"0,1,1000000,1", "cycle 1 of client 0"},
      {"0,0,1000000,3", "unknown"},
      {"6,0,1,1, 0,0,1000000,1", "twice"},
      {"0,0,5,1", "before it was sent"},
      {"0,0,99000000,1", "in the future"},
      {"0,0,1000000,1, 4,0,1000001,0", R"("releasing" after "start")"},
      {"0,0,1000000,1, 1,0,1000001,0, 0,0,1000002,2", R"("start" after "granted")"},
      {"0,0,1000000,1, 1,0,999999,0", "earlier than its previous"},
      {R"(0,0,1000000,1, 2,0,1000001,{"outcome":"granted"})", "refused or doubt"}};
  for (const auto& [events, problem] : cases) EXPECT_THAT(problem_in(events), HasSubstr(problem));
  EXPECT_THAT(problem_in("0,0,1500000,1", true), HasSubstr("before it was sent or due"));
  EXPECT_NE(cycle_rules::problem_with_until(plan_epoch, plan_epoch + 1ms, plan_epoch + 2ms), "");
  EXPECT_NE(cycle_rules::problem_with_until(plan_epoch + 1s, plan_epoch, plan_epoch + 2ms), "");
}

// The replay relies on this: it has no checks of its own.
TEST(cycle_reports, never_let_a_client_release_without_a_grant) {
  std::mt19937 random(65);  // NOLINT(bugprone-random-generator-seed)
  int accepted_releases = 0;
  for (int round = 0; round < 200; ++round) {
    cycle_rules rules(1, false);
    bool holds = false;
    for (std::uint64_t id = 0; id < 100; ++id) {
      rules.sent({.id = id}, plan_epoch);
      const auto what = static_cast<cycle_event::type>(random() % 7);
      if (!rules.problem_with({what, 0, plan_epoch, id}, plan_epoch).empty()) continue;
      if (what == cycle_event::type::skipped) continue;
      EXPECT_EQ(holds, what == cycle_event::type::releasing);
      accepted_releases += holds ? 1 : 0;
      holds = what == cycle_event::type::granted;
    }
  }
  EXPECT_GT(accepted_releases, 100);
}

}  // namespace
}  // namespace lockmark::exec
