// The file of `gate --history`: one line of JSON per session.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "studies/gate/report/outcome.hpp"

namespace lockmark::gate {

// One line. Older lines lack some of the fields.
struct history_record {
  std::string time, commit, lockmark_commit, job, baseline, candidate;
  decision verdict = decision::inconclusive;
  std::uint64_t seed = 0;
  std::string order;
  std::uint64_t pairs = 0, violations = 0;
  // By metric, in nanoseconds, grants per second, shares or counts. All are positive.
  stored::named<double> baseline_values{}, candidate_values{};
  stored::named<stored::number> worsening{};  // by metric, within the pairs
  std::string host;
  report::provenance origin{};
  bool invalid = false;
  std::string grade;
  // The start of `candidate`, without a port or path that differs in every session. Not saved.
  std::string lock{};

  LOCKMARK_FIELDS(time, or_null(commit), or_null(lockmark_commit), job, baseline, candidate,
                  verdict, seed, order, pairs, violations, baseline_values, candidate_values,
                  worsening, or_null(host), or_null(origin.cpu), or_null(origin.server_version),
                  or_null(origin.client_version), or_null(origin.lockmark_version), invalid, grade)

  // The relative change from the baseline to the candidate, if it is known.
  std::optional<double> paired_change(const std::string& metric) const;
};

std::optional<double> value_in(const stored::named<double>& values, const std::string& metric);

// Ends with a line break.
std::string history_line(const outcome& o);

// Skips the lines that are not records, and the values that are not those of a metric.
std::vector<history_record> parse_history(std::string_view text);

}  // namespace lockmark::gate
