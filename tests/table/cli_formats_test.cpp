// Runs formats_test.py, which parses every format of a table and compares their numbers.
#include <gtest/gtest.h>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

void expect_python_test_passes(const char* name) {
  const scratch dir;
  const auto script = std::filesystem::absolute("tests/table/formats_test.py");
  program python({"/usr/bin/env", "python3", "-B", script, lockmark({}).front(), name}, dir.path());
  const ended e = python.wait(std::chrono::minutes{5});
  EXPECT_EQ(e.status, 0) << e.err;
}

TEST(table_formats, show_the_same_numbers) {
  expect_python_test_passes("SameNumbers");
}

TEST(table_formats, give_each_value_of_a_sweep_its_verdict) {
  expect_python_test_passes("SweepVerdicts");
}

TEST(table_formats, report_what_could_not_be_measured) {
  expect_python_test_passes("Failures");
}

}  // namespace
}  // namespace lockmark::cli
