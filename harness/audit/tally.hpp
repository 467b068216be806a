// Turns the attempts at one case into its verdict.
//
// A failure must occur three times, and an attempt during a stall does not count as one.
#pragma once

#include <cstdint>

#include "harness/audit/result.hpp"

namespace lockmark::audit {

class tally {
 public:
  void add(attempt done, bool during_stall);
  // How many more attempts are needed at least, or 0 if the verdict is final.
  std::uint32_t attempts_needed() const;
  // Sets `shown`, `attempts` and `failures`.
  void conclude(case_result& into) const;

 private:
  attempt failure_;
  attempt other_;
  attempt doubt_;
  std::uint32_t failures_ = 0;
  std::uint32_t others_ = 0;  // PASS, LIMIT and SKIP
  std::uint32_t doubts_ = 0;
  std::uint32_t stalls_ = 0;
};

}  // namespace lockmark::audit
