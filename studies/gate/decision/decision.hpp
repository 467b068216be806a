// Decides whether one metric has become worse. session.hpp combines the metrics of a session.
#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "harness/base/fields.hpp"
#include "studies/gate/decision/hypothesis.hpp"

namespace lockmark::gate {

// How the blocks of one side are combined into one value.
enum class summary_kind : std::uint8_t { typical, pooled_tail, total };

struct metric {
  std::string name;  // "acquire_p50"
  bool higher_is_better = false;
  double tolerated = 0.05;  // relative worsening that is acceptable
  bool exact = false;       // a count that does not vary: compared without statistics
  summary_kind summary = summary_kind::typical;
  // A server's count includes other traffic, so `exact` only means that the clients' part is.
  bool is_counted_by_server = false;
  bool shares_server = true;  // both sides use the same server at the same time
  bool is_required = false;   // the user asked for it by name

  bool is_pooled() const { return summary != summary_kind::typical; }
};

// The relative change of the value itself: a throughput that is worse by 1.0 has changed by -0.5.
double change_of(const metric& m, double effect);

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
  LOCKMARK_FIELDS(saved_as("worsening", effect), least, most, p_value,
                  saved_as("smallest_detectable", blind_spot))
};

// `is_final`: the session has so many pairs that the wider margins apply.
assessment assess(const metric& m, const shift_test& test, bool is_final);

// The estimate exceeds the tolerance, and the true worsening exceeds half of it. That margin
// absorbs the small, lasting differences between two processes that run the same code.
bool is_worse(const metric& m, const shift_test& test, double error);

// A worsening of largest_blind_spot() is ruled out, and the estimate is within the tolerance. If
// `is_final`, an estimate slightly above the tolerance is acceptable if its interval includes zero.
bool is_acceptable(const metric& m, const shift_test& test, bool is_final);

// 10 % beyond the tolerance. If `is_final`, at least 25 %, or 100 % for a p99.
double largest_blind_spot(const metric& m, bool is_final);

// For an exact metric: one pair is enough.
bool exactly_worse(const metric& m, double difference);

// In ascending gravity. A warning is a regression that the baseline is too weak to prove.
enum class decision : std::uint8_t { pass, warning, inconclusive, regression };

constexpr std::array<std::string_view, 4> enum_names(decision /*unused*/) {
  return {"PASS", "WARNING", "INCONCLUSIVE", "REGRESSION"};
}

constexpr std::string_view name_of(decision d) {
  return enum_names(d).at(static_cast<std::size_t>(d));
}

}  // namespace lockmark::gate
