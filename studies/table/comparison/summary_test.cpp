// The short forms of a comparison: one screen, and the top of a page.
#include <algorithm>

#include "harness/base/messages/catalog_comparison.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/output/testing/sample_rows.hpp"
#include "studies/table/comparison/comparison.hpp"
#include "studies/table/testing/rendered_rows.hpp"

namespace lockmark::report {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

constexpr std::array every_layout{layout::overview, layout::topologies, layout::sweep,
                                  layout::by_scenario};

comparison ten_locks(layout shape = layout::overview) {
  comparison c{.shape = shape, .sweep_key = "hold", .sweep_values = {"1ms", "2ms", "4ms"}};
  double slowness = 0;
  for (const char* lock : {"redis/setnx", "redis/set_nx_px", "redis/lua", "redis/redisson",
                           "redis/redlock", "postgres/advisory", "mysql/for_update",
                           "zookeeper/sequential", "mysql/optimistic_version", "etcd/mutex"}) {
    ++slowness;
    for (const char* scenario : {peak_scenario, latency_scenario, hot_key_scenario}) {
      row r = measured_row();
      r.lock = lock;
      r.scenario = scenario;
      if (shape == layout::sweep) r.sweep = "hold=" + c.sweep_values[c.rows.size() % 3];
      if (r.lock == "redis/setnx") r.safety_class = "none";
      if (r.lock == "redis/redisson") r.reimplements = "Redisson";
      r["tps"] = {200'000 / slowness};
      r["p50"] = {62'700 * slowness};
      r["p99"] = {786e6 / slowness};
      c.rows.push_back(merged({r, r}));
    }
  }
  return c;
}

std::string one_screen(const output& result) {
  std::string text = render(result, "text", {80, {}, true});
  expect_lines_fit(text, 80);
  EXPECT_LE(std::ranges::count(text, '\n'), 21) << text;
  return text;
}

std::string one_screen(const comparison& c, language in = language::english) {
  return one_screen(output_of(c, in, false));
}

TEST(brief_table, shows_ten_locks_and_ends_with_the_answer) {
  EXPECT_THAT(
      one_screen(ten_locks()),
      AllOf(ContainsRegex("\nlock +peak TPS +p50 +p99 +fairness +safety\nredis/setnx +200,000 "),
            HasSubstr("Lowest success rate: 99.98 %"),
            HasSubstr("on many keys: redis/setnx (no guarantee), then redis/set_nx_px.\n"),
            EndsWith("Lowest p99 on a hot key: etcd/mutex.\nPASS: all 10 locks held.\n")));
}

TEST(brief_table, has_room_for_the_clients_and_the_marks) {
  comparison c = ten_locks();
  for (row& r : c.rows) {
    if (r.scenario != peak_scenario) continue;
    r.clients = 1024;
    r.trials.resize(1);
    r.is_pipelined = r.lock.starts_with("redis");
    r.syncs_to_disk = r.lock.starts_with("mysql");
    r.mark_low_peak(msg<"peak_external_client">());
  }
  EXPECT_THAT(
      one_screen(c),
      AllOf(
          ContainsRegex("redis/setnx P +>=200,000 +1,024 +62.7 us +786 ms"),
          HasSubstr(
              "* reimplemented. P: pipelined. D: synced to disk. >=: the server may do more.\n")));
}

TEST(brief_table, keeps_the_cpu_time_if_one_lock_times_out) {
  comparison c = ten_locks();
  for (row& r : c.rows) {
    if (r.scenario != peak_scenario) continue;
    r["server_cpu"] = {86'500};
    r.syncs_to_disk = r.lock.starts_with("mysql");
    r.mark_low_peak(msg<"peak_external_client">());
  }
  c.rows[11]["success_rate"] = {0.95};
  EXPECT_THAT(one_screen(c), AllOf(ContainsRegex("\nmysql/optimistic_version D [^\n]* 86.5 us "),
                                   HasSubstr("Lowest success rate: 95.0 % (redis/redisson)")));
  c.rows[8]["success_rate"] = {0.97};
  EXPECT_THAT(one_screen(c), ContainsRegex("\nlock [^\n]* success rate"));
}

TEST(brief_table, keeps_its_columns_on_a_busy_machine) {
  comparison c = ten_locks();
  for (row& r : c.rows) {
    r.bound = true;
    r.affected.is_own_limit = false;
    r.reasons = {restored_message("steal", {"9", "2"})};
    r.obligations.refute(verdicts::kind::full_speed, msg<"verdict_bound">());
  }
  EXPECT_THAT(
      one_screen(c),
      AllOf(ContainsRegex(">=200,000 +<=62.7 us +<=786 ms +0.88 +none\n"),
            HasSubstr("PASS with reservations: all 10 locks held.\nThis machine was busy")));
}

TEST(brief_table, does_not_rank_an_exact_result_above_a_bound) {
  comparison c = ten_locks();
  row& hot_key = c.rows[8];
  hot_key.bound = true;
  hot_key.reasons = {restored_message("steal", {"9", "2"})};
  EXPECT_THAT(one_screen(c), HasSubstr("hot key: etcd/mutex, but redis/lua may be faster."));
}

TEST(brief_table, shows_the_success_rate_of_a_winner_that_often_fails) {
  comparison c = ten_locks();
  c.rows.back()["success_rate"] = {0.6};
  EXPECT_THAT(one_screen(c), AllOf(ContainsRegex("\nlock [^\n]* success rate"),
                                   HasSubstr("etcd/mutex; the success rate of etcd/mutex is")));
  c.rows.front()["success_rate"] = {0.6};
  EXPECT_THAT(render(output_of(c, language::english, false), "md"),
              HasSubstr("at a success rate of 60"));
}

TEST(brief_table, has_no_winner_that_broke_down_in_another_scenario) {
  comparison c = ten_locks();
  c.rows[2].obligations.refute(verdicts::kind::calls_answered, "pool exhausted");
  EXPECT_THAT(one_screen(c), HasSubstr("on many keys: redis/set_nx_px"));
}

TEST(table_page, marks_a_lock_with_a_violation_in_its_charts) {
  comparison c = ten_locks();
  c.rows.back()["violations"] = {2};
  c.rows.back().obligations.refute(verdicts::kind::exclusion, "2 violations");
  EXPECT_THAT(render(output_of(c, language::english, false), "html"),
              HasSubstr(">etcd/mutex (broken)</text>"));
}

TEST(brief_table, gives_a_reason_once) {
  comparison c = ten_locks();
  c.rows.back().obligations.refute(verdicts::kind::exclusion, "two holders");
  c.rows.back().obligations.refute(verdicts::kind::lock_probe, "two holders");
  EXPECT_THAT(one_screen(c),
              AllOf(HasSubstr("two holders"), Not(ContainsRegex("holders.*holders"))));
}

TEST(brief_table, names_no_certain_winner_after_one_close_run) {
  std::vector rows{measured_row(), measured_row()};
  rows[0]["tps"] = {105};
  rows[1]["tps"] = {100};
  rows[1].lock = "other/lock";
  EXPECT_THAT(one_screen(output_of_runs(rows, language::english, false)),
              ContainsRegex("Highest TPS: [^\n]*, but other/lock may be faster"));
}

TEST(brief_table, doubts_the_winner_only_if_noise_could_explain_its_lead) {
  std::vector rows{measured_row(), measured_row()};
  rows[0]["tps"] = {600};
  rows[1]["tps"] = {100};
  rows[1].lock = "other/lock";
  rows[1].bound = true;
  for (const double gain : {1.05, 7.0}) {
    rows[1].affected = {.from_quantile = 2, .tps_gain = gain};
    const std::string text = one_screen(output_of_runs(rows, language::english, false));
    EXPECT_EQ(text.find("Highest TPS: redis/lua, but other/lock") != std::string::npos, gain > 6)
        << text;
  }
}

TEST(brief_table, keeps_the_row_of_a_violation_in_every_layout) {
  for (const layout shape : every_layout) {
    comparison c = ten_locks(shape);
    EXPECT_THAT(one_screen(c, language::chinese), HasSubstr("通过：10 个锁全部保持互斥"));
    c.rows.back()["violations"] = {2};
    c.rows.back().obligations.refute(verdicts::kind::exclusion, "2 violations");
    EXPECT_THAT(one_screen(c), AllOf(ContainsRegex("\netcd/mutex [^\n]* NOT HELD\n"),
                                     EndsWith(": 2 violations\n"), Not(HasSubstr("locks held"))));
  }
}

TEST(brief_table, names_no_winner_if_it_is_unfinished) {
  comparison c = ten_locks();
  c.rows[2] = killed_row();
  EXPECT_THAT(one_screen(c), AllOf(HasSubstr(" incomplete\n"), HasSubstr("\nUNDECIDED: "),
                                   Not(HasSubstr("Highest"))));
  for (const layout shape : every_layout) {
    EXPECT_THAT(one_screen(comparison{.shape = shape, .sweep_values = {"1"}}),
                HasSubstr("UNDECIDED"));
  }
}

TEST(brief_table, shows_the_unmet_limit_of_a_sweep) {
  comparison c = ten_locks(layout::sweep);
  c.rows.resize(6);
  for (row& r : c.rows) {
    const auto is = &r == &c.rows.back() ? verdicts::state::refuted : verdicts::state::proven;
    r.obligations.record({verdicts::kind::limit, "--require p99<1s", is, 1, "p99 was measured"});
  }
  EXPECT_THAT(one_screen(c),
              AllOf(HasSubstr(" unmet limit\n"), HasSubstr("4ms does not\n  (FAILED)"),
                    HasSubstr("\nFAILED: "), Not(HasSubstr("at hold=1ms"))));
}

TEST(brief_table, has_all_columns_with_wide) {
  EXPECT_THAT(render(output_of(ten_locks(), language::english, true), "text", {80, {}, true}),
              AllOf(HasSubstr("hand-off p50"), EndsWith("PASS: all 10 locks held.\n")));
}

TEST(brief_table, of_runs_counts_the_findings_that_it_omits) {
  EXPECT_THAT(one_screen(output_of_runs(all_kinds(), language::english, false)),
              AllOf(HasSubstr("\nNOT HELD: mysql/for_update"), HasSubstr("debug build"),
                    HasSubstr("Other findings: 1."), HasSubstr("lockmark was the limit")));
}

TEST(brief_table, of_two_tables_names_the_side_with_a_violation) {
  comparison broken = ten_locks();
  broken.rows.back()["violations"] = {2};
  broken.rows.back().obligations.refute(verdicts::kind::exclusion, "2 violations");
  EXPECT_THAT(one_screen(side_by_side(ten_locks(), "old", broken, "new", language::english)),
              AllOf(HasSubstr("In B, a lock did not hold"), Not(HasSubstr("0 worse"))));
}

TEST(brief_table, of_two_tables_starts_with_the_worst_change) {
  comparison slower = ten_locks();
  row r = slower.rows.back();
  r["tps"] = {200};
  slower.rows.back() = merged({r, r});
  EXPECT_THAT(one_screen(side_by_side(ten_locks(), "old", slower, "new", language::english)),
              AllOf(ContainsRegex("change\netcd/mutex, contended +TPS +20,000 +200 +100x worse\n"),
                    HasSubstr("\nREGRESSION: etcd/mutex")));
}

TEST(table_page, has_the_verdict_then_bars_then_charts_then_prose) {
  for (const layout shape : every_layout) {
    const std::string page = render(output_of(ten_locks(shape), language::english, false), "html");
    std::size_t previous = 0;
    for (const char* part :
         {"all 10 locks held", "<div class=cell-bar>", "<svg role=img", "by safety class"}) {
      const std::size_t at = page.find(part);
      ASSERT_NE(at, std::string::npos) << part;
      EXPECT_LT(previous, at) << part;
      previous = at;
    }
  }
}

}  // namespace
}  // namespace lockmark::report
