// The load of a worker whose sessions run planned cycles: draws them ahead, sends them in batches,
// and passes the reports to the replay.
//
// A closed loop keeps each client's queue filled. An open loop deals its arrivals to the sessions
// in turn, as a load balancer would.
#pragma once

#include <cstdint>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "harness/engine/load/cycle_replay.hpp"
#include "harness/job/pace/arrivals.hpp"

namespace lockmark::run {

class cycle_load {
 public:
  // The sessions have been started. `actors` is as for cycle_replay. A session fails if it does not
  // report for `patience`.
  cycle_load(const stage& s, const std::vector<cycle_session*>& sessions,
             const std::vector<actor*>& actors, duration patience);

  // Runs from `start` until stop() has been called and the last cycle has ended. A failure goes to
  // `on_failure`, which must call stop() and hurry().
  task<void> run(time_point start, std::function<void(std::exception_ptr)> on_failure);

  void stop();
  void hurry();

  // The time up to which everything has been recorded.
  const time_point& recorded_until() const { return replay_.now(); }
  // Every attempt that was due before this time has its outcome.
  time_point decided_until() const;

 private:
  struct feed {
    feed(loop& l, cycle_session& s, std::size_t clients) : session(&s), wake(l), queued(clients) {}
    cycle_session* session;
    signal wake;
    std::vector<planned_cycle> outbox;
    cycle_order order = cycle_order::go_on;
    std::vector<std::size_t> queued;  // closed loops: each client's cycles that have not started
    std::size_t filled_to = 0;        // the depth of those queues at the last exchange
    time_point reported_at;
  };

  // The arrivals of an open loop that are not planned yet.
  struct schedule {
    pace::arrivals arrivals;
    pace::playback playing;
    std::optional<pace::arrival> next = arrivals.next();

    // time_point::max() after the last arrival, and during a pause.
    time_point next_due() const { return next ? playing.time_of(next->due) : time_point::max(); }
  };

  task<void> serve(std::size_t session);
  task<void> exchange(std::size_t session);
  void fill_queues(std::size_t session);
  void count_starts(feed& f, const cycle_report& report);
  void plan_arrivals();
  void plan_arrivals_until(schedule& ahead, time_point horizon);
  void give_order(cycle_order order);
  planned_cycle cycle_of(const plan& drawn);
  bool is_over() const;

  const stage& stage_;
  const std::vector<actor*> actors_;
  const duration patience_;
  cycle_replay replay_;
  std::deque<feed> feeds_;
  std::function<void(std::exception_ptr)> on_failure_;
  time_point start_;
  bool stopping_ = false;
  std::uint64_t cycles_ = 0;
  std::size_t queue_depth_;  // closed loops

  // Open loops.
  std::unique_ptr<schedule> schedule_;
  time_point discard_at_ = time_point::max();  // when a pause begins
};

}  // namespace lockmark::run
