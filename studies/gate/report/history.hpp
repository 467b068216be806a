// The file of `gate --history`: one line of JSON per session.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "studies/gate/report/outcome.hpp"

namespace lockmark::gate {

struct history_record {
  std::string time;
  std::string commit;
  std::string job;
  std::string candidate;
  std::string verdict;
  // By metric, in nanoseconds, grants per second, shares or counts. All are positive.
  std::map<std::string, double> baseline_values;
  std::map<std::string, double> candidate_values;
  report::provenance origin{};  // older records have only the time
  // By metric, the relative change from baseline to candidate within the pairs, if it is known.
  std::map<std::string, double> paired_changes{};
  bool is_invalid = false;
  bool has_reservations = false;
};

// Ends with a line break.
std::string history_line(const outcome& o);

// Skips the lines that are not records, and the values that are not those of a metric.
std::vector<history_record> parse_history(std::string_view text);

}  // namespace lockmark::gate
