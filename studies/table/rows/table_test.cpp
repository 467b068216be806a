// The table in its four formats, with rows of every kind.
#include "studies/table/rows/table.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "harness/base/lists.hpp"
#include "harness/output/testing/sample_rows.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/table/testing/rendered_rows.hpp"

namespace lockmark::report {
namespace {

using json = nlohmann::ordered_json;
using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

std::vector<std::string> lines_of(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) lines.push_back(line);
  return lines;
}

TEST(table, marks_a_median_recovery_that_is_only_an_upper_bound) {
  std::vector repeats(3, measured_row());
  repeats[0]["recovery"] = {1e9};
  repeats[1]["recovery"] = {2e9};
  repeats[2]["recovery"] = {.value = 3e9, .is_upper_bound = true};
  row slower = measured_row();
  slower["recovery"] = {4e9};
  const std::vector<row> rows = ranked({merged(repeats), slower});
  EXPECT_EQ(rows[0].cell("recovery"), "4.0 s") << "a bound is not ranked";
  EXPECT_EQ(rows[1].cell("recovery"), "<= 2.0 s");
  EXPECT_EQ(json::parse(table_json(rows))[1]["bound_metrics"], json::array({"recovery_ns"}));
}

// Every cell of the four kinds of rows; each reason appears once below.
TEST(table, markdown) {
  const auto lines = lines_of(table_markdown(all_kinds()));
  ASSERT_EQ(lines.size(), 14U);
  EXPECT_EQ(
      lines[0],
      "| lock | cluster mode | implementation | scenario | success rate | TPS | samples | p50 | "
      "p99 "
      "| p99.9 | hand-off p50 | fairness | worst success | commands | server commands | safety | "
      "durability "
      "| violations | valid |");
  EXPECT_EQ(
      lines[2],
      "| redis/lua | redis | two scripts | contended | 99.98 % | 1,234 | 20,000 | 1.2 ms | "
      "12.3 ms | - | 853 us | 0.88 | 94.0 % | 2.00 | 3.00 | best-effort | each change | 0 | yes |");
  EXPECT_EQ(
      lines[3],
      "| zookeeper/sequential | redis | two scripts | contended | 99.98 % | >= 1,234 | 20,000 | "
      "<= 1.2 ms | > 1.0 s | - | - | - | 94.0 % | 2.00 | 3.00 | best-effort | each change | 0 | "
      "yes [1] "
      "|");
  EXPECT_THAT(lines[4], HasSubstr("| 3 | INVALID [2] |"));
  EXPECT_EQ(
      lines[5],
      "| redis/setnx | redis | - | contended | - | - | 0 | - | - | - | - | - | - | - | - | none "
      "| - | - | "
      "incomplete [2,3] |");
  EXPECT_EQ(lines[9], "[1] a load thread used 97 % of its core (limit 80 %)");
  EXPECT_EQ(lines[11], "[2] debug build");
  EXPECT_EQ(lines[13], "[3] incomplete: the run has not ended yet, or was killed");
}

// A bar in a name does not end its cell.
TEST(table, markdown_escapes_bars) {
  row r = measured_row();
  r.implementation.summary = "a|b";
  EXPECT_THAT(table_markdown({r}), HasSubstr("| a\\|b |"));
}

TEST(table, in_chinese) {
  const auto lines = lines_of(table_markdown(all_kinds(), language::chinese));
  EXPECT_THAT(lines[0], HasSubstr("| 锁 | 集群模式 | 实现方式 | 场景 | 获取成功率 | TPS |"));
  EXPECT_THAT(lines[2], HasSubstr("| redis/lua | redis | two scripts | 竞争 | 99.98 % | 1,234 |"));
  EXPECT_THAT(lines[4], HasSubstr("无效 [2]"));
  EXPECT_EQ(lines[9], "[1] 一个负载线程用了其核心的 97 %（上限 80 %）");
  EXPECT_THAT(table_terminal(all_kinds(), 200, language::chinese), HasSubstr("获取成功率"));
}

// A dash if a lock does not run there; a lock with an option is a separate lock.
TEST(table, overview) {
  row other = measured_row();
  other.topology = "redis-cluster";
  other.implementation.options = {{"release", "del"}};
  other["tps"] = {200};
  const auto lines = lines_of(
      sheet_markdown({.sections = {tps_by_topology({measured_row(), other}, language::english)}}));
  EXPECT_EQ(lines[0], "**TPS by lock and cluster mode: contended**");
  EXPECT_EQ(lines[2], "| lock | redis | redis-cluster |");
  EXPECT_EQ(lines[4], "| redis/lua | 1,234 | - |");
  EXPECT_EQ(lines[5], "| redis/lua [release=del] | - | 200 |");
}

TEST(table, by_backend) {
  row redis = measured_row(), keeper = measured_row(), mysql = measured_row();
  keeper.lock = "zookeeper/sequential";
  mysql.lock = "mysql/for_update";
  constexpr std::array<std::string_view, 2> order{"mysql", "zookeeper"};
  const auto rows = by_backend({redis, keeper, mysql}, order);
  EXPECT_EQ(rows[0].lock, "mysql/for_update");
  EXPECT_EQ(rows[1].lock, "zookeeper/sequential");
  EXPECT_EQ(rows[2].lock, "redis/lua");
}

// Numbers as numbers, quotes where a comma needs them, empty if unknown.
TEST(table, csv) {
  row quoted = bound_row();
  quoted.implementation.summary = "the \"first\", and best";
  const auto lines = lines_of(table_csv({measured_row(), quoted, killed_row()}));
  ASSERT_EQ(lines.size(), 4U);
  EXPECT_EQ(lines[0],
            "lock,topology,implementation,scenario,success_rate,tps,samples,p50_ns,p90_ns,p99_ns,"
            "p999_ns,max_ns,handoff_p50_ns,fairness,worst_success,worst_p99_ns,"
            "commands_per_acquire,server_commands_per_acquire,recovery_ns,safety_class,durability,"
            "violations,valid,bound,"
            "complete,reasons,"
            "run,runs,"
            "tps_low,tps_high,rank,progress,errors,top_error,top_error_count,"
            "bound_metrics,connections,reimplementation,sweep,measured,"
            "name,client_file,safety_declared,started_utc,cpu,server_version,client_version,"
            "lockmark_version,grade,headline,command_grade,limits,granted_p50_ns,granted_p99_ns,"
            "late_grants,refused_metrics,clients,pipelined,syncs_to_disk,"
            "operation_p50_ns,operation_p99_ns,retries,lost_updates,oversold,sold_out,"
            "rejected_writes,deadlocks,write,control,database,latency_span,latency_p50_ns,latency_"
            "p99_ns,unserved_clients,server_cpu_ns_per_cycle,busiest_node_cpu_ns_per_cycle,"
            "server_cpu_unknown\r");
  EXPECT_EQ(lines[1],
            "redis/lua,redis,two scripts,contended,0.9998,1234.4,20000,1200000,3456000,12340000,,> "
            "1000000000,853000,0.876,0.94,> 1000000000,2.0,3.0,,best-effort,each "
            "change,0,true,false,true,,first,1,"
            ",,,,,,,,,false,,true,redis/lua,,true,,,,,,pass,PASS,undecided,,,,,,,,"
            ",,,,,,,,,,false,,acquire,1200000,12340000,,,,\r");
  EXPECT_THAT(lines[2], HasSubstr("\"the \"\"first\"\", and best\""));
  EXPECT_THAT(lines[2], HasSubstr(",true,true,true,a load thread"));
  EXPECT_EQ(
      lines[3],
      "redis/setnx,redis,,contended,,,0,,,,,,,,,,,,,none,,,false,false,false,\"incomplete: the "
      "run has "
      "not ended yet, or was killed; debug build\",fourth,1,,,,,,,,,,false,,true,"
      "redis/setnx,,true,,,,,,undecided,\"UNDECIDED: the run has not ended yet, or was killed\","
      "undecided,,,,,,,,"
      ",,,,,,,,,,false,,acquire,,,,,,\r");
}

// The keys are a contract: exactly these, in every row.
TEST(table, csv_starts_with_the_columns_of_each_release) {
  const std::string header = lines_of(table_csv({measured_row()}))[0];
  int checked = 0;
  for (const auto& release : std::filesystem::directory_iterator("tests/compatibility/releases")) {
    if (!std::filesystem::exists(release.path() / "interface.json")) continue;  // only results
    const auto interface = nlohmann::json::parse(std::ifstream(release.path() / "interface.json"));
    const std::vector<std::string> columns = interface.at("csv").at("table/table.csv");
    EXPECT_THAT(header, testing::StartsWith(joined(columns, {}, ","))) << release.path();
    ++checked;
  }
  EXPECT_GE(checked, 1);
}

TEST(table, a_new_csv_column_follows_the_listed_ones) {
  const record fields{{"lock", "a"}, {"new", 1}, {"tps", 2}, {"newer", 3}};
  EXPECT_EQ(csv_document(fields, {fields}, verdicts::conclude({}), "lock,tps,command_grade,limits"),
            "lock,tps,command_grade,limits,new,newer\r\na,2,undecided,,1,3\r\n");
}

TEST(table, json_keys) {
  const json rows = json::parse(table_json(all_kinds()));
  ASSERT_EQ(rows.size(), 4U);
  for (const json& r : rows) {
    std::vector<std::string> keys;
    for (const auto& item : r.items()) keys.push_back(item.key());
    EXPECT_THAT(
        keys,
        ElementsAre(
            "lock", "topology", "scenario", "success_rate", "tps", "samples", "acquire_ns",
            "handoff_ns", "fairness", "worst_client", "commands_per_acquire",
            "server_commands_per_acquire", "recovery_ns", "granted_ns", "late_grants",
            "operation_ns", "retries", "lost_updates", "oversold", "sold_out", "rejected_writes",
            "deadlocks", "server_cpu_ns_per_cycle", "busiest_node_cpu_ns_per_cycle", "safety_class",
            "durability", "violations", "valid", "reasons", "bound", "run", "progress", "errors",
            "top_error", "top_error_count", "bound_metrics", "refused_metrics", "connections",
            "reimplementation", "sweep", "measured", "name", "client_file", "safety_declared",
            "started_utc", "cpu", "server_version", "client_version", "lockmark_version", "grade",
            "headline", "clients", "pipelined", "syncs_to_disk", "write", "control", "database",
            "server_cpu_unknown", "latency_span", "latency_p50_ns", "latency_p99_ns",
            "unserved_clients", "command_grade"));
    EXPECT_EQ(r["acquire_ns"].size(), 5U);
  }
  EXPECT_EQ(json::parse(table_json({})), json::array());
}

// Numbers, "> N" and null in their places.
TEST(table, json_values) {
  const json rows = json::parse(table_json(all_kinds()));
  EXPECT_EQ(rows[0]["acquire_ns"],
            json::parse(R"({"p50":1200000,"p90":3456000,"p99":12340000,"p999":null,
                            "max":"> 1000000000"})"));
  EXPECT_EQ(rows[0]["success_rate"], 0.9998);
  EXPECT_EQ(rows[0]["handoff_ns"], 853'000);
  EXPECT_EQ(rows[0]["worst_client"], (json{{"success_rate", 0.94}, {"p99_ns", "> 1000000000"}}));
  EXPECT_EQ(rows[0]["reasons"], json::array());
  EXPECT_EQ(rows[1]["bound"], true);
  EXPECT_EQ(rows[1]["valid"], true);
  EXPECT_EQ(rows[1]["fairness"], nullptr);
  EXPECT_EQ(rows[2]["valid"], false);
  EXPECT_EQ(rows[3]["valid"], false);
  EXPECT_EQ(rows[3]["tps"], nullptr);
  EXPECT_EQ(rows[3]["violations"], nullptr);
}

// How long a dead holder keeps the others waiting; without a row that tells there is no column. The
// shortest time is the best, and a lock that was not granted again comes last.
TEST(table, recovery) {
  EXPECT_THAT(table_markdown(all_kinds()), Not(HasSubstr("ecovery")));
  row leased = measured_row(), never = bound_row(), soon = measured_row();
  leased["recovery"] = {1'500'000'000};
  never["recovery"] = {9'500'000'000, true};
  never.bound = false;
  soon["recovery"] = {20'000'000};
  soon.lock = "mysql/for_update";
  for (row* r : {&leased, &never, &soon}) r->scenario = "holder_killed";
  const auto rows = ranked({never, leased, soon});
  EXPECT_EQ(rows[0].lock, "mysql/for_update");
  EXPECT_EQ(rows[2].lock, "zookeeper/sequential");
  const auto text = table_markdown(rows);
  EXPECT_THAT(text,
              AllOf(HasSubstr("| server commands | recovery |"), HasSubstr("| 1.5 s |"),
                    HasSubstr("| > 9.5 s |"), HasSubstr("Recovery is the time from the fault")));
  EXPECT_THAT(table_markdown(rows, language::chinese), HasSubstr("恢复时间是"));
  EXPECT_EQ(json::parse(table_json(rows))[2]["recovery_ns"], "> 9500000000");
}

// --wide shows what a narrow terminal has no room for.
TEST(table, all_columns_of_a_narrow_terminal) {
  const auto text = table_terminal(all_kinds(), 80, language::english, {}, true);
  EXPECT_THAT(text, AllOf(HasSubstr("implementation"), HasSubstr("durability"),
                          Not(HasSubstr("Use --wide"))));
  expect_lines_fit(text, 80);
  expect_lines_fit(table_terminal(all_kinds(), 80, language::chinese, {}, true), 80);
}

// At 240 columns nothing is left out; columns line up.
TEST(table, wide_terminal) {
  const std::string text = table_terminal(all_kinds(), 240);
  const auto lines = lines_of(text);
  EXPECT_EQ(lines[0], "contended");
  EXPECT_THAT(text, Not(HasSubstr("Use --wide")));
  for (const char* cell : {"two scripts", "12.3 ms", ">= 1,234", "<= 1.2 ms", "INVALID [2]"}) {
    EXPECT_THAT(text, HasSubstr(cell));
  }
  const auto end_of_tps = lines[1].find("TPS") + 3;
  EXPECT_EQ(lines[2].substr(end_of_tps - 5, 5), "1,234");
  EXPECT_EQ(lines[5].substr(end_of_tps - 2, 2), " -");
}

// Narrow terminals lose columns, which are named, but never the important ones.
TEST(table, narrow_terminal) {
  for (const std::size_t width : {80U, 100U, 120U, 160U}) {
    const std::string text = table_terminal(all_kinds(), width);
    for (const std::string& line : lines_of(text)) EXPECT_LE(line.size(), width) << line;
    for (const char* kept : {"lock", "TPS", "p99", "fairness", "safety", "violations", "valid",
                             "INVALID", "incomplete"}) {
      EXPECT_THAT(text.substr(0, text.find("Percentiles are")), HasSubstr(kept)) << width;
    }
    EXPECT_THAT(text, HasSubstr("Use --wide to see the columns that did not fit: implementation"))
        << width;
  }
}

// What is the same in every row says nothing of the locks, and gives way to what differs.
TEST(table, narrow_terminal_keeps_what_differs) {
  row other = measured_row();
  other.lock = "mysql/optimistic_version";
  other["fairness"] = {0.98};
  other["tps"] = {1111};
  other.safety_class = "none";
  const std::string text = table_terminal({measured_row(), other}, 80);
  EXPECT_THAT(lines_of(text)[1], AllOf(HasSubstr("  fairness  "), HasSubstr("  safety  "),
                                       Not(HasSubstr("implementation"))));
  EXPECT_THAT(
      text,
      HasSubstr("Columns with the same value in every row: cluster mode = redis, implementation"));
  EXPECT_THAT(lines_of(table_terminal({measured_row(), other}, 78))[1],
              AllOf(HasSubstr("  safety  "), Not(HasSubstr("violations"))));
  row broken = other;
  broken["violations"] = {7};
  EXPECT_THAT(lines_of(table_terminal({broken, broken}, 80))[1], HasSubstr("violations"));
}

// What a fault showed of a lock stands in the place of its class, in the rows of every scenario.
TEST(table, tells_on_a_terminal_who_survives_a_pause) {
  row two = measured_row(), one = measured_row(), unpaused = measured_row();
  two.lock = "redis/setnx";
  unpaused.lock = "etcd/mutex";
  row paused_two = two, paused_one = one;
  paused_two.scenario = paused_one.scenario = "holder_paused";
  paused_two["violations"] = {1};
  const auto lines = lines_of(table_terminal({one, two, unpaused, paused_one, paused_two}, 80));
  EXPECT_THAT(lines[1], HasSubstr("holder paused"));
  EXPECT_THAT(lines[2], HasSubstr("safe (best-effort)"));
  EXPECT_THAT(lines[3], HasSubstr("two holders (best-effort)"));
  EXPECT_THAT(lines[4], AllOf(HasSubstr("  best-effort"), Not(HasSubstr("safe"))));
}

// One heading per scenario.
TEST(table, terminal_groups_scenarios) {
  row other = measured_row();
  other.scenario = "uncontended";
  const auto lines = lines_of(table_terminal({measured_row(), bound_row(), other}, 200));
  EXPECT_EQ(lines[0], "contended");
  EXPECT_EQ(lines[4], "");
  EXPECT_EQ(lines[5], "uncontended");
}

// The fastest first; INVALID and incomplete rows after all ranked ones, however fast.
TEST(ranking, never_ranks_what_is_not_valid) {
  row slow = measured_row(), fast = measured_row(), elsewhere = measured_row();
  slow.run = "slow";
  slow["tps"] = {10};
  fast.run = "fast";
  fast["tps"] = {5'000};
  elsewhere.run = "elsewhere";
  elsewhere.scenario = "uncontended";
  std::vector<std::string> order;
  for (const row& r : ranked({killed_row(), invalid_row(), elsewhere, slow, fast})) {
    order.push_back(r.run);
  }
  EXPECT_THAT(order, ElementsAre("fast", "slow", "fourth", "third", "elsewhere"));
}

row with_speed(double tps, const char* run = "") {
  row r = measured_row();
  r.run = run;
  r["tps"] = {tps};
  return r;
}

// Of several runs: the median, the ends of the interval, and sums of what is counted.
TEST(repeats, become_one_row) {
  row censored = with_speed(120, "third");
  censored["p99"] = {1e9, true};
  row violated = with_speed(100, "first");
  violated["violations"] = {2};
  const row one = merged({violated, with_speed(90, "second"), censored});
  EXPECT_EQ(one.run, "first");
  EXPECT_THAT(one.runs, ElementsAre("first", "second", "third"));
  EXPECT_EQ(one["tps"], (reading{100}));
  EXPECT_EQ(one.interval_of(known_figure("tps")), (interval{90, 120}));
  EXPECT_EQ(one["violations"], (reading{2}));
  EXPECT_EQ(one["p99"], measured_row()["p99"]);  // the median is known, the upper end is not
  EXPECT_FALSE(one.interval_of(known_figure("p99")).has_value());
  EXPECT_THAT(table_markdown({one}), HasSubstr("| 100 (90.0–120) |"));
}

// What cannot be believed is left out as long as there is something else, and told.
TEST(repeats, leave_out_what_is_not_valid) {
  const row one = merged({with_speed(100), invalid_row(), with_speed(90)});
  EXPECT_TRUE(one.valid);
  EXPECT_EQ(one.interval_of(known_figure("tps")), (interval{90, 100}));
  EXPECT_THAT(
      texts_of(one.reasons),
      Contains(HasSubstr("1 of 3 runs were excluded because they were INVALID or incomplete")));
  EXPECT_FALSE(merged({invalid_row(), invalid_row()}).valid);
}

TEST(repeats, keep_the_violations_of_an_invalid_run) {
  row violated = invalid_row();
  violated["violations"] = {2};
  EXPECT_EQ(merged({with_speed(100), violated, with_speed(90)})["violations"], (reading{2}));
}

row repeated(double low, double middle, double high) {
  return merged({with_speed(low), with_speed(middle), with_speed(high)});
}

// Apart only where the intervals are; a bound is no measurement, and comes after those.
TEST(ranking, tells_rows_apart_by_their_intervals) {
  row bound = repeated(500, 600, 700);
  bound.bound = true;
  const auto rows = ranked({repeated(80, 90, 105), bound, repeated(100, 110, 120),
                            repeated(50, 55, 60), repeated(101, 104, 130)});
  std::vector<std::optional<std::size_t>> ranks;
  for (const row& r : rows) ranks.push_back(r.rank);
  EXPECT_THAT(ranks, ElementsAre(1, 1, 1, 4, std::nullopt));
  EXPECT_TRUE(rows.back().bound);
  EXPECT_FALSE(ranked({measured_row(), measured_row()})[0].rank.has_value());
}

TEST(ranking, at_a_fixed_rate_is_by_success_and_then_by_latency) {
  std::vector<row> rows(4, measured_row());
  const std::array success{0.77, 1.0, 0.98, 1.0};
  for (std::size_t i = 0; i < rows.size(); ++i) {
    rows[i].run = std::to_string(i);
    rows[i].at_rate = true;
    rows[i]["success_rate"] = {success.at(i)};
    rows[i]["p99"] = {};
    rows[i]["p50"] = {1e6 * static_cast<double>(i == 1 ? 9 : i + 1)};
  }
  EXPECT_THAT(distinct(ranked(rows), &row::run), ElementsAre("3", "1", "2", "0"));
}

TEST(repeats, give_the_violations_of_all_runs_in_their_verdict) {
  row violated = measured_row();
  violated["violations"] = {32};
  violated.obligations.refute(verdicts::kind::exclusion,
                              restored_message("verdict_violations", {"32"}));
  EXPECT_EQ(merged({violated, violated}).verdict().headline(), "NOT HELD: 64 violations");
}

TEST(table, names_the_span_of_each_latency_if_the_job_writes) {
  row writing = measured_row();
  writing.write_mode = "locked";
  writing.reimplements = "Redisson";
  writing["operation_p50"] = {26e6};
  EXPECT_THAT(
      table_markdown({writing}),
      AllOf(HasSubstr("| samples | p50 | p99 | acquire p99.9 |"),
            HasSubstr("| 20,000 | 26.0 ms | - |"), HasSubstr("| acquire p50 | acquire p99 |"),
            HasSubstr("reimplementations, not the original libraries: redis/lua")));
  EXPECT_THAT(table_markdown({writing, measured_row()}),
              AllOf(HasSubstr("| samples | acquire p50 |"), HasSubstr("| operation p50 |")));
}

// The intervals of the speed are given up before the fairness, and no longer spoken of.
TEST(ranking, on_a_narrow_terminal_stands_for_the_intervals) {
  std::vector<row> rows = ranked({repeated(18000, 19000, 19100), repeated(16000, 17000, 18100)});
  rows[0]["fairness"] = {0.97};
  rows[0].lock = "mysql/optimistic_version";
  const std::string wide = table_terminal(rows, 200), narrow = table_terminal(rows, 80);
  EXPECT_THAT(wide, AllOf(HasSubstr("19,000 (18,000–19,100)"), HasSubstr("show the range")));
  EXPECT_THAT(narrow, AllOf(HasSubstr("  19,000  "), HasSubstr(" fairness "),
                            Not(HasSubstr("18,000")), Not(HasSubstr("show the range"))));
}

// At a given rate all grant the same, and the waits tell who is faster.
TEST(ranking, of_rows_at_a_rate_is_by_their_waits) {
  const auto at_rate = [](double p99, const char* run) {
    row r = with_speed(100, run);
    r.at_rate = true;
    r["p99"] = {p99};
    return r;
  };
  const auto three = [&](double low, double middle, double high, const char* run) {
    return merged({at_rate(low, run), at_rate(middle, run), at_rate(high, run)});
  };
  const auto rows = ranked({three(20e6, 30e6, 40e6, "slow"), three(1e6, 2e6, 3e6, "fast"),
                            three(35e6, 36e6, 50e6, "slow, too")});
  EXPECT_EQ(rows[0].run, "fast");
  EXPECT_EQ(rows[0].rank, 1U);
  EXPECT_EQ(rows[1].run, "slow");
  EXPECT_EQ(rows[1].rank, 2U);
  EXPECT_EQ(rows[2].rank, 2U);
}

}  // namespace
}  // namespace lockmark::report
