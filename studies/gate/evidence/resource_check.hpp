// Compares the connections, subscriptions and watches that the two sides have on the server.
//
// Both sides may share a server, but only one is active in a block. The level of a process is
// therefore the sum of the changes during its own blocks. The candidate fails for either of two
// reasons:
//
//  * Excess. In three blocks, its level is more than twice the baseline's highest, plus one for
//    each client. Another program that connects raises the level of one process for good, so the
//    excess must show in two processes.
//  * A leak. Its level rises in most blocks after a process's first, and the baseline's does not.
//
// A process that leaks in the background also does so during the other side's blocks. If the level
// rises in most blocks of both sides, the result is therefore inconclusive.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "harness/output/rows/read.hpp"
#include "studies/gate/decision/decision.hpp"

namespace lockmark::gate {

struct resource_comparison {
  struct use {
    std::int64_t peak = 0;    // the highest level of any process
    std::int64_t growth = 0;  // during the blocks after each process's first, summed
    LOCKMARK_FIELDS(peak, growth)
  };
  std::string name;
  use baseline{};
  use candidate{};
  decision how = decision::pass;
  std::string why{};  // empty for a pass
  LOCKMARK_FIELDS(name, baseline, candidate, saved_as("verdict", required(how)), or_null(why))
};

class resource_check {
 public:
  void see_baseline(const report::recorded_run& run) { see(run, false); }
  void see_candidate(const report::recorded_run& run) { see(run, true); }

  // The resources that the servers of both sides report.
  std::vector<resource_comparison> result() const;

 private:
  struct history {
    std::string process;
    std::int64_t carried = 0;          // by that process from its earlier blocks
    std::vector<std::int64_t> levels;  // the peak in each block
    std::map<std::string, std::int64_t> peak_by_process;
    std::int64_t growth = 0;
    std::int64_t later_blocks = 0;
    std::int64_t rising_blocks = 0;

    bool keeps_rising() const;
  };
  struct sides {
    history baseline;
    history candidate;
  };

  void see(const report::recorded_run& run, bool is_candidate);
  void judge(const sides& seen, resource_comparison& found) const;

  std::map<std::string, sides> resources_;
  std::int64_t clients_ = 0;  // of the candidate
  bool is_closed_loop_ = true;
};

}  // namespace lockmark::gate
