// Runs the test class ARGUMENT of the Python file SCRIPT.
#include <gtest/gtest.h>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

TEST(python_script, passes) {
  const scratch dir;
  const auto script = std::filesystem::absolute(SCRIPT);
  program python({"/usr/bin/env", "python3", "-B", script, lockmark({}).front(), ARGUMENT},
                 dir.path());
  const ended e = python.wait(std::chrono::minutes{45});
  EXPECT_EQ(e.status, 0) << e.err;
}

}  // namespace
}  // namespace lockmark::cli
