// Searches for the highest rate that meets the objectives, within a time budget. It chooses each
// step of the load and is told the result; it runs nothing itself.
//
// The search has these phases:
//   wanted   blocks at the wanted rate, if there is one, until it has held or clearly failed
//   ramp     short steps at rising rates, until an objective is clearly broken
//   refine   steps around the estimated limit, or at low rates if there may be no limit
//   confirm  several blocks at the rate to be reported, with other steps between them
// docs/design/measurement.md explains the method, and rate_search_simulation_test checks it.
#pragma once

#include <cmath>
#include <optional>
#include <vector>

#include "studies/capacity/search/confirmation.hpp"
#include "studies/capacity/search/objective.hpp"
#include "studies/capacity/search/objective_evidence.hpp"
#include "studies/capacity/search/probe.hpp"
#include "studies/capacity/search/search_conclusion.hpp"

namespace lockmark::capacity {

struct search_limits {
  double budget_s = 0;
  double step_s = 0;          // the usual length of a refining step; adapted to extreme budgets
  double longest_step_s = 0;  // for steps that are extended to collect enough attempts
  // If this rate can be confirmed, the limit need not be found. 0: always find the limit.
  // A rate too low to collect the attempts for a confirmation within the budget is raised.
  double enough_per_s = 0;
  // The limit is known to be no higher, because a key would have to be held all the time.
  double ceiling_per_s = HUGE_VAL;
  // False if the arrival rate changes within a step, as it does in a trace.
  bool has_steady_arrivals = true;
  // This rate is tried first. It counts as confirmed if the rest of the search agrees. 0: none.
  double wanted_per_s = 0;
  // Requests can fail without any overload, because clients give up before their timeout.
  bool expects_refusals = false;
};

class rate_search {
 public:
  static constexpr double doubt = 0.005;  // of each bound of a step

  // `guess_per_s` is the approximate throughput of the saturated lock.
  rate_search(std::vector<objective> objectives, double guess_per_s, search_limits limits);

  // A warm-up at the wanted rate could leave a queue behind.
  double warmup_per_s() const;
  // Nothing once the search has ended.
  std::optional<probe> next() const { return next_; }
  // `took_s` includes the pause after the step. Returns the outcome of this step alone. A block of
  // the confirmation passes if lies_within() is true.
  outcome tell(const probe_result& measured, double took_s);
  // Adds the evidence of a step that was made after the search had ended.
  void add_closing_step(const probe& step, const probe_result& r);

  // The budget includes the time that was spent already.
  void set_budget(double budget_s);

  // Whether the blocks at the wanted rate met the objectives. Nothing before they have ended, or if
  // there are none.
  std::optional<bool> has_met_wanted() const { return has_met_wanted_; }

  // Valid at any time; a search that was interrupted has confirmed nothing.
  search_conclusion conclusion() const;
  double spent_s() const { return spent_s_; }

 private:
  void add_grant_objective();
  void add_evidence(const probe& step, const probe_result& r);
  step_sample evidence_of(const probe& step, const probe_result& r, std::size_t objective) const;

  // Choosing the next step, in rate_search.cpp.
  void start_with_wanted();
  void try_wanted(const probe& last, const probe_result& r);
  void ramp(const probe& last, const probe_result& r);
  bool descend(double from_per_s, const probe_result& r);
  void refine();
  void start_confirmation(double rate_per_s);
  void confirm(const probe& last);
  bool holds(const confirmation& blocks) const;
  bool should_start_again(const confirmation& blocks) const;
  double separator_s() const;
  void try_block();
  void try_next(search_phase phase, double rate_per_s, double length_s = 0);
  double length_of(search_phase phase, double rate_per_s) const;
  double confirmation_s(double rate_per_s) const;
  double planned_per_s() const;
  double left_s() const { return limits_.budget_s - spent_s_; }

  // Drawing conclusions, in rate_search_conclusion.cpp.
  const objective_evidence& tightest() const;
  double chance_of_no_limit() const;
  const confirmation* best_confirmation() const;
  double floor_steps_per_s() const { return 2 * floor_per_s_; }
  bool floor_breaks(const objective_evidence& e, double floor_doubt) const;
  bool suspects_floor() const;
  bool is_hopeless() const;
  void conclude_floor(search_conclusion& c) const;
  void conclude_limit(search_conclusion& c) const;
  void explain_failure(search_conclusion& c) const;

  std::vector<objective> objectives_;
  double guess_per_s_;
  search_limits limits_;
  double attempts_needed_ = 0;
  double enough_per_s_ = HUGE_VAL;
  double floor_per_s_ = 0;  // a rate so low that the load should hardly delay any attempt
  std::vector<objective_evidence> evidence_;  // one per objective, and maybe one for the grants
  std::vector<step_sample> grant_samples_;
  std::optional<probe> next_;
  std::optional<confirmation> wanted_;
  std::optional<bool> has_met_wanted_;
  std::optional<confirmation> confirmation_;  // the latest one
  double chosen_from_per_s_ = 0;              // the estimate when that confirmation began
  double failed_per_s_ = HUGE_VAL;            // the rate of the last abandoned confirmation
  bool is_confirming_ = false;
  bool is_confirmed_ = false;
  double spent_s_ = 0;
  double highest_per_s_ = 0;
  bool anything_held_ = false;
  bool anything_failed_ = false;
  int refinements_ = 0;
};

}  // namespace lockmark::capacity
