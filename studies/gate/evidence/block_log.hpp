// Keeps track of the blocks that were INVALID or noisy, so that no verdict rests on them silently.
#pragma once

#include <array>
#include <string>

#include "harness/report/read.hpp"
#include "studies/gate/decision/session.hpp"

namespace lockmark::gate {

class block_log {
 public:
  // A block that is part of the comparison.
  void add_used(const report::recorded_run& run);
  // A block that was measured again. `may_be_the_lock`: the code under test can cause this flaw.
  void add_discarded(bool of_candidate, const std::string& flaw, bool may_be_the_lock);

  // Adds notes. Withholds a PASS if the candidate's blocks were discarded far more often than the
  // baseline's, because the repetitions would hide an intermittent failure.
  void amend(conclusion& c) const;

 private:
  struct discarded {
    std::size_t count = 0;
    std::size_t suspect = 0;
    std::string last_flaw;
  };

  std::size_t used_ = 0;
  std::size_t noisy_ = 0;
  std::size_t invalid_ = 0;
  std::size_t slow_pipe_ = 0;
  std::size_t unfilled_ = 0;
  std::array<discarded, 2> discarded_;  // of the baseline and of the candidate
};

}  // namespace lockmark::gate
