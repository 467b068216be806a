#include "runner/console/terminal.hpp"

#include <gtest/gtest.h>

namespace lockmark::cli {
namespace {

TEST(wrap_columns, aligns_continuation_lines_with_the_last_column) {
  EXPECT_EQ(wrap_columns("Exit status:\n\n  1  the lock had a safety violation\n", 30),
            "Exit status:\n\n  1  the lock had a safety\n     violation\n");
  EXPECT_EQ(wrap_columns("the lock had a safety violation", 30),
            "the lock had a safety\nviolation");
}

TEST(wrap_columns, keeps_example_commands_whole) {
  const std::string example = "  lockmark run contended --on local:redis\n";
  EXPECT_EQ(wrap_columns(example, 30), example);
}

TEST(wrap_columns, keeps_a_readable_column_if_the_indent_exceeds_the_width) {
  EXPECT_EQ(wrap_columns("verdict  the lock had a safety violation", 5),
            "verdict  the lock had a\n         safety violation");
}

}  // namespace
}  // namespace lockmark::cli
