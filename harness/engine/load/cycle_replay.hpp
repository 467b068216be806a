// Records the cycles that external clients ran, by replaying their events on the worker's actors.
//
// The events of all sessions are replayed in order of time, up to the oldest of the sessions'
// latest reports. Histograms, counts and the checkers therefore see what they would see of a
// built-in lock, a few tens of milliseconds later.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

#include "harness/api/cycle_session.hpp"
#include "harness/engine/load/actor.hpp"

namespace lockmark::run {

class cycle_replay {
 public:
  // `actors` has the job's number of clients for each session, in order. They must read the time
  // from now(). Nothing before `start` is replayed.
  cycle_replay(const stage& s, const std::vector<actor*>& actors, time_point start);

  const time_point& now() const { return now_; }

  // An arrival of an open loop, in order of `due`. It is counted when the replay reaches that time.
  void arrives(time_point due, bool is_dropped, attempt_class of);
  // `sendable`: the earliest time at which the session would have taken the cycle.
  void sent(std::size_t session, const planned_cycle& cycle, time_point at, time_point sendable);
  void add(std::size_t session, cycle_report report);
  // The session will report nothing more. Its holds end where its last report does.
  void cut(std::size_t session);

  // The counter for arrivals that are skipped from now on.
  void count_skipped_as(counter c) { skipped_as_ = c; }
  // The arrivals that were due by now() and have not started.
  std::uint64_t backlog() const { return arrived_ > taken_ ? arrived_ - taken_ : 0; }
  // Every cycle has ended, or is in doubt because a call did not return in time.
  bool is_idle() const;
  // Some call is in doubt, and it is too early to count it as hung.
  bool expects_late_replies() const;
  // Every attempt that was due before this time has its outcome.
  time_point decided_until() const;
  // Counts the remaining arrivals and the clients that hang.
  void finish();

 private:
  struct waiting_cycle {
    std::size_t session = 0;
    planned_cycle cycle;
    time_point sent;
    time_point sendable;
  };

  enum class step : std::uint8_t { idle, acquiring, holding, releasing, overdue };

  struct client_state {
    actor* who = nullptr;
    step at = step::idle;
    bool has_failed_try = false;
    time_point due;                     // of its latest cycle
    time_point in_doubt_from;           // of the call in progress
    time_point lost_until;              // while overdue: how far its time has been counted
    std::optional<time_point> free_at;  // the end of its previous cycle
  };

  struct pending_event {
    std::size_t session = 0;
    cycle_event event;
    bool is_cut = false;
  };

  struct arrival {
    time_point due;
    bool is_dropped = false;
    attempt_class of{};
  };

  void advance();
  void apply(const pending_event& next);
  void apply(client_state& c, const cycle_event& e);
  void start(client_state& c, const cycle_event& e);
  void resume_after_late_grant(client_state& c);
  std::size_t overdue_clients() const;
  void skip(std::uint64_t id);
  void abandon(std::size_t session);
  void end_overdue_calls();
  void leave(client_state& c, step next);
  void count_arrivals(time_point until);

  const stage& stage_;
  time_point now_;
  std::vector<client_state> clients_;
  std::vector<time_point> reported_until_;  // by session
  std::vector<pending_event> pending_;
  std::unordered_map<std::uint64_t, waiting_cycle> waiting_;  // sent and not started, by id
  std::map<std::uint64_t, time_point> due_;                   // of those, in an open loop
  std::deque<arrival> arrivals_;
  std::size_t in_attempt_ = 0;
  std::uint64_t arrived_ = 0;
  std::uint64_t taken_ = 0;
  counter skipped_as_ = counter::dropped;
};

}  // namespace lockmark::run
