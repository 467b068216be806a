// Keeps track of the blocks that were INVALID or noisy, so that no verdict rests on them silently.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "harness/output/rows/read.hpp"
#include "studies/gate/decision/session.hpp"

namespace lockmark::gate {

class block_log {
 public:
  // A block that is part of the comparison.
  void add_used(const report::recorded_run& run);
  // A block that was measured again. `may_be_the_lock`: the code under test can cause this flaw.
  void add_discarded(bool of_candidate, const std::string& flaw, bool may_be_the_lock);
  // A block in which a call of the client never returned. It is discarded as well.
  void add_hang(bool of_candidate, const report::recorded_run& run);

  // Whether equal sides would hardly have had all hangs on the candidate's side. The arguments are
  // the calls of each side that returned.
  bool blames_candidate_for_hangs(std::uint64_t baseline_calls,
                                  std::uint64_t candidate_calls) const;

  // Adds notes. Withholds a PASS if only the candidate hung, or if its blocks were discarded far
  // more often than the baseline's, because the repetitions would hide an intermittent failure.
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
  bool baseline_has_hung_ = false;
  std::size_t hangs_ = 0;                 // of the candidate
  std::uint64_t calls_before_hangs_ = 0;  // in its blocks that ended early
  std::array<discarded, 2> discarded_;    // of the baseline and of the candidate
};

}  // namespace lockmark::gate
