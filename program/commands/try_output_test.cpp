#include "program/commands/try_output.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/output/testing/edited.hpp"
#include "harness/output/testing/rendered.hpp"

namespace lockmark::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

report::recorded_run paused_run(bool is_violated) {
  run::sample_run s;
  s.r.found.certain_violations = is_violated ? 1 : 0;
  report::json content = run::to_json(s.r);
  content.merge_patch(report::json::parse(R"({
    "faults": [{"kind": "pause_holder", "at_s": 0.5, "for_s": 3, "recovery_ns": 1500000000}],
    "safety": {"holds": [{"key": 0, "client": [2, 0, 1], "granted_ns": [0, 2e9, 3.5e9],
                          "release_sent_ns": [2e9, 3.5e9, 5e9]}]}})"));
  if (is_violated) {
    report::json& log = content["safety"]["holds"][0];
    log["release_sent_ns"][0] = 3.5e9;
    log["overlaps"].push_back({{"from_ns", 2e9}, {"to_ns", 3.5e9}});
  }
  return {"run", content};
}

TEST(try_output, fits_one_screen_and_has_a_picture_of_each_scene) {
  const auto demo = try_output({paused_run(true), paused_run(true), paused_run(false)}, "next");
  const std::string text = render(demo, "text", {80, {}, true});
  EXPECT_LE(std::ranges::count(text, '\n'), 21) << text;
  report::expect_lines_fit(text, 80);
  EXPECT_THAT(text, AllOf(HasSubstr("DEL: NOT HELD\n   client A  ==="), HasSubstr("XXX"),
                          HasSubstr("resource: held\n"), HasSubstr("outlives its lease"),
                          testing::EndsWith(": next\n")));
  EXPECT_THAT(render(demo, "html"), AllOf(HasSubstr("<h1>How a Redis lock"),
                                          HasSubstr("<i class=both"), HasSubstr("<i class=fault")));
  EXPECT_EQ(exit_status_of(demo), 0);
}

TEST(try_output, explains_only_what_happened) {
  report::recorded_run run = paused_run(false);
  EXPECT_THAT(render(try_output({run}, "next"), "text"),
              AllOf(HasSubstr("not the usual result"), Not(HasSubstr("lease expired"))));
  report::edited(run).content["run"].update({{"complete", false}, {"status", "interrupted"}});
  EXPECT_THAT(render(try_output({run}, "next"), "text", {80, {}, true}),
              AllOf(HasSubstr("UNDECIDED"), Not(HasSubstr("next"))));
}

}  // namespace
}  // namespace lockmark::cli
