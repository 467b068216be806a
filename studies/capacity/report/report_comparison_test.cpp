// The report of several studies.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/output/testing/rendered.hpp"
#include "studies/capacity/testing/made_up_findings.hpp"

namespace lockmark::capacity {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

nlohmann::ordered_json row_with_limit(const char* lock, double limit_per_s, bool is_required) {
  findings f = question(2000, "uniform(1000000)", "5ms");
  f.what.lock = lock;
  f.is_required = is_required;
  f.is_complete = true;
  f.search = search_with_limit(f, limit_per_s);
  probed& step = f.search.probes.emplace_back();
  step.what.rate_per_s = limit_per_s;
  stats::quantile_estimate& p99 = step.quantiles.emplace_back();
  p99.q = 0.99;
  p99.supported = true;
  p99.value.value_ns = 50'000'000;
  f.plan = make_plan(f, usual_block(f), nullptr);
  return study_json(f, {});
}

std::vector<nlohmann::ordered_json> two_rows(bool is_required = false) {
  return {row_with_limit("fast/lock", 10'000, is_required),
          row_with_limit("<b>slow/lock", 500, is_required)};
}

TEST(capacity_comparison, has_one_row_and_one_curve_for_each_study) {
  const report::output result = output_of(two_rows());
  const std::string text = report::render(result, "text", {80});
  EXPECT_THAT(text, AllOf(testing::StartsWith("YES for fast/lock on server. NO for <b>slow/lock"),
                          HasSubstr("* fast/lock on server  o <b>slow/lock on server"),
                          Not(testing::ContainsRegex("[^\n]{81}"))));
  EXPECT_THAT(report::render(result, "md"),
              AllOf(HasSubstr("| fast/lock on server | **YES** | 8,000/s |"),
                    HasSubstr("| server | 1 | 400/s | about 5 |")));
  EXPECT_THAT(report::render(result, "html"),
              AllOf(HasSubstr("verdict doubtful"), Not(HasSubstr("<b>slow"))));
  EXPECT_THAT(report::render(result, "csv"), AllOf(HasSubstr(",YES,"), HasSubstr(",NO,")));
  EXPECT_EQ(result.cases.size(), 2U);
}

TEST(capacity_comparison, fails_a_requirement_if_any_answer_is_no) {
  EXPECT_EQ(report::exit_status_of(output_of(two_rows())), 0);
  EXPECT_EQ(report::exit_status_of(output_of(two_rows(true))), 1);
}

TEST(capacity_comparison, is_the_same_after_it_was_saved) {
  const report::output result = output_of(two_rows(true));
  const std::string saved = report::render(result, "json");
  report::expect_same_formats(result, read_output(saved, "", {}));
  report::expect_survives_damage(
      saved, [](const std::string& text) { return read_output(text, "saved.json", {}); });
}

}  // namespace
}  // namespace lockmark::capacity
