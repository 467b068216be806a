// Runs action_test.py, which tests the scripts of the GitHub action.
#include <gtest/gtest.h>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

TEST(github_action, publishes_each_gate) {
  const scratch dir;
  const auto script = std::filesystem::absolute("tests/package/action_test.py");
  program python({"/usr/bin/env", "python3", "-B", script}, dir.path());
  const ended e = python.wait(std::chrono::minutes{10});
  EXPECT_EQ(e.status, 0) << e.err;
}

}  // namespace
}  // namespace lockmark::cli
