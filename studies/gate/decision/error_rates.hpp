// Compares the error rates of the two sides of a gate.
//
// The baseline usually has no errors, so there is no ratio to test. Errors also come in bursts, so
// their totals alone prove nothing. The candidate is worse if its total is higher beyond chance,
// and it has the higher rate in pair after pair.
#pragma once

#include <cstdint>
#include <string>

#include "studies/gate/decision/decision.hpp"

namespace lockmark::gate {

struct error_count {
  std::uint64_t failed = 0;
  std::uint64_t calls = 0;
  std::string top_error{};  // the most common text of the block with the most errors
  std::uint64_t top_error_count = 0;
  LOCKMARK_FIELDS(failed, calls, or_null(top_error))

  void add(const error_count& more);
  double rate() const;
};

class error_rates {
 public:
  // A side may have several runs in one pair.
  void add_to_baseline(const error_count& of_run);
  void add_to_candidate(const error_count& of_run);
  // From now on, each pair is compared with all runs that the baseline has so far.
  void set_baseline_stored() { is_baseline_stored_ = true; }
  void end_pair();

  const error_count& baseline() const { return baseline_; }
  const error_count& candidate() const { return candidate_; }

  // Inconclusive if the candidate has clearly more errors, but in too few pairs.
  decision decide() const;

 private:
  error_count baseline_;
  error_count candidate_;
  error_count baseline_of_pair_;
  error_count candidate_of_pair_;
  bool is_baseline_stored_ = false;
  double pairs_ = 0;
  double worse_pairs_ = 0;
  double better_pairs_ = 0;
};

}  // namespace lockmark::gate
