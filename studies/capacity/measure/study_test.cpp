// The whole study on simulated runs.
#include "studies/capacity/measure/study.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>

#include "harness/base/errors.hpp"
#include "harness/output/testing/edited.hpp"
#include "harness/output/testing/rendered.hpp"
#include "studies/capacity/answer/answer.hpp"
#include "studies/capacity/model/deployment.hpp"
#include "studies/capacity/report/report.hpp"
#include "studies/capacity/testing/simulated_runs.hpp"

namespace lockmark::capacity {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

std::string shown_as(const char* format, const findings& found, std::size_t width = 200) {
  return report::render(output_of({study_json(found, {})}), format, {width});
}

class a_study : public testing::Test {
 protected:
  // The study adds to `found_`.
  study make(settings s, const config::job& job = open_job()) {
    simulation_.elapsed_s = 0;
    s.elapsed_s = [this] { return simulation_.elapsed_s; };
    subject what;
    what.is_external = is_external_;
    what.lock = "memory/lock";
    what.topology = "memory";
    what.fair = what.renewable = what.leased = true;
    found_ = first_findings(what, job, s);
    return {found_, job, s,
            [this, s](const config::job& j, const std::string&, run::pacer* pacer) {
              return simulation_.run(j, s.objectives, pacer);
            },
            [](const probed*) {}};
  }
  void conduct(const settings& s, const config::job& job = open_job()) {
    study all = make(s, job);
    all.find_rate();
    all.find_server_rate();
    all.test_advice();
    all.plan();
    all.sweep();
  }
  std::string why_not(const settings& s) {
    try {
      make(s).find_rate();
    } catch (const usage_error& e) {
      return e.what();
    }
    return "";
  }
  const plan_line& line(const findings& f, const std::string& name) {
    const auto found = std::ranges::find(f.plan, name, &plan_line::name);
    EXPECT_NE(found, f.plan.end()) << name;
    return *found;
  }
  simulated_runs simulation_;
  findings found_;
  bool is_external_ = false;
};

TEST_F(a_study, names_refusals_and_does_not_count_them_as_time_on_the_key) {
  const settings s = usual("p90<100ms");
  found_ = first_findings({}, open_job(), s);
  const auto refusing = [&](const config::job& job, const std::string&, run::pacer* pacer) {
    observation o = simulation_.run(job, s.objectives, pacer);
    o.granted_share = 0.96;
    for (stretches& all : o.against) {
      for (stretch& part : all.parts) {
        const double failed_s = 0.04 * static_cast<double>(part.attempts) * to_seconds(job.wait);
        part.waiting = (0.96 * part.waiting) + (failed_s / all.part_s);
      }
    }
    return o;
  };
  study(found_, open_job(), s, refusing, [](const probed*) {}).find_rate();
  EXPECT_NEAR(found_.lone_wait_s, lone_s, 1e-6);
  EXPECT_NEAR(found_.search.always_failing_share, 0.04, 1e-9);
  EXPECT_THAT(found_.notes, testing::Contains(HasSubstr("4 % of the requests failed")));
}

// One worker needs 5 ms for each grant, so p99<100ms holds up to 177/s.
class a_slow_server : public a_study {
 protected:
  a_slow_server() {
    simulation_.server_per_s = 200;
    is_external_ = true;
  }
  // The verdict, the cause, the reason and the fix.
  std::string ask(double wanted_per_s, std::uint64_t seed = 1, duration budget = {}) {
    settings s = usual("p99<100ms");
    s.sweeps = false;
    s.wanted_per_s = wanted_per_s;
    s.is_budget_total = budget > 0s;
    if (s.is_budget_total) s.budget = budget;
    config::job job = open_job();
    job.keys = *config::parse_key_choice("uniform(1000000)");
    job.seed = seed;
    conduct(s, job);
    const answer a = answer_to(found_).value_or(answer{});
    return fmt::format("{} {}: {} {}", name_of(a.is), a.cause, a.reason, a.fix);
  }
};

TEST_F(a_slow_server, tries_the_wanted_rate_first) {
  for (const std::uint64_t seed : {100, 200, 300}) {
    EXPECT_THAT(ask(100, seed), StartsWith("YES"));
    EXPECT_EQ(found_.search.probes.front().what.rate_per_s, 100);
    EXPECT_TRUE(found_.search.limit());
  }
}

TEST_F(a_slow_server, is_the_limit_if_more_processes_gain_nothing) {
  EXPECT_THAT(ask(500),
              AllOf(StartsWith("NO server"), HasSubstr("200/s with 4 processes and 200/s with 8"),
                    HasSubstr("among about 4 independent")));
  EXPECT_EQ(found_.search.probes.front().what.rate_per_s, 500);
  simulation_.lacks_cores = true;
  EXPECT_THAT(ask(500), AllOf(StartsWith("UNKNOWN external_client"), HasSubstr("--agents")));
}

TEST_F(a_slow_server, that_warms_up_is_not_mistaken_for_a_limit_of_the_client) {
  simulation_.slow_runs = 3;
  EXPECT_THAT(ask(500), StartsWith("NO server"));
}

TEST_F(a_slow_server, gets_a_real_search_even_if_starting_used_up_the_budget) {
  simulation_.overhead_s = 10;
  simulation_.stalls = {.every_s = 8, .length_s = 0.5, .is_regular = true};
  EXPECT_THAT(ask(100, 1, 40s), testing::Not(StartsWith("YES")));
}

TEST_F(a_slow_server, is_not_blamed_for_a_limit_of_each_process) {
  simulation_.process_per_s = 25;
  EXPECT_THAT(ask(150), AllOf(StartsWith("NO external_client"), HasSubstr("load.instances=8")));
  EXPECT_EQ(line(found_, "servers like this one").data["servers"], 1) << "as the test has shown";
  EXPECT_EQ(line(found_, "test of the added processes").data["result"], "met");
}

TEST_F(a_slow_server, is_named_if_it_gets_slower) {
  simulation_.growth_per_grant_s = 2e-7;
  EXPECT_THAT(ask(50), AllOf(StartsWith("UNKNOWN slowdown"), HasSubstr("gets slower over time")));
  EXPECT_FALSE(found_.search.confirmed_per_s());
}

TEST_F(a_slow_server, is_not_blamed_for_a_slowdown_that_a_new_run_resets) {
  simulation_.growth_per_grant_s = 2e-7;
  simulation_.growth_outlasts_run = false;
  EXPECT_THAT(ask(50), AllOf(StartsWith("UNKNOWN slowdown"), HasSubstr("client's processes")));
}

TEST_F(a_slow_server, gets_no_yes_if_it_would_fail_minutes_later) {
  simulation_.growth_per_grant_s = 1e-7;
  simulation_.latency_s = 0.005;
  simulation_.growth_outlasts_run = false;
  EXPECT_THAT(ask(100), AllOf(StartsWith("UNKNOWN slowdown"), HasSubstr("At that pace")));
  EXPECT_FALSE(found_.search.confirmed_per_s());
}

TEST_F(a_slow_server, shows_no_decline_if_it_is_stable) {
  for (std::uint64_t seed = 100; seed <= 1000; seed += 100) {
    ask(100, seed, 60s);
    EXPECT_FALSE(found_.declines) << seed;
  }
}

TEST_F(a_slow_server, has_both_the_ending_and_the_grade_in_its_conclusion) {
  ask(100);
  const auto conclusion = nlohmann::json::parse(shown_as("json", found_)).at("conclusion");
  EXPECT_EQ(conclusion.at("ending"), "confirmed");
  EXPECT_TRUE(conclusion.contains("floor_share") && conclusion.contains("grade"));
}

TEST_F(a_slow_server, is_named_if_it_stalls_periodically) {
  simulation_.stalls = {.every_s = 25, .length_s = 0.9, .is_regular = true};
  EXPECT_THAT(ask(100), AllOf(StartsWith("NO stalls"), HasSubstr("every 25.0 s")));
  simulation_.stalls = {.every_s = 15, .length_s = 0.9};
  EXPECT_THAT(ask(100), AllOf(HasSubstr("The lock stalled"), testing::Not(HasSubstr("periodic"))));
}

TEST_F(a_slow_server, is_measured_within_the_budget) {
  for (const double overhead_s : {0.3, 3.0}) {
    simulation_.overhead_s = overhead_s;
    for (const double wanted : {100, 500}) {
      ask(wanted, 1, 40s);
      EXPECT_THAT(simulation_.elapsed_s, AllOf(testing::Gt(30), testing::Le(40))) << overhead_s;
    }
  }
}

TEST_F(a_study, ends_within_the_announced_time_if_it_needs_two_searches) {
  settings s = usual("p99<50ms");
  s.sweeps = false;
  s.wanted_per_s = 1000;
  for (const bool is_total : {false, true}) {
    s.is_budget_total = is_total;
    conduct(s);
    EXPECT_TRUE(found_.server_search && found_.server_search->confirmed_per_s());
    EXPECT_LE(simulation_.elapsed_s, is_total ? 120 : study_time_s(found_, s));
  }
}

TEST_F(a_study, says_what_its_lease_loses) {
  settings s = usual("p99<50ms");
  s.wanted_per_s = 1000;
  study all = make(s);
  all.find_rate();
  all.plan();
  const plan_line& lease = line(found_, "lease");
  EXPECT_GT(lease.data["lease_s"].get<double>(), 2 * hold_s);
  const double holds = 3 * 1000 / lease.data["losses_per_s_at_most"].get<double>();
  EXPECT_NEAR(std::remainder(holds, 1000), 0, 1e-6);
  EXPECT_GE(holds, 1000);
  EXPECT_DOUBLE_EQ(lease.data["losses_per_s_of_quantile"].get<double>(),
                   1000 * (1 - lease.data["hold_quantile"].get<double>()));
  EXPECT_THAT(lease.why, HasSubstr("a pause or failover of 5.0 s"));
}

// One key allows 200/s, and the simulated server 20,000/s.
TEST_F(a_study, measures_the_server_separately_if_a_key_is_the_limit) {
  settings s = usual("p99<50ms");
  s.sweeps = false;
  s.wanted_per_s = 50'000;
  conduct(s);
  const auto j = study_json(found_, {});
  EXPECT_EQ(j["answer"]["verdict"], "NO");
  EXPECT_EQ(j["limited_by"], "key");
  EXPECT_EQ(j["server_search"]["limited_by"], "server");
  EXPECT_THAT(j["server_search"]["highest_rate_per_s"]["value"].get<double>(),
              AllOf(testing::Gt(12'500), testing::Lt(16'600)));
  EXPECT_EQ(line(found_, "servers like this one").value, "4");

  s.wanted_per_s = 50;
  conduct(s);
  EXPECT_FALSE(found_.server_search);
  EXPECT_EQ(study_json(found_, {})["answer"]["verdict"], "YES");
}

TEST_F(a_study, tests_the_split_that_it_recommends) {
  settings s = usual("p99<50ms");
  s.sweeps = false;
  s.wanted_per_s = 300;
  conduct(s);
  EXPECT_THAT(line(found_, "test of the split").why, HasSubstr("raises TPS from"));
  EXPECT_THAT(
      answer_to(found_).value_or(answer{}).fix,
      AllOf(StartsWith("More servers cannot help"), HasSubstr("the split met the objective")));
  // The simulated lock ignores the job's hold time.
  EXPECT_EQ(line(found_, "test of the shorter hold").data["result"], "missed");
}

TEST_F(a_slow_server, answers_several_rates_with_one_search) {
  settings s = usual("p99<100ms");
  s.sweeps = false;
  s.wanted_per_s = 1000;
  s.lower_per_s = {50, 500};
  config::job job = open_job();
  job.keys = *config::parse_key_choice("uniform(1000000)");
  conduct(s, job);
  EXPECT_THAT(shown_as("md", found_),
              AllOf(HasSubstr("| 50.0/s | YES | 1 | 1 |"),
                    testing::ContainsRegex(R"(500/s \| NO \| 1 \| (about|at most) [3-6] )")));
  EXPECT_THAT(shown_as("csv", found_), HasSubstr("\ngrowth,"));
  EXPECT_EQ(study_json(found_, {})["growth"].back()["answer"], study_json(found_, {})["answer"]);
}

// The simulated server sustains the objective up to 177/s, and the search stops short of that.
TEST_F(a_slow_server, is_never_planned_with_too_few_servers) {
  for (const double process_per_s : {10, 25, 40, 60}) {
    simulation_.process_per_s = process_per_s;
    simulation_.lacks_cores = true;
    ask(2000);
    const auto servers = line(found_, "servers like this one").data;
    EXPECT_EQ(servers["is_upper_bound"], true) << process_per_s;
    EXPECT_GE(servers["servers"].get<double>(), 2000.0 / 177) << process_per_s;
  }
}

TEST_F(a_study, confirms_a_low_wanted_rate_if_the_confirmation_near_the_limit_fails) {
  settings s = usual("p99<50ms");
  s.sweeps = false;
  s.wanted_per_s = 30;
  simulation_.drops_from_tick = 9'700;
  simulation_.drops_above_per_s = 100;
  conduct(s);
  EXPECT_EQ(found_.search.confirmed_per_s(), 30) << shown_as("md", found_);
  EXPECT_EQ(study_json(found_, {})["answer"]["verdict"], "YES");
}

// The stalls make 2 % of the requests late at any rate.
TEST_F(a_study, gives_no_yes_if_the_wanted_rate_fails_at_the_end) {
  settings s = usual("p99<50ms");
  s.sweeps = false;
  s.wanted_per_s = 30;
  simulation_.drops_from_tick = 11'300;
  conduct(s);
  EXPECT_EQ(study_json(found_, {})["answer"]["verdict"], "UNKNOWN") << shown_as("md", found_);
}

TEST_F(a_study, gives_a_stalling_server_no_second_chance) {
  settings s = usual("p99<50ms");
  s.sweeps = false;
  s.wanted_per_s = 30;
  simulation_.stalls = {.every_s = 20, .length_s = 0.45};
  config::job job = open_job();
  for (job.seed = 100; job.seed < 600; job.seed += 100) {
    conduct(s, job);
    EXPECT_NE(study_json(found_, {})["answer"]["verdict"], "YES") << job.seed;
    for (const probed& step : found_.search.probes)
      EXPECT_EQ(step.runs, found_.search.probes[0].runs);
  }
}

TEST_F(a_study, confirms_no_rate_that_the_load_generator_did_not_offer) {
  simulation_.offered_share = 0.7;
  make(usual("p99<10ms")).find_rate();
  EXPECT_FALSE(found_.search.confirmed_per_s());
  EXPECT_TRUE(found_.search.conclusion.value_or(search_conclusion{}).blames_host);
}

// A hold of 40 ms breaks the objective from 0.5/s on, which is below every step of the search.
TEST_F(a_study, reports_a_floor_only_if_long_holds_cannot_explain_it) {
  simulation_.stalls = {.every_s = 0.15, .length_s = 0.05};
  config::job job = open_job();
  make(usual("p99<20ms"), job).find_rate();
  EXPECT_TRUE(found_.search.ended_as(search_ending::no_rate));
  job.hold.first = 40ms;
  make(usual("p99<20ms"), job).find_rate();
  EXPECT_TRUE(found_.search.ended_as(search_ending::too_few_attempts));
}

// The simulated steps pass up to 200/s, but a key that is held for 20 ms allows only 50/s.
TEST_F(a_study, reports_no_limit_above_what_the_keys_allow) {
  config::job job = open_job();
  job.hold.first = 20ms;
  make(usual("p50<900ms"), job).find_rate();
  const rate_interval limit = found_.search.limit().value_or(rate_interval{});
  EXPECT_THAT(limit.estimate, AllOf(testing::Gt(45), testing::Le(50)));
  EXPECT_LE(limit.high, 50);
  EXPECT_THAT(found_.search.confirmed_per_s().value_or(0), AllOf(testing::Gt(30), testing::Le(40)));

  study optimistic = make(usual("p50<900ms"), job);
  found_.what.optimistic = true;
  optimistic.find_rate();
  EXPECT_GT(found_.search.confirmed_per_s(), 100);
}

// Each grant blocks the hot key for 4 ms and a release of 96 ms, so it is saturated at 500/s.
TEST_F(a_study, says_no_if_slow_handoffs_overload_a_key_with_a_small_share) {
  settings s = usual("p99<4s");
  s.sweeps = false;
  s.wanted_per_s = 550;
  config::job job = open_job();
  job.keys = *config::parse_key_choice("hotspot(1000000, 1, 2%)");
  simulation_.handoff_s = 0.096;
  simulation_.release_ns = 96'000'000;
  conduct(s, job);
  EXPECT_EQ(study_json(found_, {})["answer"]["verdict"], "NO") << shown_as("text", found_);
  EXPECT_EQ(study_json(found_, {})["answer"]["cause"], "key");
  EXPECT_NEAR(found_.search.limit().value_or(rate_interval{}).high, 500, 10);
  EXPECT_EQ(line(found_, "shards of the lock").value, "2");

  // A release that returns late does not block the key.
  simulation_.handoff_s = 0.001;
  conduct(s, job);
  EXPECT_EQ(study_json(found_, {})["answer"]["verdict"], "YES") << shown_as("text", found_);
}

TEST_F(a_study, needs_no_samples_for_an_answer_that_the_keys_decide) {
  settings s = usual("p99.999<50ms");
  s.wanted_per_s = 1000;
  EXPECT_EQ(why_not(s), "");
  EXPECT_EQ(study_json(found_, {})["answer"]["verdict"], "NO");
}

TEST_F(a_study, applies_no_bound_or_crash_cost_of_a_mutex_to_a_semaphore) {
  study all = make(usual("p99<50ms"));
  found_.what.holders = 10;
  all.find_rate();
  all.plan();
  EXPECT_TRUE(study_json(found_, {})["basics"]["bound_per_s"].is_null());
  EXPECT_TRUE(found_.model.empty());
  EXPECT_THAT(shown_as("md", found_),
              AllOf(HasSubstr("| lease |"), testing::Not(HasSubstr("after a crash"))));
}

// Each grant occupies the key for the hold of 4 ms and a round trip of 16 ms.
TEST_F(a_study, counts_added_latency_in_its_first_estimate) {
  settings s = usual("p99<500ms");
  s.wanted_per_s = 1000;
  config::job job = open_job();
  job.rtt = 16ms;
  make(s, job);
  EXPECT_GT(size_deployment(found_, 1000).shards, 20U);
}

TEST_F(a_study, finds_rate_bound_model_and_plan) {
  settings s = usual("p99<50ms");
  s.wanted_per_s = 1000;
  conduct(s);
  const findings& f = found_;
  const double rate = f.search.confirmed_per_s().value_or(0);
  // Of 200/s: the waits of M/D/1 reach 50 ms at a little above 80 %.
  EXPECT_GT(rate, 100);
  EXPECT_LT(rate, 150);
  EXPECT_GT(f.search.limit().value_or(rate_interval{}).high, rate);
  ASSERT_TRUE(f.base->bound_per_s);
  EXPECT_NEAR(f.base->bound_per_s->value, 200, 1);
  ASSERT_FALSE(f.model.empty());
  // Close to the edge waits vary, and a confirmation that passed met short ones.
  EXPECT_NEAR(f.model.back().mean_error(), 0, 0.25);

  ASSERT_EQ(f.cells.size(), 2U);
  EXPECT_FALSE(f.cells[0].open);
  ASSERT_TRUE(f.cells[1].open);
  EXPECT_NEAR(f.cells[1].open->utilisation, 0.7, 0.01);

  const auto shards = line(f, "shards of the lock").data["shards"].get<int>();
  EXPECT_GE(shards, 7);
  EXPECT_LE(shards, 10);
  EXPECT_EQ(line(f, "lease").data["lag_of"], "renewals");
  EXPECT_GT(line(f, "lease").data["lease_s"].get<double>(), hold_s + 0.002);
  EXPECT_GE(line(f, "wait timeout").data["wait_s"].get<double>(), 0.05);
  EXPECT_NEAR(line(f, "server commands per second").data["commands_per_s"].get<double>(), 2000, 1);
  EXPECT_EQ(line(f, "servers like this one").value, "1");
  for (const plan_line& l : f.plan) {
    EXPECT_TRUE(l.name == "wanted rate" || !l.runs.empty()) << l.name;
  }
}

// An earlier, slower client that had the key to itself is no bound for this cell.
TEST_F(a_study, bounds_a_cell_by_its_own_hand_offs) {
  simulation_.lone_s = 0.003;
  study all = make(usual("p99<50ms"));
  all.find_rate();
  all.sweep();
  ASSERT_EQ(found_.cells[0].clients, 1U);
  EXPECT_NEAR(found_.cells[0].bound_per_s.value_or(0), 1 / (hold_s + handoff_s), 1);
}

// A run with the arrivals and holds of another one is no independent evidence.
TEST_F(a_study, makes_no_two_runs_alike) {
  conduct(usual("p99<50ms"));
  auto& seeds = simulation_.seeds;
  EXPECT_THAT(seeds.size(), testing::Gt(6U));
  std::ranges::sort(seeds);
  EXPECT_EQ(std::ranges::adjacent_find(seeds), seeds.end());
}

TEST_F(a_study, is_the_same_after_it_was_saved) {
  conduct(usual("p99<50ms"));
  found_.what.lock = "exec/lock";
  stats::quantile_estimate& timed_out = found_.search.probes.front().quantiles.front();
  timed_out.supported = timed_out.value.censored = true;
  report::recorded_run run{"run", report::sample_origin()};
  report::edited(run).content["run"]["lock"] = "exec/lock";
  report::edited(run).content["provenance"]["lock_options"]["client"] = "src/mine.py";
  const report::output result = output_of({study_json(found_, {run})});
  report::expect_same_formats(result, read_output(report::render(result, "json"), "", {}));
  report::expect_in_every_format(result, report::sample_origin_texts());
  report::expect_in_every_format(result, {"mine.py"});
  EXPECT_THAT(report::render(result, "html"),
              AllOf(HasSubstr(">&gt; "), testing::Not(HasSubstr("&amp;"))));

  auto old = study_json(found_, {});
  old["capacity_schema_version"] = "1.0";
  for (const char* name : {"fair", "optimistic", "clients", "estimated_limit_per_s", "trace",
                           "limit_per_s", "answer", "workload", "conclusion", "name",
                           "lock_failure", "started_utc", "lock_checks"})
    old.erase(name);
  const report::output read = read_output(old.dump(), "", {run});
  EXPECT_EQ(report::render(read, "json"), old.dump());
  EXPECT_THAT(report::render(read, "md"), AllOf(HasSubstr("mine.py sustains"), HasSubstr("EPYC"),
                                                HasSubstr("The limit is in the range of")));

  report::expect_survives_damage(report::render(result, "json"), [](const std::string& text) {
    return read_output(text, "saved.json", {});
  });
}

TEST_F(a_study, without_runs_is_named_after_the_file_of_its_client) {
  conduct(usual("p99<50ms"));
  found_.what.lock = "exec/lock";
  found_.what.client_file = "src/mine.py";
  auto saved = study_json(found_, {});
  EXPECT_EQ(saved["name"], "mine.py");

  saved.erase("name");
  saved["job"] = "lock: exec/lock\noptions:\n  client: src/old.py\n";
  EXPECT_THAT(report::render(read_output(saved.dump(), "", {}), "md"),
              HasSubstr("old.py sustains"));
}

TEST_F(a_study, is_written_for_people_and_for_programs) {
  conduct(usual("p99<50ms"));
  const std::string text = shown_as("md", found_);
  EXPECT_THAT(text, AllOf(HasSubstr("# Capacity of memory/lock"), HasSubstr("## Plan"),
                          HasSubstr("| wanted rate |"), HasSubstr("| headroom |"),
                          HasSubstr("<summary>Basic measurements"), HasSubstr("<summary>Search"),
                          HasSubstr("M/G/1"), HasSubstr("serves its waiters in order")));
  const auto j = study_json(found_, {});
  EXPECT_DOUBLE_EQ(j.at("highest_rate_per_s").at("value").get<double>(),
                   found_.search.confirmed_per_s().value_or(0));
  EXPECT_EQ(j.at("probes").size(), found_.search.probes.size());
  EXPECT_FALSE(j.at("plan").empty());
  const std::string terminal = shown_as("text", found_, 80);
  EXPECT_THAT(terminal, testing::StartsWith("memory/lock sustains "));
  EXPECT_LT(terminal.find("* p99  o p50"), terminal.find("Plan"));
  EXPECT_THAT(terminal, testing::Not(testing::ContainsRegex("[^\n]{81}")));
  EXPECT_THAT(shown_as("html", found_),
              AllOf(HasSubstr("The limit is about"), HasSubstr("<circle"),
                    testing::Not(HasSubstr("&amp;")), HasSubstr("p99&lt;50ms")));
}

TEST_F(a_study, finds_no_rate_if_a_lone_client_misses_the_objective) {
  simulation_.lone_s = 0.06;
  conduct(usual("p99<50ms"));
  EXPECT_EQ(simulation_.runs, 2);
  EXPECT_THAT(shown_as("text", found_), HasSubstr("No rate meets the objective"));
  EXPECT_EQ(report::exit_status_of(output_of({study_json(found_, {})})), 2);
}

TEST_F(a_study, refuses_a_quantile_for_which_samples_are_too_few) {
  EXPECT_THAT(why_not(usual("p99.999<50ms")),
              AllOf(HasSubstr("too few samples"), HasSubstr("--budget")));
}

TEST_F(a_study, refuses_what_cannot_be_studied) {
  const auto why = [](const config::job& j, const settings& s) -> std::string {
    try {
      check_study(j, "some", s);
    } catch (const usage_error& e) {
      return e.what();
    }
    return "";
  };
  EXPECT_EQ(why(open_job(), usual("p99<50ms")), "");
  config::job closed = open_job();
  closed.loop = config::loop_kind::closed;
  EXPECT_EQ(why(closed, usual("p99<50ms")), "");
  config::job broken = open_job();
  broken.faults["1.do"] = "stall";
  EXPECT_THAT(why(broken, usual("p99<50ms")), HasSubstr("faults"));
  EXPECT_THAT(why(open_job(), usual("p99<5s")), HasSubstr("time out after 5s"));
  EXPECT_THAT(why(open_job(), settings{}), HasSubstr("--slo"));
}

TEST_F(a_study, adds_clients_while_they_raise_the_throughput) {
  config::job many = open_job();
  many.keys = *config::parse_key_choice("uniform(100000)");
  const auto clients_used = [&](const settings& s) {
    study all = make(s, many);
    all.find_rate();
    return found_.search.saturated.clients;
  };
  settings s = usual("p99<50ms");
  EXPECT_EQ(clients_used(s), 256U);
  simulation_.most_clients = 100;
  EXPECT_THAT(clients_used(s), AllOf(testing::Ge(80U), testing::Le(100U)));
  EXPECT_EQ(study_json(found_, {})["limited_by"], "connections");
  simulation_.most_clients = 10'000;
  s.sizes_clients = false;
  EXPECT_EQ(clients_used(s), 64U);
  EXPECT_EQ(study_json(found_, {})["limited_by"], "clients");
}

TEST_F(a_study, reports_headroom_and_escapes_the_keys_of_a_trace) {
  study all = make(usual("p99<50ms"));
  trace::summary summary;
  summary.rows = 3000;
  summary.hottest = {{.name = "<b>|order", .number = 0, .requests = 3000}};
  found_.trace = {.file = "t.csv", .spool = "", .summary = summary, .to_s = 60, .rate_per_s = 50};
  all.find_rate();
  EXPECT_DOUBLE_EQ(study_json(found_, {})["trace"]["headroom"]["value"].get<double>(),
                   found_.search.confirmed_per_s().value_or(0) / 50);
  EXPECT_THAT(shown_as("text", found_, 100),
              AllOf(HasSubstr("times the traffic"), HasSubstr("<b>|order     3,000  100 %")));
  EXPECT_THAT(shown_as("html", found_), testing::Not(HasSubstr("<b>")));
  EXPECT_THAT(shown_as("md", found_), testing::Not(HasSubstr("<b>|")));
}

}  // namespace
}  // namespace lockmark::capacity
