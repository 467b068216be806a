// Decides how much of an unserved interval the lock is to blame for.
//
// Faults, stalls of the host and calls in doubt each excuse a period. What remains of the interval
// counts if it is longer than the ordinary delay of a hand-off, and requests have shown it.
#pragma once

#include <vector>

#include "harness/analysis/diagnosis/excuses.hpp"
#include "harness/analysis/diagnosis/progress_rules.hpp"

namespace lockmark::run {

class interval_judge {
 public:
  using unserved_interval = check::unserved_interval;

  interval_judge(const result& r, const progress_rules& rules);

  // The time that nothing excuses, or 0 if that is no more than `least_ns` beyond ordinary delays.
  std::int64_t remainder_ns(const unserved_interval& i, std::int64_t least_ns,
                            std::vector<excuse> excuses = {}, bool awaits_expiry = true) const;
  // Adds the time after the window to these excuses.
  std::vector<excuse> in_window(std::vector<excuse> others = {}) const;

  bool is_finding(const unserved_interval& i, const std::vector<excuse>& explained) const;
  // Only a fault, or a call in doubt, can keep this interval from being a finding.
  bool is_blockage(const unserved_interval& i) const;
  bool looks_leaked(const unserved_interval& i) const;
  bool shows_leaks(const std::vector<unserved_interval>& all) const;
  std::vector<unserved_interval> repeated_timeouts(std::vector<unserved_interval> all) const;
  bool may_follow_command(const unserved_interval& i) const;
  bool lasts_to_the_end(const unserved_interval& i) const;

 private:
  std::int64_t ordinary_delay_ns(const unserved_interval& i) const;
  std::int64_t expiry_error_ns(const unserved_interval& i) const;
  bool may_be_leaked(const unserved_interval& i) const;
  bool concerns(const excuse& e, const unserved_interval& i) const;
  void add_excuses(const unserved_interval& i, bool awaits_expiry, std::vector<excuse>& to) const;

  const result& run_;
  const progress_rules& rules_;
  const std::vector<excuse> faults_;
  const std::int64_t usual_release_ns_;
  std::vector<excuse> pauses_;
  std::vector<excuse> stalls_;  // the pauses in the load that no fault caused
};

}  // namespace lockmark::run
