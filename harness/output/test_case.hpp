// One test case of a JUnit report.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "harness/analysis/verdict/verdict.hpp"

namespace lockmark::report {

struct test_case {
  enum class outcome : std::uint8_t { passed, failed, error, skipped };

  std::string scenario;
  std::string name;  // "LOCK on TOPOLOGY"
  // Only verdict_view.hpp sets these two.
  outcome how = outcome::error;
  verdicts::grade grade = verdicts::grade::undecided;
  std::string type;     // unless passed: one word, such as "violation"
  std::string message;  // unless passed: one sentence
  std::string report;   // the text shown to a person
  double seconds = 0;
  std::string started_utc;
  std::vector<std::pair<std::string, std::string>> properties;
};

}  // namespace lockmark::report
