#include "harness/output/run/hold_timeline.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <numeric>

#include "harness/base/lists.hpp"
#include "harness/output/sheet/parts.hpp"
#include "harness/output/text/formats.hpp"

namespace lockmark::report {
namespace {

// Each of these clients holds the key for one second, one after the other.
json run_with_holders(const std::vector<int>& clients) {
  json log{{"which", "first"}, {"key", 3}};
  for (std::size_t i = 0; i < clients.size(); ++i) {
    log["client"].push_back(clients[i]);
    log["granted_ns"].push_back(i * 1'000'000'000);
    log["release_sent_ns"].push_back((i + 1) * 1'000'000'000);
  }
  return {{"run", {{"clients_per_instance", 1}}}, {"safety", {{"holds", json::array({log})}}}};
}

void overlap_with_next(json& content, std::size_t hold) {
  json& log = content["safety"]["holds"][0];
  const double from_ns = log["release_sent_ns"][hold];
  log["release_sent_ns"][hold] = from_ns + 5e8;
  log["overlaps"].push_back({{"from_ns", from_ns}, {"to_ns", from_ns + 5e8}});
}

std::string lane_names(const json& content, std::size_t most) {
  return joined(hold_timeline(stored::load_run(content), most).lanes, &timeline_lane::name);
}

TEST(hold_timeline, has_a_lane_for_each_client_in_order) {
  json content = run_with_holders({5, 0, 5});
  content["run"]["clients_per_instance"] = 4;
  EXPECT_EQ(lane_names(content, 8), "instance 1 client 1, instance 0 client 0");
  EXPECT_FALSE(has_span(hold_timeline(stored::load_run(content), 8), span_kind::overlap));
}

TEST(hold_timeline, shows_the_fault_and_the_overlap_on_both_lanes) {
  json content = run_with_holders({0, 1});
  overlap_with_next(content, 0);
  content["faults"] = json::parse(R"([{"kind": "pause_holder", "at_s": 0.5, "for_s": 1},
                                      {"kind": "kill_master", "at_s": 60, "for_s": 1}])");
  EXPECT_THAT(timeline_text(hold_timeline(stored::load_run(content), 8), 40),
              testing::StartsWith("holder paused        ~~~~~~~~~~~~\n"
                                  "instance 0     ============XXXXXX\n"
                                  "instance 1                 XXXXXX======\n"));
}

TEST(hold_timeline, keeps_the_lanes_of_overlapping_clients) {
  std::vector<int> clients(100);
  std::iota(clients.begin(), clients.end(), 0);
  json content = run_with_holders(clients);
  overlap_with_next(content, 70);
  EXPECT_EQ(lane_names(content, 3), "instance 70, instance 71, 98 other clients");
}

TEST(hold_timeline, draws_an_example_of_an_older_run) {
  json content = json::parse(R"({"safety": {"examples": [{"certain": true, "overlap_ns": 4,
      "first": {"client": 1, "granted_ns": -9, "release_sent_ns": 9},
      "second": {"client": 2, "granted_ns": 5, "release_sent_ns": 20}}]}})");
  EXPECT_TRUE(has_span(hold_timeline(stored::load_run(content), 8), span_kind::overlap));
  content["safety"]["examples"][0]["certain"] = false;
  EXPECT_EQ(lane_names(content, 8), "");
}

TEST(hold_timeline, accepts_a_damaged_run) {
  EXPECT_EQ(lane_names(json::object(), 8), "");
  json content = run_with_holders({0, 1, 2});
  json& log = content["safety"]["holds"][0];
  log["granted_ns"].erase(1);
  EXPECT_EQ(lane_names(content, 8), "instance 0, instance 1");
  log["client"] = "none";
  EXPECT_THROW(lane_names(content, 8), json::exception);
}

}  // namespace
}  // namespace lockmark::report
