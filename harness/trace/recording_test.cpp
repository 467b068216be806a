#include "harness/trace/recording.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "harness/base/errors.hpp"
#include "harness/trace/testing/text_input.hpp"

namespace lockmark::trace {
namespace {

using namespace std::chrono_literals;

TEST(trace_recording, sorts_rows_and_finds_the_hottest_keys) {
  const recording recorded(lines_of("time,key,hold_ms\n11,b,2\n10,a,4\n13,b,\n12,b,6\n"));
  EXPECT_EQ(recorded.summary().rows, 4U);
  EXPECT_EQ(recorded.summary().span, 3s);
  EXPECT_EQ(recorded.summary().keys, 2U);
  EXPECT_EQ(recorded.summary().mean_hold, 4ms);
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
  constexpr std::uint64_t rows = recording::sort_window + 500;
  std::string text = "time_ms,key\n";
  for (std::uint64_t n = rows; n-- > 0;) text += fmt::format("{},k{}\n", n, n % 10 == 0 ? 0 : n);
  const recording recorded(lines_of(text));
  EXPECT_EQ(spool_reader(recorded.spool_path()).at(17).at, 17ms);
  EXPECT_EQ(recorded.summary().keys, std::nullopt);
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

TEST(trace_recording, finds_the_busiest_period) {
  const recording recorded(lines_of("time,key\n0,a\n30,a\n100,a\n101,a\n105,a\n200,a\n"));
  const row_range busiest = busiest_period(recorded.spool_path(), 10s);
  EXPECT_EQ(busiest.first, 2U);
  EXPECT_EQ(busiest.rows, 3U);
}

}  // namespace
}  // namespace lockmark::trace
