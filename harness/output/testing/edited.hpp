// For tests: changes the run.json of a run, which is loaded again when this object ends.
#pragma once

#include "harness/output/rows/read.hpp"

namespace lockmark::report {

class edited {
 public:
  explicit edited(recorded_run& run) : content(run.content()), run_(run) {}
  edited(const edited&) = delete;
  edited& operator=(const edited&) = delete;
  ~edited() { run_ = {run_.name, content}; }

  nlohmann::ordered_json content;

 private:
  recorded_run& run_;
};

}  // namespace lockmark::report
