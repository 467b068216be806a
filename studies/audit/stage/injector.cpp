#include "studies/audit/stage/injector.hpp"

#include <algorithm>

#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// Each way. An operation of six round trips still takes less than half a lease.
constexpr int latencies_per_lease = 25;

constexpr const char* no_such_error = "the server never answers this request with this error";
constexpr const char* no_request_at_all = "the client sends no request in this step";
constexpr const char* no_reply_to_stop = "the request has no reply";
constexpr const char* nothing_to_cancel = "the call does not wait for this request";

}  // namespace

duration time_to_outlast(const lock_contract& lock) {
  return std::max(time_to_expire(lock), lock.lease * 5 / 4);
}

std::string reason_against(const subject& s, fault_kind what) {
  if (s.in_process) return "there is no TCP connection for the proxy";
  const bool needs_expiry = what == fault_kind::delayed_reply || what == fault_kind::pause;
  if (needs_expiry && !s.can_expire()) return "the lock has no lease or session timeout";
  if (s.cannot_take_over && (outlasts_lease(what) || what == fault_kind::kill)) {
    return reason_against_takeover(s);
  }
  const bool has_validity = s.has_fixed_lease() && contract_of(s, pace::expiring).reports_validity;
  if (what == fault_kind::slow_reply && (!has_validity || s.cannot_take_over))
    return "the client reports no validity of a lease";
  if (what == fault_kind::error_reply && s.is_opaque) return unknown_protocol;
  if (what == fault_kind::cancel && !s.client.can_cancel) return "the client cannot cancel a call";
  return {};
}

bool injector::is_impossible() const {
  return missed_ == no_such_error || missed_ == no_reply_to_stop || missed_ == nothing_to_cancel ||
         missed_ == no_request_at_all;
}

bool injector::stops_at_reply() const {
  const fault_kind what = fault_.what;
  // A release that is cancelled after the server has executed it leaves nothing to repeat.
  if (what == fault_kind::cancel) return !victim_.who.held_key();
  return what == fault_kind::lost_reply || what == fault_kind::late_reply ||
         what == fault_kind::slow_reply || what == fault_kind::delayed_reply ||
         what == fault_kind::kill || what == fault_kind::close || what == fault_kind::held_reply;
}

void injector::arm() {
  const auto matches = [&s = stage_, at = fault_.at.value_or(request_point{}), found = matched_,
                        seen = 0U](const wire_message& request) mutable {
    if (s.is_for_other_key(request)) return false;
    if ((!at.name.empty() && request.name != at.name) || ++seen != at.occurrence) return false;
    *found = {s.notes()->stamp(), s.notes()->events.requests.size()};
    return true;
  };
  victim_.who.network().stop_at({matches, stops_at_reply()});
}

task<void> injector::before_first_step(bool is_own_step) {
  if (victim_.is_gone()) {
    missed_ = "the client is gone";
  } else if (!fault_.at) {
    matched_->at = stage_.notes()->stamp();
    co_await strike();
  } else if (is_own_step) {
    arm();
  } else {
    // The victim's next request is then its first after the other client's step.
    clients_.hold_back(victim_);
  }
}

task<void> injector::after_first_step(bool is_own_step) {
  if (!fault_.at || missed_ != nullptr) co_return;
  message_proxy& network = victim_.who.network();
  if (!is_own_step) {
    arm();
    clients_.end_hold();
  }
  const breakpoint_state& state = network.state();
  const bool awaits_watchdog = victim_.is_idle() && victim_.who.held_key() &&
                               (stage_.about().renews_itself || victim_.renews);
  const duration within = awaits_watchdog           ? std::min(victim_.who.lease(), patience)
                          : fault_.at->name.empty() ? 1s
                                                    : 2 * stage_.about().tolerance;
  const time_point began = stage_.l().now();
  const std::function<bool()> is_over = [&] {
    if (state.matched || awaits_watchdog || !victim_.is_idle()) return state.matched;
    const call_ptr& last = victim_.who.state().last_call;
    return stage_.l().now() > (last ? std::max(last->record.ended, began) : began) + a_moment;
  };
  co_await clients_.work_until(stage_.in(within), is_over);
  if (!state.matched) {
    const bool is_local_call = fault_.at == request_point{} && !awaits_watchdog;
    missed_ = is_local_call ? no_request_at_all
                            : "the client did not send the request that the fault was aimed at";
    network.resume();
    co_return;
  }
  const std::function<bool()> is_stopped = [&state] { return state.stopped; };
  co_await clients_.work_until(stage_.in(a_moment), is_stopped);
  const bool needs_reply = fault_.what == fault_kind::lost_reply ||
                           fault_.what == fault_kind::late_reply ||
                           fault_.what == fault_kind::close;
  if (state.stopped || !needs_reply) co_await strike();
}

task<void> injector::after_later_step(bool has_released) {
  if (struck_at_ != never || missed_ != nullptr) co_return;
  const breakpoint_state& state = victim_.who.network().state();
  const std::function<bool()> is_stopped = [&state] { return state.stopped; };
  co_await clients_.work_until(stage_.in(has_released ? stage_.about().tolerance : 0s), is_stopped);
  if (state.stopped) co_await strike();
}

// The message has been held back since the request matched.
void injector::begin_delay(disruption what) {
  stage_.notes()->events.faults.push_back({victim_.who.state().process, what, matched_->at});
}

void injector::deliver() {
  recorder& notes = *stage_.notes();
  if (fault_.at && !stops_at_reply() && matched_->requests > 0) {
    notes.events.requests.at(matched_->requests - 1).at = notes.stamp();
  }
  notes.end_faults(victim_.who.state().process);
  victim_.who.resume();
  victim_.who.network().resume();
}

// The caller finds its reply when it resumes, as if it had paused just before the request.
// Otherwise its socket timeout would fail the call, and hide what the late request has done.
task<void> injector::deliver_during_pause() {
  if (matched_->requests == 0 || victim_.who.process().external == nullptr) co_return;
  recorder& notes = *stage_.notes();
  const std::size_t held = std::exchange(matched_->requests, 0) - 1;
  notes.events.requests.at(held).at = notes.stamp();
  victim_.who.network().set(proxy_mode::pass);
  victim_.who.network().resume();
  const std::function<bool()> has_reply = [&notes, held] {
    return notes.events.requests.at(held).answered != never;
  };
  co_await clients_.work_until(stage_.in(100ms), has_reply);
}

void injector::reset() {
  for (fault_record& f : stage_.notes()->events.faults) {
    if (f.began == matched_->at) f.drops_message = true;
  }
  stage_.notes()->end_faults(victim_.who.state().process);
  stage_.notes()->add_fault(victim_.who.state().process, disruption::reset);
  if (fault_.what == fault_kind::close || fault_.what == fault_kind::early_close) {
    victim_.who.network().close_stopped_connection();
  } else {
    victim_.who.network().reset_stopped_connection();
  }
}

// Until the client times out, or at most `longest`.
task<void> injector::outlast_timeout(duration longest) {
  const party& who = victim_.who;
  const call_ptr waiting = who.is_busy() ? who.state().last_call : nullptr;
  const std::function<bool()> has_given_up = [&who, waiting] {
    return who.network().state().client_gave_up || (waiting && !waiting->is_running());
  };
  co_await clients_.work_until(stage_.in(longest), has_given_up);
  co_await clients_.work_until(stage_.in(100ms));  // for the retry to reach the server
}

void injector::break_connection() {
  const bool is_orderly =
      fault_.what == fault_kind::close || fault_.what == fault_kind::early_close;
  const std::string ending = is_orderly ? "the connection is closed" : "the connection is reset";
  stage_.note(victim_.who, stops_at_reply() ? "this reply is lost, and " + ending
                                            : ending + " before this request arrives");
  reset();
}

void injector::reply_with_error() {
  const party& who = victim_.who;
  if (!who.network().fail_stopped_request(fault_.error)) {
    missed_ = no_such_error;
    return deliver();
  }
  stage_.note(who, "this request gets an error reply, and has no effect");
  stage_.notes()->end_faults(who.state().process);
  stage_.notes()->add_fault(who.state().process, disruption::error);
}

task<void> injector::cancel_call() {
  const party& who = victim_.who;
  if (!who.is_busy()) {
    missed_ = nothing_to_cancel;
    co_return deliver();
  }
  const bool holds_request = !stops_at_reply();
  stage_.note(who, holds_request ? "this request is held back" : "this reply is held back");
  who.cancel();
  co_await who.finish(who.state().last_call, a_moment);
  const bool is_dropped = holds_request && who.network().state().client_gave_up;
  stage_.note(who, is_dropped ? "the client abandons the connection before the request arrives"
                              : "the message is delivered");
  is_dropped ? reset() : deliver();
}

// A repeated fault meets the client's retry or its clean-up. An error that is aimed at no
// particular request also moves on from one that cannot fail, such as BEGIN.
task<void> injector::strike_next_requests() {
  constexpr int most_requests = 6;
  if (!fault_.at || !fault_.at->name.empty() || missed_ == nothing_to_cancel) co_return;
  int struck = missed_ == nullptr ? 1 : 0;
  for (int n = 0; n < most_requests && struck < fault_.strikes; ++n) {
    fault_.at = request_point{};
    arm();
    const breakpoint_state& state = victim_.who.network().state();
    const time_point idle_until = stage_.in(a_moment);
    const std::function<bool()> is_over = [&] {
      return state.stopped || (!victim_.who.is_busy() && stage_.l().now() > idle_until);
    };
    co_await clients_.work_until(stage_.in(stage_.about().tolerance), is_over);
    if (!state.stopped) break;
    missed_ = nullptr;
    co_await strike_message();
    struck += missed_ == nullptr ? 1 : 0;
  }
  victim_.who.network().resume();
  if (struck > 0) missed_ = nullptr;
}

task<void> injector::strike_message() {
  const party& who = victim_.who;
  const fault_kind what = fault_.what;
  begin_delay(disruption::delay);
  if (what == fault_kind::lost_request) {
    stage_.note(who, "this request is lost");
    co_await outlast_timeout(longest_loss);
    stage_.note(who, "the connection is reset");
    reset();
  } else if (what == fault_kind::late_reply) {
    stage_.note(who, "this reply is delayed past the client's timeout");
    co_await outlast_timeout(longest_lateness);
    stage_.note(who, "the reply is delivered");
    deliver();
  } else if (what == fault_kind::slow_reply) {
    const duration delay = who.lease() * 7 / 20;
    stage_.note(who, "this reply is delayed by " + in_milliseconds(delay));
    co_await clients_.work_until(matched_->at + delay);
    deliver();
  } else if (what == fault_kind::error_reply) {
    reply_with_error();
  } else if (what == fault_kind::cancel) {
    co_await cancel_call();
  } else if (can_repeat(what)) {
    break_connection();
  } else {
    stage_.note(who, stops_at_reply() ? "this reply is held back" : "this request is held back");
  }
}

task<void> injector::disturb_servers() {
  const bool restarts = fault_.what == fault_kind::restart;
  stage_.note(victim_.who, restarts ? "the server is killed and started again"
                                    : "the primary or leader is killed, and another takes over");
  stage_.notes()->begin_fault(every_process, disruption::server_loss);
  co_await stage_.in_thread(restarts ? stage_.about().restart_server : stage_.about().fail_over);
  stage_.notes()->end_faults(every_process);
  stage_.note(victim_.who, "all servers are running again");
}

task<void> injector::strike() {
  const party& who = victim_.who;
  struck_at_ = stage_.l().now();
  if (fault_.what == fault_kind::delayed_reply) {
    stage_.note(who, fault_.is_brief ? "all traffic is delayed"
                     : stage_.has(feature::session_timeout)
                         ? "all traffic is delayed past the session timeout"
                         : "all traffic is delayed past the lease");
    begin_delay(disruption::partition);
    who.network().set(proxy_mode::hold);
  } else if (fault_.what == fault_kind::pause) {
    if (fault_.at) stage_.note(who, "this request is held back until the caller resumes");
    who.pause();
    stage_.notes()->events.faults.back().began = matched_->at;
  } else if (fault_.what == fault_kind::kill) {
    who.kill();
  } else if (fault_.what == fault_kind::outage) {
    stage_.note(who, "all connections are reset, and new ones are refused");
    who.set_network(proxy_mode::cut);
    who.network().stop_at({});
  } else if (fault_.what == fault_kind::latency) {
    const duration each_way = stage_.about().lease / latencies_per_lease;
    stage_.note(who, "all traffic is delayed by " + in_milliseconds(each_way) + " each way");
    stage_.notes()->begin_fault(who.state().process, disruption::latency);
    who.network().set_latency(each_way);
  } else if (fault_.what == fault_kind::minority_outage) {
    stage_.note(who, "a minority of the servers becomes unreachable");
    who.set_network(proxy_mode::cut, (who.network().addresses().size() - 1) / 2);
  } else if (fault_.what == fault_kind::restart || fault_.what == fault_kind::failover) {
    co_await disturb_servers();
  } else {
    co_await strike_message();
    if (can_repeat(fault_.what)) co_await strike_next_requests();
  }
}

task<void> injector::end() {
  if (missed_ != nullptr || victim_.is_gone()) co_return;
  if (struck_at_ == never) {
    missed_ = no_reply_to_stop;
    victim_.who.network().resume();
    co_return;
  }
  const fault_kind what = fault_.what;
  const lock_contract& lock = stage_.contract();
  if (outlasts_lease(what) && !fault_.is_brief) {
    co_await clients_.work_until(struck_at_ + time_to_outlast(lock));
  }
  if (what == fault_kind::outage && !fault_.is_brief) {
    const std::function<bool()> has_given_up = [this, &lock] {
      return !victim_.who.is_busy() && !(lock.has_watchdog && victim_.who.held_key());
    };
    co_await clients_.work_until(struck_at_ + longest_outage, has_given_up);
  }
  if (what == fault_kind::cache_miss) victim_.who.network().miss_cache_for_stopped_request();
  const char* const text = what == fault_kind::delayed_reply ? "the delayed traffic is delivered"
                           : what == fault_kind::pause       ? "resumed"
                           : what == fault_kind::race || what == fault_kind::cache_miss
                               ? "the request is delivered"
                           : what == fault_kind::held_reply ? "the reply is delivered"
                           : what == fault_kind::outage     ? "the server is reachable again"
                           : what == fault_kind::latency || what == fault_kind::minority_outage
                               ? "the network works normally again"
                               : nullptr;
  if (text == nullptr) co_return;
  if (what == fault_kind::pause) co_await deliver_during_pause();
  stage_.note(victim_.who, text);
  if (what == fault_kind::outage) matched_->requests = 0;
  deliver();
}

}  // namespace lockmark::audit
