#include "studies/capacity/answer/answer.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/job/trace/spool.hpp"
#include "harness/output/testing/rendered.hpp"
#include "studies/capacity/model/deployment.hpp"
#include "studies/capacity/testing/made_up_findings.hpp"

namespace lockmark::capacity {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

// The verdict, the cause, the reason and the fix.
std::string answer_line(const findings& f) {
  const answer a = answer_to(f).value_or(answer{});
  return fmt::format("{} {}: {} {}", name_of(a.is), a.cause, a.reason, a.fix);
}

findings many_keys_with_limit(double wanted_per_s, double limit_per_s) {
  findings f = question(wanted_per_s, "uniform(1000000)", "5ms");
  f.search = search_with_limit(f, limit_per_s);
  return f;
}

void change_conclusion(findings& f, search_conclusion to) {
  f.search.confirming.clear();
  f.search.conclusion = to;
}

TEST(capacity_answer, is_unknown_if_the_confirmed_rate_does_not_cover_a_burst) {
  findings f = many_keys_with_limit(1000, 2000);
  EXPECT_THAT(answer_line(f), StartsWith("YES"));
  f.unmeasured_burst = {.from_s = 87, .to_s = 147};
  EXPECT_THAT(answer_line(f), AllOf(StartsWith("UNKNOWN burst"), HasSubstr("trace.from=87s")));
}

TEST(capacity_answer, names_failures_that_do_not_depend_on_the_rate) {
  findings f = many_keys_with_limit(100, 25);
  for (const double rate : {100, 1000}) {
    probed& step = f.search.probes.emplace_back();
    step.what.rate_per_s = rate;
    step.found.granted_share = 0.97;
    step.found.objectives.emplace_back().late.attempts = 1000;
  }
  EXPECT_THAT(answer_line(f), AllOf(StartsWith("UNKNOWN failures: 3"), Not(HasSubstr("--budget"))));
  f.search.probes.back().found.granted_share = 0.985;
  EXPECT_THAT(answer_line(f), StartsWith("UNKNOWN failures"));
  f.search.probes.back().found.granted_share = 0.7;
  EXPECT_THAT(answer_line(f), StartsWith("NO server"));
}

TEST(capacity_answer, is_no_if_several_steps_below_the_wanted_rate_refuse_too_many) {
  findings f = question(50, "one", "5ms", "p50<50ms");
  const auto add_step = [&f](double rate) {
    probed& step = f.search.probes.emplace_back();
    step.what.rate_per_s = rate;
    step.found.granted_share = 1 / (1 + (0.005 * rate));
    step.found.objectives.emplace_back().late.attempts = 1000;
  };
  add_step(40);
  EXPECT_THAT(answer_line(f), StartsWith("UNKNOWN"));
  add_step(10);
  EXPECT_THAT(answer_line(f), AllOf(StartsWith("NO failures"), HasSubstr("refused or timed out")));
}

TEST(capacity_answer, derives_no_number_of_clients_from_the_mean_rate_of_a_trace) {
  findings f = many_keys_with_limit(20'000, 1000);
  f.search.saturated.clients = 6;
  EXPECT_THAT(answer_line(f), HasSubstr("Use at least "));
  f.trace.emplace();
  EXPECT_THAT(answer_line(f), HasSubstr("Use more clients"));
}

TEST(capacity_answer, names_a_pool_that_limits_it_and_not_the_clients) {
  findings f = many_keys_with_limit(1000, 500);
  f.search.saturated.limit = run::resource::pool;
  f.search.saturated.pool_size = 4;
  EXPECT_THAT(answer_line(f), AllOf(StartsWith("NO pool"), HasSubstr("pool of 4 connections"),
                                    HasSubstr("Use a larger pool"), Not(HasSubstr("clients"))));
}

TEST(capacity_answer, is_no_before_any_load_if_a_key_cannot_fit) {
  EXPECT_THAT(answer_line(question(20'000, "hotspot(1000000, 5, 10%)", "30ms")),
              AllOf(StartsWith("NO key"), HasSubstr("each of the 5 busiest keys needs 400/s"),
                    HasSubstr("allows at most 33.3/s"), HasSubstr("cut the hold time to 1."),
                    Not(HasSubstr("servers like"))));
  // The key is held for 30 % of the time, and in two thirds of that for another 10 ms or more.
  EXPECT_THAT(answer_line(question(10, "one", "30ms", "p99<10ms")),
              AllOf(StartsWith("NO key"), HasSubstr("at least 20 % of the requests")));
  EXPECT_THAT(answer_line(question(10, "one", "30ms")), StartsWith("UNKNOWN incomplete"));
}

TEST(capacity_answer, follows_the_confirmed_rate_and_the_interval) {
  EXPECT_THAT(answer_line(many_keys_with_limit(800, 1000)), StartsWith("YES"));
  EXPECT_THAT(answer_line(many_keys_with_limit(801, 1000)), StartsWith("UNKNOWN margin"));
  EXPECT_THAT(answer_line(many_keys_with_limit(1099, 1000)), StartsWith("UNKNOWN margin"));
  EXPECT_THAT(answer_line(many_keys_with_limit(1101, 1000)),
              AllOf(StartsWith("NO server"), HasSubstr("among about 2 independent servers"),
                    Not(HasSubstr("Split"))));
}

TEST(capacity_answer, does_not_blame_the_server_for_another_limit) {
  const findings usual = many_keys_with_limit(20'000, 1000);
  const auto expect = [](const findings& f, const char* start) {
    EXPECT_THAT(answer_line(f), AllOf(StartsWith(start), Not(HasSubstr("Divide the keys"))));
    EXPECT_EQ(planned(f, "servers like this one")["is_upper_bound"], true) << start;
  };
  findings f = usual;
  f.search.saturated.limit = run::resource::load_generator;
  expect(f, "UNKNOWN load_generator");
  f = usual;
  f.what.is_external = true;
  expect(f, "UNKNOWN external_client");
  f = usual;
  f.search.saturated.clients = 6;
  expect(f, "UNKNOWN clients");
  f.search.saturated.clients_are_fixed = true;
  expect(f, "NO clients");
}

TEST(capacity_answer, is_no_for_a_floor_unless_the_host_is_to_blame) {
  findings f = many_keys_with_limit(10, 1000);
  change_conclusion(f, {.ending = search_ending::no_rate, .floor = {0.03, 0.02, 0.04}});
  EXPECT_THAT(answer_line(f), AllOf(StartsWith("NO floor"), HasSubstr("3 % of the requests")));
  EXPECT_TRUE(make_plan(f, usual_block(f), nullptr).empty());
  change_conclusion(f, {.ending = search_ending::no_rate, .blames_host = true});
  EXPECT_THAT(answer_line(f), StartsWith("UNKNOWN load_generator"));
  change_conclusion(f, {.ending = search_ending::too_few_attempts, .needed_budget_s = 290});
  EXPECT_THAT(answer_line(f), AllOf(StartsWith("UNKNOWN budget"), HasSubstr("--budget 5m")));
}

TEST(capacity_answer, is_no_on_a_noisy_host_if_the_server_was_saturated_far_below) {
  findings f = many_keys_with_limit(20'000, 1000);
  change_conclusion(f, {.ending = search_ending::unsteady, .blames_host = true});
  EXPECT_THAT(answer_line(f), StartsWith("UNKNOWN"));
  f.search.saturated.limit = run::resource::server;
  f.search.saturated.server_was_saturated = true;
  EXPECT_THAT(answer_line(f), StartsWith("NO server"));
  f.search.always_failing_share = 0.9;
  EXPECT_THAT(answer_line(f), StartsWith("UNKNOWN failures"));
}

// One request in 200 is too few to move the p99, even if all of them time out.
TEST(capacity_answer, is_never_yes_for_a_hot_key_that_the_percentile_hides) {
  for (const double wanted : {6000.0, 10'000.0}) {
    findings f = question(wanted, "hotspot(1000000, 1, 0.5%)", "30ms");
    f.search = search_with_limit(f, 50'000);
    EXPECT_THAT(answer_line(f), AllOf(StartsWith(wanted < 7000 ? "UNKNOWN key" : "NO key"),
                                      HasSubstr("Split the hottest key")));
  }
}

// Without retries, every request that finds the key held fails, long before the key is saturated.
TEST(capacity_answer, blames_a_key_if_the_server_does_far_more_with_other_keys) {
  findings f = question(100, "one", "2ms");
  f.what.polls = true;
  f.search = search_with_limit(f, 5);
  EXPECT_TRUE(keys_may_limit(f));
  f.server_search = search_with_limit(f, 5000);
  EXPECT_THAT(answer_line(f), AllOf(StartsWith("NO key"), HasSubstr("into 25 keys"),
                                    HasSubstr("hold time to 80.0 us")));
  f.server_search = search_with_limit(f, 5.5);
  EXPECT_THAT(answer_line(f), StartsWith("NO server"));
}

TEST(capacity_answer, advises_a_hold_that_does_not_shrink_with_the_present_one) {
  for (const char* hold : {"200ms", "1s", "5s"}) {
    findings f = question(10, "one", hold);
    f.what.polls = true;
    f.demand.retry_s = 0.02;
    EXPECT_THAT(answer_line(f), HasSubstr("hold time to 13.0 ms")) << hold;
  }
}

TEST(capacity_answer, gives_no_number_of_servers_for_a_split_that_missed_its_test) {
  findings f = question(3000, "one", "5ms");
  f.search = search_with_limit(f, 100);
  f.server_search = search_with_limit(f, 1500);
  EXPECT_THAT(answer_line(f), HasSubstr("about 3 independent servers"));
  f.advice_tests = {
      {.change = {}, .shows = advice_test::result::missed, .rate_per_s = 1000, .is_share = true}};
  EXPECT_THAT(answer_line(f), AllOf(HasSubstr("was not enough"), HasSubstr("share of one server"),
                                    Not(HasSubstr("independent"))));
  EXPECT_TRUE(planned(f, "servers like this one")["servers"].is_null());
}

TEST(capacity_answer, needs_one_server_if_one_passed_the_test_of_a_larger_pool) {
  findings f = many_keys_with_limit(2000, 500);
  f.search.saturated.limit = run::resource::pool;
  f.search.saturated.pool_size = 4;
  EXPECT_EQ(planned(f, "servers like this one")["servers"], 5);
  f.advice_tests = {{.change = {}, .shows = advice_test::result::met, .rate_per_s = 2000}};
  EXPECT_THAT(answer_line(f), AllOf(HasSubstr("Use a larger pool"), HasSubstr("One server is")));
  EXPECT_EQ(planned(f, "servers like this one")["servers"], 1);
}

// The first minute has the most requests. Later, fewer requests all want one key for 30 ms.
findings trace_with_a_late_sale(std::int64_t gap_ms) {
  trace::spool_writer spool;
  replayed_trace trace{.file = "t.csv", .spool = "", .summary = {}, .to_s = 60, .rate_per_s = 100};
  for (std::int64_t ms = 0; ms < 200'000; ms += ms < 70'000 ? 10 : gap_ms) {
    const auto key = static_cast<std::uint32_t>(ms < 130'000 ? ms + 1 : 0);
    spool.append({.time_ns = ms * 1'000'000, .key = key, .hold_us = 30'000});
    ++trace.summary.rows;
    trace.summary.span = std::chrono::milliseconds{ms};
  }
  spool.finish(false);
  trace.spool = spool.path();
  config::job job = config::default_job();
  job.trace_to = std::chrono::minutes{1};
  settings s;
  s.objectives = {*parse_objective("p99<100ms")};
  findings f = first_findings({}, job, s, trace);
  f.search = search_with_limit(f, 1000);
  return f;
}

TEST(capacity_answer, covers_a_hot_key_outside_the_busiest_minute_of_a_trace) {
  EXPECT_THAT(answer_line(trace_with_a_late_sale(17)),
              AllOf(StartsWith("NO key"), HasSubstr("s of the trace"), HasSubstr("Split")));
  EXPECT_THAT(answer_line(trace_with_a_late_sale(40)),
              AllOf(StartsWith("UNKNOWN key"), HasSubstr("--set trace.from=")));
  EXPECT_THAT(answer_line(trace_with_a_late_sale(1000)), StartsWith("YES"));
}

TEST(capacity_answer, sets_the_first_line_the_color_and_the_required_status) {
  struct expected {
    double wanted;
    const char* start;
    const char* color;
    int required_status;
    const char* junit;
  };
  for (const expected& e : {expected{500, "YES: ", "verdict good", 0, "failures=\"0\""},
                            expected{1000, "UNKNOWN: ", "verdict doubtful", 3, "<skipped"},
                            expected{2000, "NO: ", "verdict doubtful", 1, "<failure"}}) {
    findings f = many_keys_with_limit(e.wanted, 1000);
    f.is_complete = true;
    const report::output result = output_of({study_json(f, {})});
    EXPECT_THAT(report::render(result, "text"),
                AllOf(StartsWith(e.start), HasSubstr("spread evenly over 1,000,000 keys")));
    EXPECT_THAT(report::render(result, "md"), StartsWith(fmt::format("**{}", e.start)));
    EXPECT_THAT(report::render(result, "html"), HasSubstr(e.color));
    EXPECT_EQ(report::exit_status_of(output_of({study_json(f, {})})), 0);
    f.is_required = true;
    EXPECT_EQ(report::exit_status_of(output_of({study_json(f, {})})), e.required_status);
    EXPECT_THAT(report::render(output_of({study_json(f, {})}), "junit"), HasSubstr(e.junit));
  }
}

TEST(shards, are_not_the_cure_for_requests_that_fail_without_contention) {
  findings f = question(60, "one", "5ms", "p90<200ms");
  f.search = search_with_limit(f, 24);
  f.search.saturated.limit = run::resource::keys;
  f.search.always_failing_share = 0.03;
  EXPECT_EQ(answer_to(f).value_or(answer{}).cause, "failures");
  EXPECT_EQ(size_deployment(f, 60).shards, 1U);
}

TEST(shards, stay_below_a_measured_limit_that_the_model_exceeds) {
  findings f = question(200, "one", "30ms", "p90<100ms");
  f.search = search_with_limit(f, 15);
  f.search.conclusion = {.ending = search_ending::too_few_attempts, .limit = f.search.limit()};
  ASSERT_GT(key_limit_per_s(f.demand), 17);
  EXPECT_LE(200.0 / static_cast<double>(size_deployment(f, 200).shards), operating_share * 15);
}

}  // namespace
}  // namespace lockmark::capacity
