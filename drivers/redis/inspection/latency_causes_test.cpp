#include "drivers/redis/inspection/latency_causes.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>

namespace lockmark::redis {
namespace {

reply slow_entry(std::int64_t id, const char* command, const char* key) {
  reply entry;
  entry.parts.resize(4);
  entry.parts[0].number = id;
  entry.parts[2].number = 20'000;
  entry.parts[3].parts.resize(2);
  entry.parts[3].parts[0].text = command;
  entry.parts[3].parts[1].text = key;
  return entry;
}

TEST(latency_causes, have_the_totals_of_other_commands_and_the_keys_that_last) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 200; ++round) {
    const std::uint64_t calls = random() % 1'000'000, us = random() % 1'000'000'000;
    const std::uint64_t lasting = random() % 1000, expiring = random() % 1000;
    const bool live_long = round % 2 == 0;
    server_counters found, expected;
    report_info(
        fmt::format("db0:keys={},expires={},avg_ttl={}\r\n", lasting + expiring, expiring,
                    live_long ? 86'400'000 : 30'000),
        fmt::format("cmdstat_del:calls=5,usec=9\r\ncmdstat_hgetall:calls={},usec={},x=1\r\n", calls,
                    us),
        {}, "a", found);
    report_work(expected, {.kind = work_kind::other_clients,
                           .name = "HGETALL",
                           .server = "a",
                           .events = calls,
                           .total_us = us});
    report_items(expected, "keys", lasting + (live_long ? expiring : 0));
    for (const auto& [name, value] : expected) EXPECT_EQ(found.at(name), value) << name;
  }
}

TEST(latency_causes, count_each_slow_call_of_another_client_once) {
  slow_log_totals totals;
  reply log;
  log.parts = {slow_entry(1, "eval", "lockmark:run:k0"), slow_entry(0, "eval", "secret")};
  totals.add(log);
  log.parts.insert(log.parts.begin(), slow_entry(2, "EVAL", "secret"));
  totals.add(log);
  server_counters found, expected;
  totals.report("a", found);
  report_work(expected, {.kind = work_kind::other_clients,
                         .name = "EVAL",
                         .server = "a slowlog",
                         .events = 2,
                         .total_us = 40'000});
  EXPECT_EQ(found, expected);
}

TEST(latency_causes, count_slow_calls_after_a_restart) {
  slow_log_totals totals;
  reply log;
  for (const std::int64_t id : {70, 0, 1}) {
    log.parts = {slow_entry(id, "keys", "*")};
    totals.add(log);
  }
  server_counters found;
  totals.report("a", found);
  EXPECT_EQ(found.at("report.events.other_clients/stalls_server/KEYS@a slowlog"), 2U);
}

TEST(latency_causes, attribute_a_command_to_others_unless_the_lock_sends_it) {
  for (const char* own : {"lrange", "set"}) {
    server_counters found;
    report_info("", "cmdstat_lrange:calls=5,usec=9\r\n", {own}, "a", found);
    EXPECT_EQ(found.contains("report.us.other_clients/stalls_server/LRANGE@a"),
              own != std::string_view{"lrange"});
  }
}

std::string expiry_info(std::uint64_t hz, std::uint64_t cycles, std::uint64_t ms) {
  return fmt::format(
      "hz:{}\r\nexpired_time_cap_reached_count:{}\r\nexpire_cycle_cpu_milliseconds:{}\r\n", hz,
      cycles, ms);
}

// The number and the total microseconds of the long cycles.
std::pair<std::uint64_t, std::uint64_t> long_cycles_in(const expiry_totals& totals) {
  server_counters found;
  totals.report("a", found);
  return {found.at("report.events.background/stalls_server/the removal of expired keys@a"),
          found.at("report.us.background/stalls_server/the removal of expired keys@a")};
}

TEST(latency_causes, tell_long_expiry_cycles_from_short_ones) {
  struct settings {
    std::uint64_t hz, effort, long_us, short_us;
  };
  for (const settings& s : {settings{10, 1, 25'000, 1000}, settings{100, 0, 2500, 1000},
                            settings{10, 10, 43'000, 3250}}) {
    expiry_totals totals;
    totals.add(expiry_info(s.hz, 40 + 800, (40 * s.long_us + 800 * s.short_us) / 1000), s.effort);
    EXPECT_EQ(long_cycles_in(totals), std::pair(std::uint64_t{40}, 40 * s.long_us));
  }
}

TEST(latency_causes, find_long_expiry_cycles_on_a_slow_server) {
  expiry_totals totals;
  totals.add(expiry_info(100, 40 + 400, 100 + 400) + "expired_keys:100000\r\n", 1);
  EXPECT_EQ(long_cycles_in(totals), std::pair(std::uint64_t{40}, std::uint64_t{100'000}));
}

TEST(latency_causes, ignore_expiry_cycles_that_end_early) {
  expiry_totals totals;
  totals.add(expiry_info(10, 1, 25), 1);
  const auto before = long_cycles_in(totals);
  totals.add(expiry_info(10, 1, 900), 1);
  EXPECT_EQ(long_cycles_in(totals), before);
}

TEST(latency_causes, do_not_count_a_spinning_main_thread_as_busy) {
  const std::string cpu = "used_cpu_user_main_thread:2.5\r\nused_cpu_sys_main_thread:0.5\r\n";
  const std::string valkey = cpu + "server_name:valkey\r\n";
  const std::string offloaded = "io_threaded_reads_processed:7\r\n";
  EXPECT_EQ(main_thread_busy_us(cpu + offloaded), 3'000'000U);
  EXPECT_EQ(main_thread_busy_us(valkey), 3'000'000U);
  EXPECT_EQ(main_thread_busy_us(valkey + offloaded), std::nullopt);
  EXPECT_EQ(main_thread_busy_us(valkey + "used_active_time_main_thread:0.25\r\n" +
                                "used_active_time_io_thread_1:0.0\r\n"),
            250'000U);
}

}  // namespace
}  // namespace lockmark::redis
