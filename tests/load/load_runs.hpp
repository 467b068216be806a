// Runs lockmark and returns its run.json.
#pragma once

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {

inline nlohmann::json result_of_run(std::vector<std::string> arguments) {
  const scratch dir;
  arguments.insert(arguments.begin(), "run");
  arguments.insert(arguments.end(),
                   {"--set", "floor=0s", "--set", "warmup=0s", "--quiet", "--out", dir / "runs"});
  const ended e = run(dir.path(), arguments);
  EXPECT_TRUE(passed_or_noisy(e));
  return read_json(only_folder(dir / "runs") / "run.json");
}

}  // namespace lockmark::cli
