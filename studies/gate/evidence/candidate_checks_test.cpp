// Limits and errors, on quiet and on noisy hosts.
#include "studies/gate/evidence/candidate_checks.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/output/limits/threshold_check.hpp"
#include "harness/output/testing/edited.hpp"

namespace lockmark::gate {
namespace {

using verdicts::state;

// 1,000 granted attempts of 1 ms each.
run::result block_without_failures() {
  run::result r = run::sample_run().r;
  r.totals = run::interval();
  r.hiccup.reset();
  r.totals.counts[run::counter::granted] = 1000;
  r.totals[run::series::response].record(1'000'000, 1000);
  return r;
}

run::result made_noisy(run::result r) {
  r.verdict = {.only_noise = true,
               .reasons = {restored_message("steal", {"9", "2"})},
               .range = r.verdict.range};
  return r;
}

run::result with_errors(run::result r, std::uint64_t errors) {
  r.totals.counts[run::counter::release_doubt] = errors;
  if (errors > 0) r.totals.errors.add("RuntimeError: release failed", errors);
  return r;
}

report::recorded_run as_saved(const run::result& r) {
  return {"block", run::to_json(r)};
}

state on_noisy_host(const char* limit, const run::result& r) {
  return check_limit(*parse_threshold(limit, true), as_saved(made_noisy(r)), false).is;
}

TEST(check_limit, noise_excuses_a_slow_run_but_no_refusal_or_error) {
  const run::result good = block_without_failures();
  EXPECT_EQ(on_noisy_host("p99<100ms", good), state::proven);
  EXPECT_EQ(on_noisy_host("p99<100us", good), state::unknown);
  for (const auto& [ending, expected] :
       {std::pair(run::counter::refused_busy, state::refuted),
        std::pair(run::counter::doubt_lost, state::refuted),
        std::pair(run::counter::refused_deadline, state::unknown)}) {
    run::result r = good;
    r.totals.counts[ending] = 30;
    EXPECT_EQ(on_noisy_host("p99<100ms", r), expected);
    EXPECT_EQ(on_noisy_host("success_rate>99%", r), expected);
  }
}

TEST(check_limit, allows_for_every_stall_that_one_attempt_may_have_spanned) {
  run::result r = block_without_failures();
  r.totals[run::series::response].record(680'000'000);
  r.verdict.range.stalls_ns = 480e6;
  EXPECT_EQ(on_noisy_host("max<100ms", r), state::refuted);
  r.verdict.range.stalls_ns = 630e6;
  EXPECT_EQ(on_noisy_host("max<100ms", r), state::unknown);
  r.totals[run::series::response].record(2'000'000'000);
  EXPECT_EQ(on_noisy_host("max<100ms", r), state::refuted);
}

TEST(check_limit, too_few_samples_are_no_usage_error_in_an_invalid_run) {
  run::result r = block_without_failures();
  r.verdict = {.reasons = {message{"an attempt hung"}}};
  EXPECT_EQ(check_limit(*parse_threshold("p99.99<1s", true), as_saved(r), true).is, state::unknown);
}

TEST(check_limit, counts_errors) {
  for (const char* limit : {"errors<1", "error_rate<0.1%"}) {
    EXPECT_EQ(on_noisy_host(limit, block_without_failures()), state::proven);
    EXPECT_EQ(on_noisy_host(limit, with_errors(block_without_failures(), 20)), state::refuted);
  }
}

TEST(check_limit, counts_retried_errors_and_needs_enough_calls) {
  run::result retried = block_without_failures();
  retried.totals.errors.add("connection refused", 300);
  EXPECT_EQ(on_noisy_host("error_rate<10%", retried), state::refuted);
  EXPECT_EQ(on_noisy_host("error_rate<0.001%", block_without_failures()), state::unknown);
}

TEST(check_limit, needs_enough_attempts_for_a_success_rate) {
  EXPECT_EQ(on_noisy_host("success_rate>=99.9%", block_without_failures()), state::proven);
  EXPECT_EQ(on_noisy_host("success_rate>=99.99%", block_without_failures()), state::unknown);
}

TEST(candidate_checks, judge_a_success_rate_over_all_blocks) {
  const auto after_ten_blocks = [](const char* limit, std::uint64_t refused_in_the_first) {
    candidate_checks checks({*parse_threshold(limit, true)});
    for (int block = 0; block < 10; ++block) {
      run::result r = block_without_failures();
      r.totals.counts[run::counter::refused_busy] = block == 0 ? refused_in_the_first : 0;
      checks.end_pair(as_saved(r));
    }
    return checks.obligations().only({verdicts::kind::limit}).all().front().is;
  };
  EXPECT_EQ(after_ten_blocks("success_rate>=99.9%", 5), state::proven);
  EXPECT_EQ(after_ten_blocks("success_rate>=99.9%", 20), state::refuted);
  EXPECT_EQ(after_ten_blocks("success_rate>=100%", 1), state::refuted);
  EXPECT_EQ(after_ten_blocks("success_rate>=99.99%", 0), state::proven);
  EXPECT_EQ(after_ten_blocks("success_rate>=99.999%", 0), state::unknown);
}

TEST(candidate_checks, fail_a_candidate_that_loses_locks) {
  candidate_checks checks({});
  run::result losing = block_without_failures();
  losing.totals.counts[run::counter::release_not_owner] = 300;
  for (int pair = 0; pair < 3; ++pair) {
    checks.see_baseline(as_saved(block_without_failures()));
    checks.see_candidate(as_saved(losing));
    checks.end_pair(as_saved(losing));
  }
  EXPECT_THAT(checks.failure().value_or(""), testing::HasSubstr("no longer held"));
}

TEST(candidate_checks, fail_a_candidate_whose_renewals_lose_the_lock) {
  candidate_checks checks({});
  run::result losing = block_without_failures();
  losing.totals.counts[run::counter::renewals_lost] = 300;
  for (int pair = 0; pair < 3; ++pair) {
    checks.see_baseline(as_saved(block_without_failures()));
    checks.see_candidate(as_saved(losing));
    checks.end_pair(as_saved(losing));
  }
  EXPECT_THAT(checks.failure().value_or(""), testing::HasSubstr("no longer held"));
}

TEST(candidate_checks, have_a_reservation_about_a_client_that_gets_no_grant) {
  for (const int granted : {0, 1}) {
    candidate_checks checks({});
    report::recorded_run run = as_saved(block_without_failures());
    report::edited(run).content["fairness"]["worst_success"] = {
        {"client", 1}, {"attempts", 6}, {"granted", granted}, {"rate", granted / 6.0}};
    checks.see_candidate(run);
    EXPECT_EQ(checks.obligations().has(verdicts::kind::advisory, state::refuted), granted == 0);
  }
}

TEST(ledger_of_run, has_a_reservation_about_a_client_that_waits_for_the_whole_run) {
  for (const int fewest_grants : {0, 1}) {
    report::recorded_run run = as_saved(block_without_failures());
    report::edited(run).content["run"]["loop"] = "closed";
    report::edited(run).content["fairness"]["grants_per_client_min"] = fewest_grants;
    report::edited(run).content["fairness"]["grants_per_client_max"] = 500;
    EXPECT_EQ(verdicts::ledger_of_run(run).has(verdicts::kind::advisory, state::refuted),
              fewest_grants == 0);
  }
}

TEST(ledger_of_run, excuses_lost_locks_only_if_a_fault_can_cause_them) {
  run::result losing = block_without_failures();
  losing.totals.counts[run::counter::release_not_owner] = 300;
  for (const std::string fault : {"kill_holder", "pause_holder"}) {
    report::recorded_run run = as_saved(losing);
    report::edited(run).content["faults"] = nlohmann::ordered_json::array({{{"kind", fault}}});
    EXPECT_EQ(verdicts::ledger_of_run(run).has(verdicts::kind::advisory, state::refuted),
              fault == "kill_holder");
  }
}

TEST(candidate_checks, one_block_breaks_a_maximum_unless_the_host_stalled_as_long) {
  for (const std::int64_t stall_ns : {1'000'000, 190'000'000}) {
    candidate_checks checks({*parse_threshold("max<150ms", true)});
    for (int pair = 0; pair < 12; ++pair) {
      run::result r = block_without_failures();
      if (pair == 7) r.totals[run::series::response].record(200'000'000);
      r.verdict.range.stalls_ns = static_cast<double>(stall_ns);
      checks.see_candidate(as_saved(r));
      checks.end_pair(as_saved(r));
    }
    const bool host_stalled = stall_ns > 1'000'000;
    EXPECT_EQ(checks.failure().has_value(), !host_stalled);
    EXPECT_TRUE(checks.obligations().has(verdicts::kind::limit,
                                         host_stalled ? state::unknown : state::refuted));
  }
}

decision of_errors(const std::vector<std::pair<std::uint64_t, std::uint64_t>>& pairs) {
  error_rates rates;
  for (const auto& [baseline, candidate] : pairs) {
    rates.add_to_baseline({baseline, 1000});
    rates.add_to_candidate({candidate, 1000});
    rates.end_pair();
  }
  return rates.decide();
}

TEST(error_rates, need_more_than_one_burst) {
  using pairs = std::vector<std::pair<std::uint64_t, std::uint64_t>>;
  EXPECT_EQ(of_errors(pairs(20, {0, 0})), decision::pass);
  EXPECT_EQ(of_errors(pairs(3, {0, 20})), decision::regression);
  EXPECT_EQ(of_errors(pairs(20, {0, 1})), decision::regression);
  EXPECT_EQ(of_errors(pairs(20, {20, 40})), decision::regression);
  EXPECT_EQ(of_errors(pairs(20, {20, 21})), decision::pass);
  EXPECT_EQ(of_errors(pairs(20, {20, 0})), decision::pass);
  EXPECT_EQ(of_errors({{0, 0}, {0, 40}, {0, 0}, {0, 0}}), decision::pass);
  EXPECT_EQ(of_errors({{0, 0}, {0, 40}, {0, 40}, {0, 0}}), decision::inconclusive);
}

TEST(candidate_checks, quote_the_error) {
  candidate_checks checks({});
  const report::recorded_run bad = as_saved(with_errors(block_without_failures(), 20));
  for (int pair = 0; pair < 3; ++pair) {
    checks.see_baseline(as_saved(block_without_failures()));
    checks.see_candidate(bad);
    checks.end_pair(bad);
  }
  EXPECT_THAT(checks.failure().value_or(""), testing::HasSubstr("RuntimeError: release failed"));
}

}  // namespace
}  // namespace lockmark::gate
