// Notices when the machine, the client or the server is too slow for the audit's time limits.
//
// An undisturbed client acquires and releases unused keys throughout the audit. A cycle that takes
// much longer than the fastest one is a stall.
#pragma once

#include <utility>
#include <vector>

#include "harness/audit/stage.hpp"

namespace lockmark::audit {

class stall_monitor {
 public:
  explicit stall_monitor(bench& on);

  // Runs until stop().
  task<void> watch();
  void stop() { is_stopped_ = true; }

  // Whether there was a stall at any time since `began`.
  bool has_stalled_since(time_point began) const;

 private:
  task<void> probe(stage& s);
  void finish_cycle();

  bench& bench_;
  duration threshold_;
  duration fastest_cycle_ = duration::max();
  time_point cycle_began_ = time_point::max();
  time_point last_stall_ended_{};
  bool is_stopped_ = false;
};

}  // namespace lockmark::audit
