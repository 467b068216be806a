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
        "a", found);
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

}  // namespace
}  // namespace lockmark::redis
