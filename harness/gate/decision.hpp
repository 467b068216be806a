// Decides whether one metric has become worse. session.hpp combines the metrics of a session.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "harness/gate/hypothesis.hpp"

namespace lockmark::gate {

struct metric {
  std::string name;  // "acquire_p50"
  bool higher_is_better = false;
  double tolerated = 0.05;  // relative worsening that is acceptable
  bool exact = false;       // a count that does not vary: compared without statistics
};

// ln(candidate / baseline), positive if the candidate is worse. REQUIRES: both above 0.
double worsening(const metric& m, double baseline, double candidate);

// What the runs show about one metric. Effects are relative: 0.12 is 12 % worse.
struct assessment {
  double effect = 0;                                        // Hodges-Lehmann
  double least = -std::numeric_limits<double>::infinity();  // lower confidence bound, 97.5 %
  double most = std::numeric_limits<double>::infinity();    // upper confidence bound, 97.5 %
  // A true worsening of this size passes in at most 2.5 % of sessions. Infinite with too few runs.
  double blind_spot = std::numeric_limits<double>::infinity();
  double p_value = 1;  // of the hypothesis "no worse"
};

// `is_final`: the session takes no more pairs.
assessment assess(const metric& m, const shift_test& test, bool is_final);

// The estimate exceeds the tolerance, and the true worsening exceeds half of it. That margin
// absorbs the small, lasting differences between two processes that run the same code.
bool is_worse(const metric& m, const shift_test& test, double error);

// A worsening of largest_blind_spot() is ruled out, and the estimate is within the tolerance. For
// the last pair, an estimate of up to 5 % is acceptable too if its interval includes zero.
bool is_acceptable(const metric& m, const shift_test& test, bool is_final);

// 10 % beyond the tolerance. For the last pair, 25 % if that is more.
double largest_blind_spot(const metric& m, bool is_final);

// For an exact metric: one pair is enough.
bool exactly_worse(const metric& m, double difference);

// In ascending gravity. A warning is a regression that the baseline is too weak to prove.
enum class decision : std::uint8_t { pass, warning, inconclusive, regression };

constexpr std::string_view name_of(decision d) {
  switch (d) {
    case decision::pass: return "PASS";
    case decision::warning: return "WARNING";
    case decision::inconclusive: return "INCONCLUSIVE";
    case decision::regression: return "REGRESSION";
  }
  return "?";
}

}  // namespace lockmark::gate
