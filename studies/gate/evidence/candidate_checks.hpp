// What a gate requires of its candidate apart from speed: that it is a lock, meets the limits, and
// has no more errors, lost locks or server resources than the baseline.
//
// A limit on a maximum or a count covers every block, even one that is discarded, and a limit on
// the error rate covers all of them together. Any other limit is broken if more than half of the
// candidate's valid blocks break it, and at least six do. A success rate must also hold in total.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/analysis/verdict/ledger.hpp"
#include "harness/output/limits/threshold.hpp"
#include "studies/gate/decision/error_rates.hpp"
#include "studies/gate/evidence/resource_check.hpp"
#include "studies/gate/evidence/side_changes.hpp"

namespace lockmark::gate {

class candidate_checks {
 public:
  explicit candidate_checks(const std::vector<threshold>& limits);

  // Each run, whether or not it is used. Throws usage_error if it lacks the metric of a limit.
  void see_candidate(const report::recorded_run& run);
  void see_baseline(const report::recorded_run& run);
  // The baseline's runs so far are all that there will be.
  void set_baseline_stored();
  // Ends a pair, in which this run of the candidate is used. Throws as see_candidate() does.
  void end_pair(const report::recorded_run& candidate);

  // Why the candidate has failed a limit or has too many errors, if that is certain.
  std::optional<std::string> failure() const;

  verdicts::ledger obligations() const;
  const error_rates& errors() const { return errors_; }
  const resource_check& resources() const { return resources_; }
  const side_changes& changes() const { return changes_; }

 private:
  // The candidate's blocks, by their result for one limit.
  struct tally {
    threshold limit;
    std::size_t met = 0;
    std::size_t broken = 0;
    std::size_t open = 0;
    std::string last_broken{};
    std::string last_open{};
    error_count attempts{};  // for a success rate: those of the blocks that noise did not spoil

    void count(const verdicts::obligation& of_block);
    void count_attempts(verdicts::obligation of_block, const report::recorded_run& run);
    bool has_failed() const;
    verdicts::obligation result(const error_count& errors) const;
  };

  std::string errors_text() const;
  std::string losses_text() const;

  std::vector<tally> tallies_;
  verdicts::ledger of_lock_;
  error_rates errors_;
  error_rates losses_;
  resource_check resources_;
  side_changes changes_;
};

}  // namespace lockmark::gate
