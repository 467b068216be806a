// The rows of tables and their settings.
#include "studies/table/table_lines.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/stats/random.hpp"
#include "runner/jobs/row_labels.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {
namespace {

using testing::Contains;
using testing::Not;

// Locks with keys of their own are asked at shares of what they did in a closed loop, so those rows
// come after all that they need.
TEST(table_lines, of_a_full_table_end_with_loads) {
  const catalogue known;
  table_options g;
  g.full = true;
  const auto lines = lines_on(known, g, "redis");
  const auto closed = std::ranges::count(lines, 0.0, &table_line::load);
  const auto own_keys = std::ranges::count_if(
      lines, [](const table_line& l) { return l.load == 0 && l.scenario == "uncontended"; });
  EXPECT_GT(own_keys, 10);
  EXPECT_EQ(static_cast<std::ptrdiff_t>(lines.size()) - closed, 3 * own_keys);
  const auto first = std::ranges::find_if(lines, [](const table_line& l) { return l.load > 0; });
  EXPECT_EQ(first - lines.begin(), closed);
  EXPECT_EQ(first->title(), "uncontended_30");
  EXPECT_EQ(lines.back().title(), "uncontended_80");
}

TEST(table_lines, ask_for_a_share_of_what_the_lock_can_do) {
  const catalogue known;
  table_options g;
  g.full = true;
  const table_line l{
      .lock = &known.lock("redis/lua"), .scenario = "uncontended", .option = "", .load = 0.6};
  EXPECT_THAT(defaults_of(g, l, "redis", 1000),
              testing::AllOf(Contains("load.loop=poisson"), Contains("load.rate=600.000/s")));
  g.set = {"load.loop=open"};
  EXPECT_EQ(job_of(g, l, "redis", 1000).loop, config::loop_kind::open)
      << "users have the last word";
}

TEST(table_lines, take_short_options_over_their_own_settings_and_set_over_both) {
  const catalogue known;
  table_options g;
  g.load.duration = "2s";
  g.load.clients = "6";
  g.set = {"hold=9ms"};
  g.load.hold = "1ms";
  const table_line l{
      .lock = &known.lock("redis/lua"), .scenario = "contended", .option = "", .load = 0};
  const config::job job = job_of(g, l, "redis", 0);
  EXPECT_EQ(job.stop_at_most, std::chrono::seconds{2});
  EXPECT_EQ(job.stop_samples, 0U);
  EXPECT_EQ(job.instances, 3U);
  EXPECT_EQ(job.participants, 3U) << "the table's four processes would exceed the instances";
  EXPECT_EQ(job.clients, 2U);
  EXPECT_EQ(config::print_distribution(job.hold), "9ms");
}

TEST(table_lines, have_one_row_for_each_client_beside_the_named_locks) {
  const catalogue known;
  table_options g;
  g.scenarios = {"contended"};
  g.clients = {"a.py", "b.py"};
  g.chosen_clients = {{"a.py", "exec/lock", {"options.client=a.py"}},
                      {"b.py", "exec/lock", {"options.client=b.py"}}};
  EXPECT_EQ(joined(lines_on(known, g, "redis"), &table_line::lock_name), "a.py, b.py");
  g.locks = {"redis/lua"};
  const auto lines = lines_on(known, g, "redis");
  EXPECT_EQ(joined(lines, &table_line::lock_name), "redis/lua, a.py, b.py");
  EXPECT_TRUE(job_of(g, lines.at(0), "redis", 0).options.empty());
  EXPECT_EQ(job_of(g, lines.at(2), "redis", 0).options.at("client"), "b.py");
}

TEST(table_lines, give_each_repetition_the_next_seed) {
  const catalogue known;
  table_options g;
  const table_line l{.lock = &known.lock("redis/lua"), .scenario = "contended", .option = ""};
  EXPECT_EQ(job_of(g, l, "redis", 0, 2).seed, 3U);
  g.load.seed = "40";
  EXPECT_EQ(job_of(g, l, "redis", 0, 2).seed, 42U);
}

// A dead holder is missed where others wait for it.
TEST(table_lines, of_a_death_are_of_locks_with_one_holder) {
  const catalogue known;
  table_options g;
  g.full = true;
  std::vector<std::string_view> locks;
  for (const table_line& l : lines_on(known, g, "mysql")) {
    if (l.title() != "holder_killed") continue;
    locks.push_back(l.lock->name);
  }
  EXPECT_THAT(locks, Contains("mysql/for_update"));
  EXPECT_THAT(locks, Not(Contains("mysql/optimistic_version")));
}

// A client's death is the same on more servers, but another cluster is.
TEST(table_lines, of_a_death_are_on_the_first_topology_of_this_machine) {
  const catalogue known;
  table_options g;
  g.full = true;
  const std::vector<named_target> targets{{"redis", "local:redis"},
                                          {"redis-sentinel", "local:redis-sentinel"},
                                          {"redis-independent", "local:redis-independent"},
                                          {"mine", "redis://127.0.0.1:1"}};
  const auto deaths = [&](std::span<const named_target> among, std::size_t target) {
    std::vector<std::string_view> locks;
    const named_target& t = among[target];
    for (const table_line& l : lines_of(known, g, among, t, expected_form(t.target))) {
      if (l.title() == "holder_killed") locks.push_back(l.lock->name);
    }
    return locks;
  };
  EXPECT_THAT(deaths(targets, 0), Contains("redis/lua"));
  EXPECT_THAT(deaths(targets, 1), Not(Contains("redis/lua")));
  EXPECT_THAT(deaths(targets, 2), Contains("redis/redlock"));
  EXPECT_THAT(deaths(targets, 3), Contains("redis/lua"));
  EXPECT_THAT(deaths(std::span(targets).subspan(1), 0), Contains("redis/lua"));
}

// Three runs of 1,250 rows are less than three hours only if most take little more than a second.
TEST(table_lines, of_a_full_table_are_as_short_as_a_p99_allows) {
  const catalogue known;
  table_options g;
  g.full = true;
  for (const table_line& l : lines_on(known, g, "redis")) {
    const std::vector<std::string> set = defaults_of(g, l, "redis", 1000);
    if (l.title() == "holder_killed") {
      EXPECT_THAT(set, testing::ElementsAre("stop.duration=6s", "wait=7s"));
    } else {
      EXPECT_THAT(set, Contains("stop.samples=380"));
    }
  }
  g.scenarios = {"contended"};
  const table_line l{
      .lock = &known.lock("redis/lua"), .scenario = "contended", .option = "", .load = 0};
  EXPECT_THAT(defaults_of(g, l, "redis", 0), testing::ElementsAre("participants=4"))
      << "a job that is asked for is run as it is";
}

std::vector<std::string> locks_and_targets(const table_options& g) {
  const catalogue known;
  std::vector<std::string> all;
  for (const named_target& t : read_targets(g)) {
    for (const table_line& l : lines_on(known, g, expected_form(t.target))) {
      all.push_back(std::string(l.lock->name) + " " + t.name);
    }
  }
  return all;
}

TEST(table_lines, of_a_quick_table_include_redlock_and_etcd) {
  EXPECT_THAT(locks_and_targets({}),
              testing::AllOf(testing::SizeIs(30), Contains("etcd/mutex etcd"),
                             Contains("redis/redlock redis-independent")));
}

TEST(table_lines, of_the_topologies_preset_fill_the_requested_table) {
  table_options g;
  g.preset = "topologies";
  EXPECT_THAT(locks_and_targets(g),
              testing::AllOf(testing::SizeIs(16),
                             testing::IsSupersetOf(
                                 {"mysql/for_update mysql", "zookeeper/sequential zookeeper-3",
                                  "redis/setnx redis-sentinel", "redis/redisson redis-cluster",
                                  "redis/redlock redis-independent"})));
}

TEST(row_labels, mark_the_reimplementations_but_not_the_real_clients) {
  const catalogue known;
  const auto labelled = [&](const char* lock) {
    report::row r;
    r.lock = lock;
    r.implementation.summary = known.lock(lock).algorithm;
    r.connections = "auto";
    r = with_backend_labels(r);
    return r.reimplements + "," + r.connections;
  };
  EXPECT_EQ(labelled("redis/redisson"), "Redisson,per_client");
  EXPECT_EQ(labelled("redis/redlock"), "Redlock,per_client");
  EXPECT_EQ(labelled("zookeeper/sequential"), "Curator,shared");
  EXPECT_EQ(labelled("etcd/mutex"), "etcd's Go client,shared");
  EXPECT_EQ(labelled("redis/lua"), ",per_client");
  EXPECT_EQ(labelled("exec/redisson"), ",");
}

TEST(table_layout, is_no_overview_if_the_user_changes_the_clients_or_keys) {
  table_options g;
  g.load.hold = "1ms";
  EXPECT_EQ(g.layout(), report::layout::overview);
  g.set = {"keys=own"};
  EXPECT_EQ(g.layout(), report::layout::by_scenario);
  g.set.clear();
  g.load.clients = "8";
  EXPECT_EQ(g.layout(), report::layout::by_scenario);
}

TEST(table_lines, keep_a_named_target_with_a_hyphen) {
  table_options g;
  g.targets = {"redis://my-host", "local:redis-cluster"};
  EXPECT_EQ(read_targets(g).size(), 2U);
}

TEST(table_sweep, splits_only_at_commas_outside_parentheses) {
  const table_sweep sweep =
      read_sweep("hold=uniform(1ms, 2ms), 5ms", job_template("contended"), {});
  ASSERT_EQ(sweep.points.size(), 2U);
  EXPECT_THAT(sweep.points[0].settings, testing::ElementsAre("hold=uniform(1ms, 2ms)"));
  EXPECT_EQ(sweep.points[1].value, "5ms");
  EXPECT_THAT(read_sweep("clients=6", job_template("contended"), {}).points.at(0).settings,
              testing::ElementsAre("load.instances=3", "load.clients=2"));
}

TEST(table_sweep, of_clients_keeps_the_instances_that_the_user_set) {
  command_options given;
  given.set = {"load.instances=2"};
  EXPECT_THAT(read_sweep("clients=8", job_template("contended"), given).points.at(0).settings,
              testing::ElementsAre("load.instances=2", "load.clients=4"));
  EXPECT_THROW(read_sweep("clients=8,9", job_template("contended"), given), usage_error);
}

TEST(table_sweep, changes_the_recorded_job_only_if_the_job_needs_a_value) {
  table_options given;
  given.sweep = read_sweep("connections=pool(4),pool(16)", job_template("contended"), given);
  EXPECT_FALSE(user_job(given, "contended").connections.is_pool());
  given.set = {"work=same_pool"};
  EXPECT_TRUE(user_job(given, "contended").connections.is_pool());
  given.sweep = {};
  EXPECT_THROW(user_job(given, "contended"), std::runtime_error);
}

TEST(table_sweep, reads_back_any_list_and_refuses_a_damaged_one) {
  stats::random_source random(3);
  for (int i = 0; i < 100; ++i) {
    std::vector<std::string> values;
    for (std::uint64_t n = 1 + random.below(4); n > 0; --n) {
      values.push_back(std::to_string(n) + (random.below(2) == 0 ? "ms" : "us"));
      if (random.below(2) == 0) values.back() = "uniform(0s," + values.back() + ")";
    }
    std::string text = "hold=" + joined(values, {}, ",");
    EXPECT_EQ(joined(read_sweep(text, job_template("contended"), {}).points, &sweep_point::value),
              joined(values));
    text.insert(random.below(text.size() + 1), random.below(2) == 0 ? ",," : "?");
    EXPECT_THROW(read_sweep(text, job_template("contended"), {}), usage_error) << text;
  }
}

TEST(table_lines, of_a_quick_table_are_closed_loops_of_the_usual_locks) {
  const catalogue known;
  const auto lines = lines_on(known, {}, "redis");
  EXPECT_EQ(lines.size(), 12U);  // four locks, three scenarios
  for (const table_line& l : lines) {
    EXPECT_EQ(l.load, 0);
    const std::vector<std::string> set = defaults_of({}, l, "redis", 0);
    EXPECT_THAT(set, Not(Contains("load.loop=poisson")));
    // A p99 needs 368.
    EXPECT_THAT(set, Contains("stop.samples=380"));
    EXPECT_THAT(
        set, Contains(l.scenario == "one_client" ? "stop.duration=300ms" : "stop.duration=500ms"));
  }
}

}  // namespace
}  // namespace lockmark::cli
