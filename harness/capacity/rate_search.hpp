// Searches for the highest rate that meets the objectives, within a time budget. It chooses each
// step of the load and is told the result; it runs nothing itself.
//
// The search has three phases:
//   ramp     short steps at rising rates, until an objective is clearly broken
//   refine   steps on both sides of the estimated limit (edge_estimate.hpp)
//   confirm  one long step at the rate to be reported
// docs/design/measurement.md explains the method, and rate_search_simulation_test checks it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/capacity/edge_estimate.hpp"
#include "harness/capacity/evidence.hpp"
#include "harness/capacity/objective.hpp"
#include "harness/capacity/search_conclusion.hpp"

namespace lockmark::capacity {

enum class search_phase : std::uint8_t { ramp, refine, confirm };

// One step of the load.
struct probe {
  double rate_per_s = 0;
  double length_s = 0;
  search_phase phase = search_phase::ramp;
};

struct probe_result {
  struct against {
    double allowed = 0;  // share of the attempts that may be late
    share_bounds late;
  };
  std::vector<against> objectives;
  double granted_share = 1;  // of the attempts that were due
  std::uint64_t dropped = 0;
  growth_bounds backlog;
  bool overloaded = false;  // the queue kept growing
};

enum class outcome : std::uint8_t { passes, fails, unclear };

// "passes", "fails" or "unclear".
std::string name_of(outcome o);
std::string name_of(search_phase phase);

// Whether the bounds of one step decide the objectives.
outcome judge(const probe_result& r);
// True if no more attempts were late than allowed, whatever the certainty.
bool lies_within(const probe_result& r);

struct search_limits {
  double budget_s = 0;
  double step_s = 0;          // the usual length of a refining step
  double longest_step_s = 0;  // for steps that are extended to collect enough attempts
  // If this rate can be confirmed, the limit need not be found. 0: always find the limit.
  double enough_per_s = 0;
};

class rate_search {
 public:
  static constexpr double doubt = 0.005;  // of each bound of a step

  // `guess_per_s` is the approximate throughput of the saturated lock.
  rate_search(std::vector<objective> objectives, double guess_per_s, search_limits limits);

  // Nothing once the search has ended.
  std::optional<probe> next() const { return next_; }
  // `took_s` includes the pause after the step. A confirmation passes if lies_within() is true.
  outcome tell(const probe_result& r, double took_s);

  // `low` is the confirmed rate. Nothing if no rate was confirmed.
  std::optional<rate_interval> found() const;
  // Valid at any time; a search that was interrupted has confirmed nothing.
  search_conclusion conclusion() const;
  bool anything_failed() const { return anything_failed_; }
  double spent_s() const { return spent_s_; }

 private:
  void learn(double rate_per_s, const probe_result& r);
  void ramp(double last_per_s, bool broken);
  void refine();
  void confirm(double at_most_per_s);
  void try_next(search_phase phase, double rate_per_s);
  double length_of(search_phase phase, double rate_per_s) const;
  double edge_quantile(double q) const;
  double safe_rate() const;

  std::vector<objective> objectives_;
  double guess_per_s_;
  search_limits limits_;
  double attempts_needed_ = 0;
  std::vector<edge_estimate> edges_;  // one per objective
  std::optional<probe> next_;
  std::optional<double> confirmed_per_s_;
  double spent_s_ = 0;
  bool anything_held_ = false;
  bool anything_failed_ = false;
  int refinements_ = 0;
  int confirmations_ = 0;
};

}  // namespace lockmark::capacity
