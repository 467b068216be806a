// Opens the page of each table layout in Chromium, through formats_test.py.
#include <gtest/gtest.h>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

TEST(table_page, fits_a_wide_and_a_narrow_screen) {
  const scratch dir;
  const auto script = std::filesystem::absolute("tests/table/formats_test.py");
  program python({"/usr/bin/env", "python3", "-B", script, lockmark({}).front(), "Page"},
                 dir.path());
  const ended e = python.wait(std::chrono::minutes{5});
  EXPECT_EQ(e.status, 0) << e.err;
}

}  // namespace
}  // namespace lockmark::cli
