// Runs lockmark and returns its run.json.
#pragma once

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {

// A busy machine can make the figures invalid, which is exit status 3.
inline nlohmann::json result_of_run(std::vector<std::string> arguments) {
  const scratch dir;
  arguments.insert(arguments.begin(), "run");
  arguments.insert(arguments.end(),
                   {"--set", "floor=0s", "--set", "warmup=0s", "--quiet", "--out", dir / "runs"});
  const ended e = run(dir.path(), arguments);
  EXPECT_THAT(e.status, testing::AnyOf(0, 3)) << e.err;
  return read_json(only_folder(dir / "runs") / "run.json");
}

}  // namespace lockmark::cli
