#include "drivers/zookeeper/inspection/statistics.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>
#include <random>

namespace lockmark::zookeeper {
namespace {

TEST(statistics, are_the_same_with_either_metrics_provider) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 200; ++round) {
    const std::uint64_t count = random() % 1'000'000, sum = random() % 1'000'000'000;
    const statistics expected{{"cnt_fsynctime", count}, {"sum_fsynctime", sum}, {"znode_count", 5}};
    EXPECT_EQ(read_statistics(fmt::format("zk_version\t3.8.0-abc\nzk_znode_count\t5\n"
                                          "zk_avg_fsynctime\t1.0\nzk_cnt_fsynctime\t{}\n"
                                          "zk_sum_fsynctime\t{}\n",
                                          count, sum)),
              expected);
    EXPECT_EQ(
        read_statistics(fmt::format("zk_znode_count\t5.0\nzk_process_cpu_seconds_total\t1.08\n"
                                    "zk_fsynctime{{quantile=\"0.5\"}}\t1.0\nzk_uptime\tNaN\n"
                                    "zk_fsynctime_count\t{}.0\nzk_fsynctime_sum\t{:.9E}\n",
                                    count, static_cast<double>(sum))),
        expected);
  }
  EXPECT_TRUE(
      read_statistics("mntr is not executed because it is not in the whitelist.\n").empty());
}

TEST(statistics, show_a_missing_sync_only_after_a_write) {
  const std::string flushes = "cnt_sync_processor_queue_flush_time_ms";
  const auto of = [](const std::vector<statistics>& servers) { return durability_of(servers); };
  const statistics syncing{{flushes, 3}, {"cnt_fsynctime", 3}};
  const statistics not_syncing{{flushes, 3}, {"cnt_fsynctime", 0}};
  const statistics idle{{flushes, 0}, {"cnt_fsynctime", 0}};
  EXPECT_EQ(of({syncing, not_syncing}), "as the kernel writes");
  EXPECT_EQ(of({syncing, idle}), "each change");
  EXPECT_EQ(of({idle}), "each change (assumed)");
  EXPECT_EQ(of({statistics{}}), "each change (assumed)");
}

// Each reading has the monitor's count, sum and maximum. Returns the pauses and their milliseconds.
std::pair<int, int> pauses_in(std::initializer_list<std::array<std::uint64_t, 3>> readings) {
  pause_totals totals;
  for (const auto& [count, sum, max] : readings) {
    totals.add({{"cnt_jvm_pause_time_ms", count},
                {"sum_jvm_pause_time_ms", sum},
                {"max_jvm_pause_time_ms", max}});
  }
  server_counters found;
  totals.report("a", found);
  return {
      static_cast<int>(found.at("report.events.background/stalls_server/a pause of the JVM@a")),
      static_cast<int>(found.at("report.us.background/stalls_server/a pause of the JVM@a") / 1000)};
}

TEST(statistics, count_pauses_instead_of_the_samples_of_the_monitor) {
  EXPECT_EQ(pauses_in({{4, 2, 1}, {14, 9, 3}, {23, 712, 695}, {33, 720, 695}}), std::pair(1, 695));
  EXPECT_EQ(pauses_in({{4, 2, 1}, {14, 902, 310}}), std::pair(3, 900));
  EXPECT_EQ(pauses_in({{4, 2, 0}, {14, 702, 0}}), std::pair(1, 700));  // without a maximum
  EXPECT_EQ(pauses_in({{4, 2000, 2000}, {14, 2300, 2000}}), std::pair(1, 300));
}

TEST(statistics, show_no_pause_for_usual_lateness_or_a_restart) {
  EXPECT_EQ(pauses_in({{4, 2000, 2000}, {1204, 3000, 2000}}), std::pair(0, 0));
  EXPECT_EQ(pauses_in({{400, 2000, 900}, {2, 1, 1}, {12, 4, 1}}), std::pair(0, 0));
}

}  // namespace
}  // namespace lockmark::zookeeper
