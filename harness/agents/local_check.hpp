// Runs the checks on an agent, for a job in which no other agent can touch this agent's keys.
#pragma once

#include <deque>
#include <optional>
#include <span>

#include "harness/check/merge.hpp"
#include "harness/measure/local_findings.hpp"
#include "harness/participants/process_worker_pool.hpp"

namespace lockmark::agents {

// Whether the coordinator of this run can do without the individual events.
bool can_check_locally(const run::process_pool_setup& who);

class local_check {
 public:
  // `measured` must outlive this.
  local_check(const run::process_pool_setup& who, const run::window& measured);

  // Adds the next events of the agent's n-th participant.
  void add(std::size_t member, std::span<const check::event> events,
           std::int64_t complete_until_ns);

  // Checks the events so far. Returns the findings about once a second, and a last time when
  // `load_has_ended`.
  std::optional<run::local_findings> step(std::int64_t now_ns, bool load_has_ended);

 private:
  key_set dirty_;
  std::deque<check::journal> journals_;
  check::merger merger_;
  run::history_checker checker_;
  std::int64_t reported_ns_ = 0;
  bool finished_ = false;
};

}  // namespace lockmark::agents
