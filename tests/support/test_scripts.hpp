// Runs a Python test script as one test case.
#pragma once

#include <gtest/gtest.h>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {

inline void expect_script_passes(const char* script, const std::vector<std::string>& arguments,
                                 std::chrono::minutes limit = std::chrono::minutes{15}) {
  const scratch dir;
  std::vector<std::string> command{"/usr/bin/env", "python3", "-B",
                                   std::filesystem::absolute(script)};
  command.insert(command.end(), arguments.begin(), arguments.end());
  program python(command, dir.path());
  const ended e = python.wait(limit);
  EXPECT_EQ(e.status, 0) << e.out << e.err;
}

}  // namespace lockmark::cli
