// The deadline rule of harness/api/driver.hpp. Every driver's connection layer gets its time limits
// from here, and does not compute any of its own from a request.
//
//   call starts                 deadline
//   |-- pool, holder, retries ---->|                       ends as a timeout
//             |-- request ---------|-- command_timeout ->| ends in doubt
//                                  |    |-- follow-up: command_timeout ->|
#pragma once

#include <algorithm>
#include <chrono>
#include <string_view>

#include "harness/api/driver.hpp"

namespace lockmark {

inline constexpr std::string_view pool_exhausted_cause =
    "no pooled connection became available for the holder of a lock";

class call_limits {
 public:
  // The least time for a reply in a call without a command timeout, such as the audit's.
  static constexpr duration default_reply_time = std::chrono::milliseconds{700};

  // For requests outside of lock calls. Everything ends at `end`.
  call_limits(time_point end) : deadline_(end), earliest_timeout_(end), end_(end) {}

  call_limits(const request& r)
      : deadline_(r.deadline),
        earliest_timeout_(r.answer_by()),
        end_(r.command_timeout > duration::zero()
                 ? r.due_by() + max_call_overrun
                 : r.deadline + std::max(r.grace, default_reply_time)),
        command_timeout_(r.command_timeout),
        is_follow_up_(r.is_follow_up) {}

  // When to stop waiting for a holder, and to stop retrying.
  time_point wait_until() const { return deadline_; }

  // When a request that is sent now ends in doubt.
  time_point reply_by(time_point now) const {
    const duration allowed =
        command_timeout_ > duration::zero() ? command_timeout_ : default_reply_time;
    return std::min(end_, std::max(earliest_timeout_, now + allowed));
  }

  // The same for a request that the server keeps waiting until the deadline.
  time_point blocking_reply_by(time_point now) const { return reply_by(std::max(now, deadline_)); }

  // When a login that starts now has failed. It may outlast the deadline, or a client with a short
  // wait timeout could never connect.
  time_point connect_by(time_point now) const {
    const time_point earliest = is_follow_up_ ? earliest_timeout_ : deadline_;
    return std::min(end_, std::max(earliest, now + command_timeout_));
  }

  // When to stop waiting for a server that is unavailable.
  time_point queue_until(time_point now) const {
    return is_follow_up_ ? connect_by(now) : deadline_;
  }

  // When to stop waiting for a pooled connection. A follow-up that gives up leaves its key locked,
  // so it waits for as long as it could still get its reply.
  time_point pool_until() const {
    if (!is_follow_up_) return deadline_;
    return std::max(earliest_timeout_, end_ - command_timeout_);
  }

  // The outcome if no pooled connection became free by then.
  refusal queue_refusal() const { return is_follow_up_ ? refusal::unavailable : refusal::deadline; }

  // Whether a request that had to wait for its connection is now a timeout, and must not be sent.
  bool has_timed_out(time_point now) const { return !is_follow_up_ && now >= deadline_; }

  // Whether the whole call has run out of time. That is an error, unlike a timeout.
  bool is_exhausted(time_point now) const { return now >= end_; }

  // See request::follow_up().
  call_limits follow_up() const {
    call_limits next = *this;
    next.is_follow_up_ = true;
    return next;
  }

 private:
  time_point deadline_;
  time_point earliest_timeout_;
  time_point end_;
  duration command_timeout_{};
  bool is_follow_up_ = false;
};

}  // namespace lockmark
