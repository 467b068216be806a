#include "studies/table/peak_search.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>

#include "harness/base/stats/random.hpp"

namespace lockmark::cli {
namespace {

template <class Curve>
report::row searched(Curve tps_at, std::uint64_t most, bool fewer_first = false) {
  report::row peak;
  peak.lock = "memory/lock";
  while (const auto next = next_trial(peak.trials, most, fewer_first)) {
    EXPECT_LE(*next, most);
    EXPECT_EQ(std::ranges::count(peak.trials, *next, &report::peak_trial::clients), 0);
    if (peak.trials.size() > 10) break;
    const double tps = tps_at(static_cast<double>(*next));
    peak.trials.push_back({.clients = *next, .tps = {tps}, .is_usable = tps > 0});
    std::ranges::sort(peak.trials, {}, &report::peak_trial::clients);
  }
  peak.clients = best_clients(peak.trials);
  return peak;
}

// The curves follow the Universal Scalability Law, and some end where attempts begin to fail.
TEST(peak_search, comes_close_to_a_full_sweep_in_a_few_trials) {
  stats::random_source draw(1);
  for (int curve = 0; curve < 3000; ++curve) {
    const double contention = std::pow(10, -3 * draw.uniform01());
    const double coherency = std::pow(10, -1.5 - (6 * draw.uniform01()));
    const double fails_from = curve % 5 == 0 ? std::pow(2, 3 + (8 * draw.uniform01())) : HUGE_VAL;
    const auto tps_at = [&](double n) {
      return n >= fails_from ? 0 : n / (1 + (contention * (n - 1)) + (coherency * n * (n - 1)));
    };
    const std::uint64_t most = curve % 3 == 0 ? first_peak_clients : most_peak_clients;
    double best = 0;
    for (auto n = fewest_peak_clients; n <= most; n *= 2)
      best = std::max(best, tps_at(static_cast<double>(n)));
    const report::row peak = searched(tps_at, most, curve % 2 == 0);
    ASSERT_GE(tps_at(static_cast<double>(peak.clients)), 0.9 * best)
        << contention << " " << coherency << " " << fails_from << " " << most;
    ASSERT_LE(peak.trials.size(), 6U);
  }
}

TEST(peak_search, ends_whatever_the_trials_give) {
  stats::random_source draw(2);
  for (int curve = 0; curve < 3000; ++curve) {
    const auto any = [&](double) { return static_cast<double>(draw.below(4)); };
    ASSERT_LE(searched(any, most_peak_clients).trials.size(), 9U);
  }
}

TEST(peak_search, calls_a_peak_plain_only_if_the_server_was_the_limit) {
  EXPECT_TRUE(doubt_about_peak(searched([](double n) { return n; }, most_peak_clients)));
  report::row level = searched([](double) { return 100.0; }, most_peak_clients);
  EXPECT_FALSE(doubt_about_peak(level));
  EXPECT_TRUE(doubt_about_peak(level, {.client_queues = 0.7}));
  using report::utilization;
  for (const auto part :
       {&utilization::load_thread, &utilization::scarce_cores, &utilization::client_queues,
        &utilization::server_core_wait, &utilization::machine_cpu}) {
    level.busy = {};
    level.busy.*part = part == &utilization::machine_cpu ? 0.9 : 0.6;
    EXPECT_TRUE(doubt_about_peak(level));
    level.busy.server_cpu = 0.95;
    EXPECT_FALSE(doubt_about_peak(level));
    level.busy.server_thread = std::exchange(level.busy.server_cpu, 0);
    EXPECT_FALSE(doubt_about_peak(level));
  }
}

TEST(peak_search, opens_no_further_connections_to_the_server_of_a_user) {
  const auto most = [](const std::string& lock, const std::string& connections) {
    return most_clients_for(
        config::parse_job("load: {instances: 4, clients: 16}\nstop: {duration: 1s}", "job",
                          {"lock=" + lock, "connections=" + connections}),
        false);
  };
  EXPECT_EQ(most("mysql/for_update", "auto"), 64U);
  EXPECT_EQ(most("mysql/for_update", "pool(20)"), 64U);
  EXPECT_EQ(most("exec/curator", "auto"), 64U);
  EXPECT_EQ(most("etcd/mutex", "per_client"), 64U);
  EXPECT_EQ(most("etcd/mutex", "auto"), 1024U);
  EXPECT_EQ(most("redis/lua", "shared"), 1024U);
}

TEST(peak_search, opens_no_further_connections_to_the_database_of_a_user) {
  const auto most = [](const std::string& rows, const std::string& connections) {
    return most_clients_for(
        config::parse_job("load: {instances: 4, clients: 16}\nstop: {duration: 1s}", "job",
                          {"lock=redis/lua", "resource.write=locked", "resource.target=" + rows,
                           "connections=" + connections}),
        true);
  };
  EXPECT_EQ(most("mysql://127.0.0.1/app", "auto"), 64U);
  EXPECT_EQ(most("mysql://127.0.0.1/app", "pool(4)"), 1024U);
  EXPECT_EQ(most("local:mysql", "auto"), 1024U);
}

}  // namespace
}  // namespace lockmark::cli
