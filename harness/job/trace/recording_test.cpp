#include "harness/job/trace/recording.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "harness/base/errors.hpp"
#include "harness/job/trace/testing/read_text.hpp"
#include "harness/job/trace/time_sorter.hpp"

namespace lockmark::trace {
namespace {

using namespace std::chrono_literals;

TEST(trace_recording, sorts_rows_and_finds_the_hottest_keys) {
  const recording recorded(lines_of("time,key,hold_ms\n11,b,2\n10,a,4\n13,b,\n12,b,6\n"));
  EXPECT_EQ(recorded.summary().rows, 4U);
  EXPECT_EQ(recorded.summary().span, 3s);
  EXPECT_EQ(recorded.summary().keys, 2U);
  EXPECT_EQ(recorded.summary().mean_hold, 4ms);
  EXPECT_EQ(recorded.summary().median_hold, 4ms);
  EXPECT_EQ(recorded.summary().hottest.at(0).name, "b");
  EXPECT_EQ(recorded.summary().hottest.at(0).requests, 3U);
  spool_reader spool(recorded.spool_path());
  EXPECT_EQ(spool.at(0).hold, 4ms);
  EXPECT_EQ(spool.at(2).at, 2s);
  EXPECT_EQ(spool.at(3).hold, std::nullopt);
  EXPECT_NE(spool.at(0).key, spool.at(1).key);
  EXPECT_EQ(spool.at(1).key, spool.at(3).key);
}

TEST(trace_recording, reads_a_long_trace_with_the_newest_row_first) {
  constexpr std::uint64_t rows = sort_window + 500;
  std::string text = "time_ms,key\n";
  for (std::uint64_t n = rows; n-- > 0;) text += fmt::format("{},k{}\n", n, n % 10 == 0 ? 0 : n);
  const recording recorded(lines_of(text));
  EXPECT_EQ(spool_reader(recorded.spool_path()).at(17).at, 17ms);
  EXPECT_EQ(recorded.summary().keys, std::nullopt);
  EXPECT_NEAR(static_cast<double>(recorded.summary().estimated_keys), 0.9 * rows, 0.02 * rows);
  EXPECT_EQ(recorded.summary().hottest.at(0).name, "k0");
  EXPECT_NEAR(static_cast<double>(recorded.summary().hottest.at(0).requests), rows / 10.0,
              rows / 1000.0);

  text += "900000,late\n";
  EXPECT_THAT([&] { const recording again(lines_of(text)); },
              testing::ThrowsMessage<usage_error>(testing::HasSubstr("out of order")));
}

TEST(trace_recording, refuses_a_file_without_requests) {
  EXPECT_THAT([] { const recording empty(lines_of("time,key\n")); },
              testing::ThrowsMessage<usage_error>(testing::HasSubstr("contains no requests")));
}

TEST(trace_recording, describes_what_it_understood) {
  EXPECT_EQ(description_of("ts,lock,hold_ms\n1772357400000,a,1\n1772357400050,b,30\n"
                           "1772357400100,a,3000\n1772357400150,a,\n"),
            "trace t: CSV\n"
            "  rows    4 requests over 150 ms; none skipped\n"
            "  time    ts (Unix time in ms)\n"
            "  key     lock; 2 distinct keys\n"
            "  hottest #1 a, #2 b\n"
            "  hold    hold_ms in ms; median 30 ms\n"
            "  warning the job's hold time is used for 1 row without a hold time\n");
  EXPECT_THAT(description_of("time,key\n0,a\n"),
              testing::HasSubstr("the job's hold of 1ms is used"));
}

TEST(trace_recording, spreads_rounded_times_within_their_unit) {
  const std::string seconds = "time,key\n09:30:00,a\n09:30:00,b\n09:30:01,c\n09:30:01,d\n";
  EXPECT_EQ(rows_in(seconds), "0 a -1;500 b -1;1000 c -1;1500 d -1;");
  EXPECT_THAT(description_of(seconds), testing::HasSubstr("spread evenly over 1s"));
  EXPECT_EQ(rows_in(seconds, "spread=none"), "0 a -1;0 b -1;1000 c -1;1000 d -1;");
  EXPECT_EQ(rows_in("time,key\n09:30,a\n09:30,b\n09:32,c\n"), "0 a -1;30000 b -1;120000 c -1;");
  EXPECT_EQ(rows_in("time,key\n0.1,a\n0.1,b\n0.2,c\n"), "0 a -1;50 b -1;100 c -1;");
  EXPECT_EQ(rows_in("time,key\n0.101,a\n0.101,b\n0.202,c\n"), "0 a -1;0 b -1;101 c -1;");
}

TEST(trace_recording, refuses_hold_times_below_the_resolution) {
  const std::string text = "start,end,key\n09:30:00,09:30:00,a\n09:30:01,09:30:01,b\n";
  EXPECT_THAT(rows_in(text), testing::HasSubstr("most hold times would be zero"));
  EXPECT_EQ(rows_as_suggested(text), "0 a -1;1000 b -1;");
}

TEST(trace_recording, finds_the_busiest_period) {
  const recording recorded(lines_of("time,key\n0,a\n30,a\n100,a\n101,a\n105,a\n200,a\n"));
  const row_range busiest = busiest_period(recorded.spool_path(), 10s);
  EXPECT_EQ(busiest.first, 2U);
  EXPECT_EQ(busiest.rows, 3U);
}

}  // namespace
}  // namespace lockmark::trace
