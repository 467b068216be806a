// Brings an operation to a recorded request and injects a fault there.
#include "harness/audit/experiment.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// Longer than common client timeouts, such as Redisson's 3 s and its retry delay of up to 2 s.
constexpr duration longest_lateness = 6s;
constexpr duration longest_loss = 4s;
// For a client to settle into its wait, or to react to something.
constexpr duration a_moment = 400ms;
// A watchdog's lease must leave room for the library's retries.
constexpr int watchdog_lease_factor = 4;

// A long lease shows whether a lock was left behind, and a short one whether it expires.
role victim_for(const stage& s, const request_point& at, fault what) {
  const bool is_watchdog = at.in == phase::renew && s.about().renews_itself;
  const bool must_expire =
      what == fault::delayed_reply || what == fault::pause || what == fault::kill;
  if (must_expire || (is_watchdog && what == fault::race)) return s.short_lived_victim();
  if (is_watchdog) {
    return {.lease = watchdog_lease_factor * std::max<duration>(s.about().lease, 1s),
            .is_victim = true};
  }
  const bool may_leave_lease = what == fault::reset || what == fault::cancel;
  return may_leave_lease && s.has(feature::lease) ? s.short_lived_victim()
                                                  : role{.is_victim = true};
}

// How long A must be silent before its lease or session has certainly ended.
duration time_to_expire(const stage& s) {
  const subject& about = s.about();
  if (!s.has(feature::session_timeout)) return about.lease * 5 / 4;
  return about.session_timeout + about.session_grace;
}

// A waiter must still be waiting when the fault ends.
duration wait_of(const experiment& e) {
  if (e.at.in == phase::timeout) return timeout_wait;
  // A client that starts no request after its timeout must still be willing to continue.
  if (!e.is_acquiring() && e.outlasts_lease()) return e.s.until_freed();
  if (e.at.in != phase::wait) return usual_wait;
  const duration tolerance = e.s.about().tolerance;
  if (e.outlasts_lease()) return time_to_expire(e.s) + tolerance + 1s;
  if (e.what == fault::late_reply) return longest_lateness + 2s;
  if (e.what == fault::lost_request) return longest_loss + 2s;
  return e.what == fault::race ? 2 * tolerance : tolerance;
}

// Clients that take their timeout from the request give up early, unless the reply must reach them.
duration grace_of(const experiment& e) {
  const bool should_time_out = e.what == fault::late_reply || e.what == fault::lost_request;
  return should_time_out ? 1s : e.s.until_freed() + 2s;
}

void arm(experiment& e) {
  const bool at_reply = e.what == fault::lost_reply || e.what == fault::late_reply ||
                        e.what == fault::delayed_reply || e.what == fault::kill ||
                        e.what == fault::cancel;
  const auto matches = [&s = e.s, at = e.at, seen = 0U](const wire_message& request) mutable {
    if (s.is_for_other_key(request)) return false;
    return (at.name.empty() || request.name == at.name) && ++seen == at.occurrence;
  };
  e.a.network().stop_at({matches, at_reply});
}

task<void> release_by_b(experiment& e) {
  co_await e.b.give_up();
  e.b_holds = false;
}

task<void> note_grant_to_b(experiment& e, task<bool> attempt) {
  e.b_holds = co_await std::move(attempt);
  if (!e.b_holds) co_return;
  e.of_b = e.b.last_call().granted();
  e.b_granted_at = e.b.last_call().ended;
}

task<void> start_operation(experiment& e) {
  if (e.at.in == phase::wait || e.at.in == phase::timeout) {
    e.of_b = co_await e.b.take();
    e.b_holds = true;
  }
  if (!e.is_acquiring()) {
    co_await e.a.take();
    co_await e.s.l().sleep_for(50ms);
  }
  if (!e.at.follows_release) arm(e);
  if (e.is_watchdog()) {
    e.faulted = std::make_shared<call>(e.s.l());
    e.faulted->what = operation::renew;
    e.faulted->ending = e.a.last_call().ending;
    co_return;
  }
  const operation what = e.is_acquiring()          ? operation::acquire
                         : e.at.in == phase::renew ? operation::renew
                                                   : operation::release;
  e.faulted = e.a.start(what, wait_of(e), grace_of(e));
  if (!e.at.follows_release) co_return;
  co_await e.a.finish(e.faulted, a_moment);
  co_await release_unseen(e.b, e.a);
  e.b_holds = false;
  arm(e);
  e.a.network().set(proxy_mode::pass);
}

task<void> reach_point(experiment& e) {
  const breakpoint_state& state = e.a.network().state();
  std::function<bool()> is_over = [&] {
    const bool has_returned = !e.is_watchdog() && !e.faulted->is_running();
    return state.matched || (has_returned && e.s.l().now() > e.faulted->ended + a_moment);
  };
  const duration within = e.is_watchdog() ? e.a.lease() : wait_of(e) + e.s.about().tolerance;
  co_await e.s.wait_for(is_over, within);
  if (!state.matched) stage::skip("the client does not always send this request");
  const std::function<bool()> is_stopped = [&state] { return state.stopped; };
  co_await e.s.wait_for(is_stopped, a_moment);
  if (state.stopped || (e.what != fault::lost_reply && e.what != fault::late_reply)) co_return;
  // The request waits on the server.
  if (e.at.in == phase::wait && e.b_holds) co_await release_by_b(e);
  co_await e.s.wait_for(is_stopped, e.s.about().tolerance);
  if (!state.stopped) stage::skip("the request has no reply");
}

// Until the client times out, or at most `longest`.
task<void> outlast_timeout(experiment& e, duration longest) {
  const bool is_waiting = e.faulted->is_running();
  std::function<bool()> has_given_up = [&e, is_waiting] {
    return e.a.network().state().client_gave_up || (is_waiting && !e.faulted->is_running());
  };
  co_await e.s.wait_for(std::move(has_given_up), longest);
  co_await e.s.l().sleep_for(100ms);  // for the retry to reach the server
}

// B takes over if it can. An A that was waiting finds the lock still held by B, or free.
task<void> outlast_lease(experiment& e) {
  const time_point expired = e.s.in(time_to_expire(e.s));
  if (!e.b_holds) {
    auto attempt = e.b.gets_lock_within(e.s.until_freed());
    co_await note_grant_to_b(e, std::move(attempt));
    if (!e.b_holds) {
      e.s.note_limit(
          "a client that stalls between the steps of an operation blocks the lock until it resumes "
          "or dies");
    }
  }
  co_await e.s.l().sleep_until(expired);
}

// B's call can block on the server until A's request arrives, for example behind a row lock.
task<void> race(experiment& e) {
  e.s.note(e.a, "this request is held back");
  call_ptr release;
  if (e.b_holds) {
    release = e.b.start(operation::release, patience, 0s);
    co_await e.b.finish(release, e.s.about().tolerance / 2);
  } else {
    auto attempt = e.b.tries_for(0s, 300ms);
    co_await note_grant_to_b(e, std::move(attempt));
  }
  e.s.note(e.a, "the request is delivered");
  e.a.network().resume();
  if (!release) co_return;
  co_await e.b.finish(release, patience);
  if (!release->succeeded()) stage::give_up("B could not release its lock: " + release->text());
  e.b_holds = false;
}

task<void> inject(experiment& e) {
  stage& s = e.s;
  message_proxy& network = e.a.network();
  if (e.what == fault::lost_request) {
    s.note(e.a, "this request is lost");
    co_await outlast_timeout(e, longest_loss);
    s.note(e.a, "the connection is reset");
    network.reset_stopped_connection();
  } else if (e.what == fault::lost_reply || e.what == fault::reset) {
    s.note(e.a, e.what == fault::reset ? "the connection is reset before this request arrives"
                                       : "this reply is lost, and the connection is reset");
    network.reset_stopped_connection();
  } else if (e.what == fault::late_reply) {
    s.note(e.a, "this reply is delayed past the client's timeout");
    co_await outlast_timeout(e, longest_lateness);
    s.note(e.a, "the reply is delivered");
  } else if (e.what == fault::delayed_reply) {
    s.note(e.a, s.has(feature::session_timeout) ? "all traffic is delayed past the session timeout"
                                                : "all traffic is delayed past the lease");
    network.set(proxy_mode::hold);
    co_await outlast_lease(e);
    s.note(e.a, "the delayed traffic is delivered");
    network.set(proxy_mode::pass);
  } else if (e.what == fault::pause) {
    s.note(e.a, "this request is held back until the caller resumes");
    e.a.pause();
    co_await outlast_lease(e);
    e.a.resume();
  } else if (e.what == fault::kill) {
    e.a.kill();
  } else if (e.what == fault::cancel) {
    s.note(e.a, "this reply is held back");
    e.a.cancel();
    co_await e.a.finish(e.faulted, a_moment);
    s.note(e.a, "the reply is delivered");
  } else {
    co_await race(e);
  }
  network.resume();
}

}  // namespace

task<void> explore(stage& s, request_point at, fault what) {
  const party a = co_await s.join(victim_for(s, at, what));
  const party b = co_await s.join_rival();
  const party c = co_await s.join_rival();
  experiment e{s, std::move(at), what, a, b, c};
  co_await start_operation(e);
  co_await reach_point(e);
  co_await inject(e);
  if (e.at.in == phase::wait && e.b_holds && !e.at.follows_release && what != fault::kill) {
    const bool has_returned = co_await a.finish(e.faulted, e.outlasts_lease() ? 1s : a_moment);
    if (!has_returned) {
      co_await release_by_b(e);
      e.b_released_after_fault = true;
    }
  }
  if (what != fault::kill) {
    const bool may_have_missed_release =
        what == fault::race && e.at.in == phase::wait && !e.b_holds;
    const duration within =
        may_have_missed_release ? s.about().tolerance : wait_of(e) + 2 * s.about().tolerance;
    co_await a.finish(e.faulted, within);
  }
  co_await judge(e);
}

}  // namespace lockmark::audit
