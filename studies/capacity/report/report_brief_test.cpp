// The report for one screen, and the picture of the page.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/output/testing/rendered.hpp"
#include "studies/capacity/report/saved_study.hpp"
#include "studies/capacity/testing/made_up_findings.hpp"

namespace lockmark::capacity {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

// It sustains 8,000/s, and its limit is 10,000/s.
findings searched_for(double wanted_per_s) {
  findings f = question(wanted_per_s, "uniform(1000000)", "5ms");
  f.is_complete = true;
  f.search = search_with_limit(f, 10'000);
  probed& step = f.search.probes.emplace_back();
  step.what.rate_per_s = 15'000;
  stats::quantile_estimate& p99 = step.quantiles.emplace_back();
  p99.q = 0.99;
  p99.supported = true;
  p99.value.value_ns = 500'000'000;
  f.plan = make_plan(f, usual_block(f), nullptr);
  return f;
}

std::string screen_with(const std::vector<findings>& all) {
  std::vector<nlohmann::ordered_json> studies;
  studies.reserve(all.size());
  for (const findings& f : all) studies.push_back(study_json(f, {}));
  std::string text = report::render(output_of(studies), "text", {80, {}, true});
  report::expect_lines_fit(text, 80);
  EXPECT_LE(std::ranges::count(text, '\n'), 21) << text;
  return text;
}

std::string page_with(const findings& f) {
  return report::render(output_of({study_json(f, {})}), "html");
}

TEST(capacity_brief, ends_with_the_answer_its_reason_and_the_next_step) {
  EXPECT_THAT(
      screen_with({searched_for(2000)}),
      AllOf(testing::StartsWith("Plan for 2,000/s"),
            HasSubstr("\n\nYES: some/lock on server sustains 2,000/s with p99<100ms.\nIt met"),
            Not(HasSubstr("Next:"))));
  EXPECT_THAT(
      screen_with({searched_for(20'000)}),
      AllOf(
          HasSubstr("\n\nNO: "),
          EndsWith("\nNext: Divide the keys among about 3 independent servers like this one.\n")));
  EXPECT_THAT(screen_with({searched_for(9000)}), HasSubstr("\n\nUNKNOWN: "));
}

TEST(capacity_brief, shows_that_a_study_ended_early) {
  findings f = searched_for(2000);
  f.ended_early = {.why = "the server was lost", .exit_status = 3};
  EXPECT_THAT(screen_with({f}), HasSubstr("the server was lost"));
}

TEST(capacity_brief, shows_an_error_whatever_the_answer_is) {
  for (const double wanted_per_s : {2000, 9000, 20'000}) {
    findings f = searched_for(wanted_per_s);
    f.ended_early = {.why = "the server was lost", .exit_status = 2};
    EXPECT_THAT(screen_with({f}), HasSubstr("ERROR: ")) << wanted_per_s;
  }
}

TEST(capacity_brief, keeps_the_worst_of_many_locks) {
  std::vector<findings> all(20, searched_for(2000));
  all.back().what.lock = "slow/lock";
  all.back().search = search_with_limit(all.back(), 500);
  EXPECT_THAT(screen_with(all), AllOf(HasSubstr("servers\nslow/lock"), HasSubstr("8 of 20"),
                                      HasSubstr("YES for 19 locks. NO for slow/lock"),
                                      HasSubstr("Next, for slow/lock on server: Divide")));
}

TEST(capacity_brief, has_a_column_for_each_client_count_of_a_sweep) {
  findings f = searched_for(2000);
  for (std::uint64_t i = 0; i < 24; ++i) {
    cell& c = f.cells.emplace_back();
    c.clients = 1 + (i % 4);
    c.keys = std::to_string(i / 4);
    c.granted_per_s.runs = {std::to_string(i)};
  }
  f.invalid_runs = {"1"};
  EXPECT_THAT(screen_with({f}), AllOf(HasSubstr("1 client  2 clients"), HasSubstr("INVALID"),
                                      HasSubstr("4 of 6 workloads")));
}

TEST(capacity_page, has_a_green_zone_only_with_a_green_verdict) {
  EXPECT_THAT(page_with(searched_for(2000)),
              AllOf(HasSubstr("\"zone-good"), HasSubstr("\"zone-doubtful"), HasSubstr("\"zone-bad"),
                    HasSubstr("sustained 8,000/s"), HasSubstr("wanted 2,000/s")));
  EXPECT_THAT(page_with(searched_for(20'000)),
              AllOf(HasSubstr("\"zone-plain"), Not(HasSubstr("\"zone-good"))));
}

TEST(capacity_page, has_no_safe_zone_around_a_rate_that_is_in_doubt) {
  findings f = searched_for(2000);
  f.unmeasured_burst = {.from_s = 87, .to_s = 147};
  EXPECT_THAT(page_with(f), AllOf(Not(HasSubstr("\"zone-plain")), Not(HasSubstr("\"zone-good"))));
}

TEST(capacity_json, has_no_separators_in_the_values_of_its_plan) {
  EXPECT_EQ(study_json(searched_for(2000), {}).at("plan").at(0).at("value"), "2000/s");
}

TEST(capacity_json, is_written_as_it_was_read) {
  const json saved = study_json(searched_for(2000), {});
  const json again = stored::encode(load_study(saved));
  EXPECT_EQ(again.size(), saved.size());
  for (const char* name : {"answer", "trace", "limit_per_s", "conclusion", "probes", "plan", "cpu"})
    EXPECT_EQ(again.at(name), saved.at(name)) << name;
}

}  // namespace
}  // namespace lockmark::capacity
