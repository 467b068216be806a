// Runs a Python script as one test case, with a runtime folder of its own:
//   python_test SCRIPT [ARGUMENT...]
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <span>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

std::vector<std::string>& command() {
  static std::vector<std::string> words{"/usr/bin/env", "python3", "-B"};
  return words;
}

TEST(python_script, passes) {
  const scratch dir;
  program python(command(), dir.path());
  const ended e = python.wait(std::chrono::minutes{90});
  EXPECT_EQ(e.status, 0) << e.out << e.err;
  // unittest also exits with 0 if it skipped cases, expected failures or found nothing to run.
  EXPECT_THAT(e.err, testing::Not(testing::ContainsRegex("\nOK \\(|\nRan 0 tests")));
  // A .py file is a unittest script, which may have forgotten to call main().
  const std::string& script = command().at(3);
  if (script.ends_with(".py")) {
    EXPECT_THAT(e.err, testing::HasSubstr("\nOK\n"));
  }
}

}  // namespace
}  // namespace lockmark::cli

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  if (argc < 2) return 2;
  for (const char* word : std::span(argv, static_cast<std::size_t>(argc)).subspan(1)) {
    lockmark::cli::command().emplace_back(word);
  }
  return RUN_ALL_TESTS();
}
