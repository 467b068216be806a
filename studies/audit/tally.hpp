// Turns the attempts at one case into its verdict.
//
// A failure must occur three times, and an attempt during a stall does not count as one. Two
// holders that no stall can explain always count, and are pursued through more attempts. An
// error that no stall can cause, such as a null dereference, needs no second occurrence.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "studies/audit/stage/result.hpp"

namespace lockmark::audit {

class tally {
 public:
  void add(attempt done, bool during_stall);
  // Other cases have confirmed a failure with the same cause, so one failure is enough.
  void confirm_by_others() { is_known_ = true; }
  // How many more attempts are needed at least, or 0 if the verdict is final.
  std::uint32_t attempts_needed() const;
  bool is_confirmed() const;
  bool has_failed() const { return failures_ > 0; }
  // Two holders or an immediate failure were seen, or another failure twice, but too rarely to
  // confirm it.
  bool is_unexplained() const {
    return (has_proof_ || failure_.is_immediate || failures_ > 1) && !is_confirmed();
  }
  // Stalls ended the attempts before there was a verdict.
  bool is_stalled() const;
  // The same, and the case failed whenever it had a result.
  bool is_suspect() const {
    return is_stalled() && others_ == 0 && (has_failed() || has_stalled_failure_);
  }
  void forget_stalls() { stalls_ = 0; }
  const attempt& failure() const { return failure_; }
  // Of all attempts that counted as failures.
  const errors_by_cause& errors() const { return errors_; }
  // Sets `shown`, `attempts` and `failures`.
  void conclude(case_result& into) const;

 private:
  std::uint32_t failures_needed() const;

  attempt failure_;
  attempt other_;
  attempt doubt_;
  errors_by_cause errors_;
  std::uint32_t failures_ = 0;
  std::uint32_t others_ = 0;  // PASS, LIMIT and SKIP
  std::uint32_t doubts_ = 0;
  std::uint32_t stalls_ = 0;
  bool is_known_ = false;
  bool has_proof_ = false;
  bool has_stalled_failure_ = false;
};

// Confirms a failure that is rare in each case, but that several cases have shown.
class symptom_pool {
 public:
  // REQUIRES: no stall can explain the attempt.
  void add(const std::string& case_id, const attempt& done, time_point ended);
  // A case has confirmed the cause by itself.
  void confirm(const std::string& cause) { confirmed_.insert(cause); }
  bool is_confirmed(const std::string& cause) const {
    return !cause.empty() && confirmed_.contains(cause);
  }

 private:
  struct sightings {
    std::set<std::string> cases;
    std::size_t occasions = 0;
    time_point last{};
  };

  std::map<std::string, sightings> by_cause_;
  std::set<std::string> confirmed_;
  std::size_t attempts_ = 0;
};

}  // namespace lockmark::audit
