// Reports the state of a run to its observers (setup::on_progress, setup::on_live), and reads the
// server's counters during the load. Decides nothing.
#pragma once

#include "harness/analysis/live.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/async/signal.hpp"
#include "harness/engine/load/driver_calls.hpp"
#include "harness/engine/run/collector.hpp"

namespace lockmark::faults {
class schedule;
}

namespace lockmark::run {

struct setup;

class watch {
 public:
  // The arguments must outlive the watch.
  watch(const setup& s, loop& l, collector& g, const faults::schedule& planned,
        driver_calls& calls);

  // The load begins; `before`: the server's counters. `resources` gets each later reading.
  void begin(time_point went, server_counters before, resource_meter& resources);
  // The window begins. `known` identifies the run, and must outlive the watch.
  void begin_window(const result& known);

  // Five times a second. `fraction`: of the measurement that is done.
  void look(phase now, double elapsed_s, double fraction);

  // Time since a server last answered although it was asked. Failures count only if no answer came
  // since: a long wait for a lock is no failure.
  duration server_silent() const;
  // Time without any request counts only after several failures.
  bool server_is_silent_for(duration limit) const;

  // For a second target. It is lost if neither a write nor a new connection has had a reply for the
  // job's give_up_after.
  void note_writes(const write_tally& endings);
  bool resource_is_lost() const;

  // Stops reading the server's counters. Called last, and may be called again.
  task<void> end();
  std::uint64_t readings() const { return readings_; }
  // The reports of driver::sample_waits(), as totals.
  const server_counters& sampled_waits() const { return sampled_; }

 private:
  task<void> count_on_server(resource_meter& resources);
  task<void> watch_resource();
  task<void> wait_for_reading(time_point until);
  task<bool> pause_sampling(duration length, time_point until);
  bool has_slow_calls() const;
  void note_requests();
  void show_progress(phase now, double elapsed_s, double fraction);
  void show_live(phase now);

  const setup& setup_;
  loop& loop_;
  collector& collector_;
  const faults::schedule& faults_;
  driver_calls& calls_;
  scope background_;
  signal over_;
  signal resource_over_;  // a signal has only one waiter
  bool counting_ = true;
  std::uint64_t readings_ = 0;
  const result* known_ = nullptr;
  time_point went_;
  std::int64_t granted_before_ = 0;
  time_point granted_before_at_;
  time_point live_at_;
  time_point looked_at_;
  struct silence {
    std::int64_t reached_ns = 0;  // the last reply
    std::int64_t failed_ns = 0;
    int failures = 0;  // at most one for each look
    duration idle{};
  } silence_;
  time_point resource_replied_at_;
  bool have_writes_failed_ = false;  // since that reply
  bool is_resource_silent_ = false;
  server_counters server_before_;
  server_counters server_;
  server_counters sampled_;
  std::optional<time_point> sampled_until_;
};

// The growth since `before`. A command missing there was not called before; any other counter that
// is not in both is left out, and so are levels.
server_counters grown(const server_counters& before, const server_counters& after);

}  // namespace lockmark::run
