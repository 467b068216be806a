// The scenes of `lockmark try`, and how their results are shown.
#pragma once

#include <string>
#include <vector>

#include "harness/output/output.hpp"
#include "harness/output/rows/read.hpp"

namespace lockmark::cli {

struct try_scene {
  const char* title;
  std::vector<std::string> settings;  // of the job faults/stale_release
  bool expects_violation;
  const char* explanation;  // of the expected result
};

const std::vector<try_scene>& try_scenes();

// The text and the page. `runs` has one run for each of the first scenes. Violations are the point
// of the demo, so its only obligation is to complete.
report::output try_output(const std::vector<report::recorded_run>& runs,
                          const std::string& next_command);

}  // namespace lockmark::cli
