#include "drivers/sql/options.hpp"

#include <gtest/gtest.h>

namespace lockmark::sql {
namespace {

using namespace std::chrono_literals;

// Durations have a unit and are above zero.
TEST(options, read_durations) {
  EXPECT_EQ(read_duration("250ms"), 250ms);
  EXPECT_EQ(read_duration("30s"), 30s);
  for (const char* wrong : {"", "30", "0s", "-1s", "1m", "90000s", "s"}) {
    EXPECT_FALSE(read_duration(wrong)) << wrong;
  }
  EXPECT_TRUE(accepts_sweep("off"));
  EXPECT_FALSE(accepts_sweep("on"));
}

}  // namespace
}  // namespace lockmark::sql
