// The pairs of a gate that is still running, for the progress lines and the live report.
#pragma once

#include <string>
#include <vector>

#include "harness/output/output.hpp"
#include "harness/output/sheet/sheet.hpp"
#include "studies/gate/decision/decision.hpp"

namespace lockmark::cli {

class gate_progress {
 public:
  // The values are in the order of `metrics`. Returns a line with the changes.
  std::string add_pair(const std::string& name, const std::vector<gate::metric>& metrics,
                       const std::vector<double>& baseline, const std::vector<double>& candidate);
  // Has no verdict, because the pairs so far may not support one.
  report::output output(const std::string& baseline, const std::string& candidate) const;

 private:
  report::sheet_table pairs_;
};

}  // namespace lockmark::cli
