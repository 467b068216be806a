// Runs compatibility_test.py, which shares its code with the script that records a release.
#include <gtest/gtest.h>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

TEST(compatibility, released_interfaces_and_stored_files_still_work) {
  const scratch dir;
  const auto script = std::filesystem::absolute("tests/compatibility/compatibility_test.py");
  program python({"/usr/bin/env", "python3", "-B", script, lockmark({}).front()}, dir.path());
  const ended e = python.wait(std::chrono::minutes{10});
  EXPECT_EQ(e.status, 0) << e.err;
}

}  // namespace
}  // namespace lockmark::cli
