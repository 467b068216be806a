// Runs the checks on an agent, for a job in which no other agent can touch this agent's keys.
#pragma once

#include <deque>
#include <optional>
#include <span>

#include "harness/engine/participants/process_worker_pool.hpp"
#include "harness/measure/history_reader.hpp"
#include "harness/measure/local_findings.hpp"

namespace lockmark::agents {

// Whether the coordinator of this run can do without the individual events.
bool can_check_locally(const run::process_pool_setup& who);

class local_check {
 public:
  // `measured` and `clock` must outlive this.
  local_check(const run::process_pool_setup& who, run::window& measured, const real_clock& clock);

  // Adds the next events of the agent's n-th participant.
  void add(std::size_t member, std::span<const check::event> events,
           std::int64_t complete_until_ns);
  void add(const run::unchecked_attempts& totals) { reader_.checker().add(totals); }

  // Checks events for a moment. Returns the findings about once a second, and a last time when the
  // load has ended and no events are left. `is_last`: there will be no further step.
  std::optional<run::local_findings> step(bool load_has_ended, bool is_last);
  bool is_finished() const { return finished_; }

 private:
  const real_clock& clock_;
  key_set dirty_;
  std::deque<check::journal> journals_;
  run::history_reader reader_;
  std::optional<time_point> load_ended_;
  std::int64_t reported_ns_ = 0;
  bool finished_ = false;
};

}  // namespace lockmark::agents
