// Reads a whole trace once, in bounded memory: checks it, sorts it and stores it for replay.
#pragma once

#include <string>

#include "harness/job/trace/input.hpp"
#include "harness/job/trace/mapping.hpp"
#include "harness/job/trace/spool.hpp"
#include "harness/job/trace/summary.hpp"

namespace lockmark::trace {

class recording {
 public:
  // Throws usage_error with the line and the cause.
  explicit recording(line_reader lines, const mapping& columns = {});

  const trace::summary& summary() const { return summary_; }
  // For spool_reader.
  std::string spool_path() const { return spool_.path(); }

 private:
  spool_writer spool_;
  trace::summary summary_;
};

}  // namespace lockmark::trace
