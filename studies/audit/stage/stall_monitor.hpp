// Notices when the machine, the client or the server is too slow for the audit's time limits.
//
// An undisturbed client acquires and releases unused keys throughout the audit. A cycle that takes
// much longer than the fastest one is a stall.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {

class stall_monitor {
 public:
  explicit stall_monitor(bench& on);

  // Without a client, only stalls of this process or the whole machine are seen.
  task<void> watch_during(std::function<task<void>()> work, bool uses_client);

  // Whether there was a stall at any time since `began`.
  bool has_stalled_since(time_point began) const;

 private:
  task<void> watch(bool uses_client);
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
