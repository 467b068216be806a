#include "harness/job/stages.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <utility>
#include <vector>

#include "harness/job/connections.hpp"
#include "harness/job/job.hpp"

namespace lockmark::config {
namespace {

job job_with_stages(const std::string& stages) {
  return parse_job("load:\n  loop: open\n  rate: 10/s\n  stages: " + stages + "\n", "job.yaml");
}

TEST(load_stages, of_a_closed_loop_have_their_target_of_clients_at_their_end) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 50; ++round) {
    const std::uint64_t up = 1 + (random() % 40);
    const std::uint64_t down = random() % up;
    const char* const unit = std::array{"", "clients", " VUs"}.at(random() % 3);
    const job staged = parse_job(fmt::format("load: {{instances: 3, stages: [{{duration: 2s, "
                                             "target: {}{}}}, {{duration: 1s, target: {}}}]}}",
                                             up, unit, down),
                                 "job.yaml");
    EXPECT_EQ(parse_job(print_job(staged), "again.yaml"), staged);
    EXPECT_EQ(staged.clients, (up + 2) / 3);
    const stage_list list = stages_of(staged);
    for (std::uint64_t rank = 0; rank < staged.clients_in_all(); ++rank) {
      EXPECT_EQ(list.next_active(rank, {}).has_value(), rank < up);
      EXPECT_EQ(list.next_active(rank, list.length()).has_value(), rank < down);
    }
  }
}

TEST(load_stages, ramp_from_the_previous_rate_and_step_with_no_duration) {
  const job staged = job_with_stages(
      "[{duration: 2s, target: 30/s}, {duration: 0s, target: 100/s}, {duration: 1s, target: 0}]");
  const stage_list list = stages_of(staged);
  ASSERT_EQ(list.stages.size(), 2U);
  EXPECT_EQ(list.stages[0].from_per_s, 10);
  EXPECT_EQ(list.stages[1].start, std::chrono::seconds{2});
  EXPECT_EQ(list.stages[1].from_per_s, 100);
  EXPECT_DOUBLE_EQ(list.mean_per_s(), 30);
  EXPECT_EQ(parse_job(print_job(staged), "again.yaml"), staged);
}

TEST(load_stages, errors_name_the_key_and_the_cause) {
  const std::vector<std::pair<std::string, std::string>> wrong{
      {"[{duration: 2s}]", "load.stages.1.target: is required"},
      {"[{duration: 2, target: 5/s}]", "load.stages.1.duration: expected a duration"},
      {"[{duration: 2s, target: 5/s, vus: 3}]", "load.stages.1.vus: unknown key"},
      {"[{duration: 0s, target: 5/s}]", "offers no load"}};
  for (const auto& example : wrong) {
    EXPECT_THAT([&] { job_with_stages(example.first); },
                testing::ThrowsMessage<config_error>(testing::HasSubstr(example.second)));
  }
}

TEST(connection_modes, print_as_they_are_written_and_reject_bad_sizes) {
  for (const char* text : {"auto", "per_client", "shared", "pool(8)"}) {
    EXPECT_EQ(print_connections(*parse_connections(text)), text);
  }
  for (const char* text : {"pool", "pool(0)", "pool(-1)", "pool(2, 3)", "shared(2)", ""}) {
    EXPECT_FALSE(parse_connections(text)) << text;
  }
}

}  // namespace
}  // namespace lockmark::config
