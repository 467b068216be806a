// Performs the steps of a sequence. It decides how long to try, and leaves all judging to the
// model.
#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "harness/base/lists.hpp"
#include "studies/audit/model/rules.hpp"
#include "studies/audit/stage/clients.hpp"
#include "studies/audit/stage/injector.hpp"
#include "studies/audit/stage/premises.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// No step uses it. A client takes it to show that it works again.
constexpr std::uint32_t spare_key = 200;
constexpr duration usual_call_wait = 1s;
constexpr std::uint32_t churn_rounds = 5;
// A busy machine can delay any round trip by this much.
constexpr duration unavoidable_latency = 10ms;

// A control cannot take the latency away from an acquire whose timeout is even shorter.
bool has_removable_fault(const sequence& plan) {
  return std::ranges::any_of(plan.faults, [&plan](const fault& f) {
    if (f.what != fault_kind::latency || f.from >= plan.steps.size()) return true;
    const step& first = plan.steps[f.from];
    return first.what != action::wait || first.span == 0s || first.span >= unavoidable_latency;
  });
}

class player {
 public:
  player(stage& s, sequence planned) : stage_(s), plan_(std::move(planned)), clients_(s) {}

  task<void> play() {
    const bool needs_protocol = count_faults(fault_kind::error_reply) > 0;
    if (needs_protocol && about().is_opaque) stage::skip(unknown_protocol);
    if (about().expires_late() && plan_.timing != pace::lasting) {
      stage::skip(reason_against_takeover(about()));
    }
    lock_contract lock = contract_of(stage_.about(), plan_.timing);
    lock.must_replace_session = plan_.must_replace_session;
    lock.compares_keys = plan_.compares_keys;
    stage_.judge_by(lock);
    cast_ = co_await join_cast(stage_, plan_, clients_);
    crowd_ = co_await join_crowd(stage_, plan_, clients_);
    for (const fault& f : plan_.faults)
      faults_.emplace_back(stage_, clients_, *cast_.at(f.client), f);
    const std::vector<duration>& control = stage_.control_step_ends;
    if (!control.empty()) {
      stage_.notes()->log.add(cast_.front()->who.name(), event_kind::call,
                              "the case is repeated without its fault");
    }
    began_ = now();
    for (std::size_t n = 0; n <= plan_.steps.size(); ++n) {
      const bool may_stop = n < plan_.steps.size() && plan_.steps[n].what == action::stop_if_flat;
      if (may_stop && !keeps_connecting(stage_.history_so_far())) break;
      co_await play_timed_step(n);
      const judgement found = stage_.judge();
      if (!found.ends_case()) continue;
      const auto is_blocked = [](const violation& v) {
        return v.broken == rule::leftover || v.broken == rule::wake_up;
      };
      const auto blocked = std::ranges::find_if(found.violations, is_blocked);
      if (blocked != found.violations.end()) co_await diagnose(*blocked);
      co_return;
    }
    check_premises();
    if (!unexplained_.empty()) stage::give_up(unexplained_);
  }

 private:
  const subject& about() const { return stage_.about(); }
  const lock_contract& lock() const { return stage_.contract(); }
  time_point now() const { return stage_.l().now(); }

  // The crowd has the same lease as everybody, so it must renew or acquire again.
  task<void> refill(std::uint32_t key) {
    for (client* c : crowd_[key]) {
      const bool is_running_out = lock().has_fixed_lease() && !c->renews && c->who.held_key() &&
                                  now() > c->who.last_call().record.began + lock().lease / 3;
      if (is_running_out) co_await release(*c);
      if (!c->who.held_key()) co_await acquire(*c, key, false);
      c->renews = about().has_fixed_lease() && about().can_renew();
    }
  }

  // A control takes as long as the attempt that it repeats, so that leases end at the same steps.
  task<void> play_timed_step(std::size_t n) {
    const bool is_recorded = has_removable_fault(plan_);
    // The step can end with an exception.
    if (is_recorded) stage_.step_ends.push_back(now() - began_);
    co_await play_step(n);
    if (is_recorded) stage_.step_ends.back() = now() - began_;
    const std::vector<duration>& control = stage_.control_step_ends;
    if (n < control.size()) co_await clients_.work_until(began_ + control[n]);
  }

  task<void> play_step(std::size_t n) {
    for (injector& f : faults_) {
      if (f.planned().from < n && f.planned().until == n) co_await end(f);
    }
    if (n == plan_.steps.size()) co_return;
    const step& next = plan_.steps[n];
    client& c = *cast_.at(next.client);
    const auto starts_here = [n](const injector& f) { return f.planned().from == n; };
    const auto starting = std::ranges::find_if(faults_, starts_here);
    if (is_acquiring(next.what) && !c.who.held_key()) co_await refill(next.key);
    if (starting == faults_.end()) {
      co_await perform(next, c);
    } else {
      const bool is_own_step = starting->planned().client == next.client;
      const bool is_in_call = is_own_step && starting->planned().at;
      if (is_in_call) co_await clients_.attend(c);
      co_await starting->before_first_step(is_own_step);
      if (starting->planned().until == n) co_await end(*starting);
      if (is_in_call) {
        start_faulted(next, c, starting->planned().what);
      } else {
        co_await perform(next, c);
      }
      co_await starting->after_first_step(is_own_step);
      skip_if_missed(*starting);
    }
    for (injector& f : faults_) {
      if (f.planned().from >= n || f.planned().until <= n) continue;
      co_await f.after_later_step(next.what == action::release);
    }
  }

  task<void> end(injector& f) {
    co_await f.end();
    skip_if_missed(f);
  }

  void skip_if_missed(const injector& f) const {
    if (!plan_.needs_its_faults || f.missed() == nullptr) return;
    if (f.is_impossible()) stage::skip(f.missed());
    stage::miss_premise(verdict::skip, premise::fault, f.missed());
  }

  void check_premises() const {
    for (const injector& f : faults_) {
      if (f.missed() != nullptr) stage::miss_premise(verdict::skip, premise::fault, f.missed());
    }
    if (plan_.must_replace_session) {
      const std::uint32_t victim = cast_.front()->who.state().number;
      if (const auto unmet = find_unshown_recovery(stage_.history_so_far(), victim); unmet)
        stage::miss_premise(verdict::inconclusive, unmet->name, unmet->reason);
    }
    const judgement found = stage_.judge();
    const bool was_unavailable = !found.limits.empty() || found.note_about == note_topic::leftover;
    if (was_unavailable && plan_.faults.size() > count_faults(fault_kind::latency)) return;
    const auto numbers = distinct(cast_, [](const client* c) { return c->who.state().number; });
    const auto unmet = find_unmet_premise(plan_, lock(), stage_.history_so_far(), numbers);
    if (!unmet) return;
    stage::miss_premise(plan_.needs_its_faults ? verdict::inconclusive : verdict::skip, unmet->name,
                        unmet->reason);
  }

  std::size_t count_faults(fault_kind what) const {
    return static_cast<std::size_t>(std::ranges::count(plan_.faults, what, &fault::what));
  }

  // The call runs in the background, and is not repeated if it fails.
  void start_faulted(const step& next, client& c, fault_kind what) {
    if (c.is_gone() || !c.is_idle()) return;
    // Clients that take their timeout from the request give up early, unless the reply must arrive.
    const bool should_time_out = what == fault_kind::late_reply ||
                                 what == fault_kind::lost_request || what == fault_kind::outage;
    const duration grace = should_time_out ? 1s : time_to_outlast(lock()) + 2 * lock().tolerance;
    const std::optional<std::uint32_t> held = c.who.held_key();
    // A client that starts no request after its timeout must still be willing to continue.
    const bool must_go_on = outlasts_lease(what) && !should_time_out;
    const duration wait = must_go_on ? grace : usual_call_wait;
    if (is_acquiring(next.what) && !held) {
      start_waiting(next, c, grace);
    } else if (next.what == action::nest && held && lock().is_reentrant) {
      c.who.start(operation::acquire, usual_call_wait, grace, *held);
    } else if (next.what == action::renew && held && renews_by_call()) {
      c.who.start(operation::renew, wait, grace, *held);
    } else if (next.what == action::release && held) {
      c.renews = false;
      c.who.start(operation::release, wait, grace, *held);
    }
  }

  // With a watchdog, a fault at a renewal strikes the watchdog's next request instead.
  bool renews_by_call() const { return about().can_renew() && !about().renews_itself; }

  bool is_try(const step& next) const {
    return next.what == action::try_once && !about().cannot_try;
  }

  void start_waiting(const step& next, client& c, duration grace) {
    const bool visits = next.what == action::visit || next.what == action::churn;
    duration wait = visits || next.what == action::wait ? patience : usual_call_wait;
    if (next.what == action::wait && next.span > 0s) wait = next.span;
    if (is_try(next)) wait = 0s;
    if (is_try(next) || (lock().waits && lock().has_timeout)) {
      stage_.notes()->log.add(c.who.name(), event_kind::call,
                              "acquire starts with a timeout of " + in_milliseconds(wait));
    }
    c.wants = wish{.key = next.key, .wait = wait, .grace = grace, .until = stage_.in(wait)};
    if (visits) c.wants->stay = next.span;
    if (next.what == action::churn) c.wants->rounds = churn_rounds;
  }

  task<void> perform(const step& next, client& c) {
    if (next.what == action::sleep || next.what == action::outlast) {
      const duration span = next.what == action::outlast ? time_to_outlast(lock())
                            : next.span > 0s             ? next.span
                                                         : a_moment;
      co_await clients_.work_until(stage_.in(std::min(span, 2 * patience)));
      co_return;
    }
    if (c.is_gone()) co_return;
    if (next.what == action::cancel) {
      if (c.wants) c.wants->until = now();
      if (c.who.is_busy() && c.wants && about().client.can_cancel) c.who.cancel();
      co_return;
    }
    const bool continues_wait =
        c.wants && c.wants->key == next.key && c.who.is_busy() &&
        (next.what == action::take || next.what == action::probe || next.what == action::guard);
    if (!continues_wait) {
      co_await clients_.attend(c);
      if (!c.is_idle()) co_return;
    }
    if (is_acquiring(next.what)) {
      if (!c.who.held_key()) co_await perform_acquire(next, c);
    } else {
      co_await perform_other(next, c);
    }
  }

  task<void> perform_acquire(const step& next, client& c) {
    if (next.what == action::guard) {
      co_await guard(c, next.key, next.span);
    } else if (is_try(next)) {
      start_waiting(next, c, lock().tolerance);
      co_await clients_.attend(c);
    } else if (next.what == action::take || next.what == action::probe ||
               next.what == action::try_once) {
      co_await acquire(c, next.key, next.what == action::take);
    } else {
      start_waiting(next, c, lock().tolerance);
      co_await clients_.work_until(now());
    }
  }

  task<void> perform_other(const step& next, client& c) {
    const std::optional<std::uint32_t> held = c.who.held_key();
    const action what = next.what;
    if (what == action::retake || (what == action::nest && held && lock().is_reentrant)) {
      co_await acquire(c, held.value_or(next.key), false);
    } else if (what == action::reacquire) {
      if (!held || may_reacquire(c, *held)) co_await acquire(c, held.value_or(next.key), false);
    } else if (what == action::renew && held && about().can_renew()) {
      co_await call(c, operation::renew, *held);
    } else if (what == action::keep) {
      c.renews = held && renews_by_call();
    } else if (what == action::release || what == action::leave) {
      for (int levels = what == action::leave ? 8 : 1; levels > 0; --levels) co_await release(c);
    } else if ((what == action::release_again || what == action::renew_again) && !held) {
      co_await call_with_old_handle(c, next);
    } else if (what == action::close) {
      co_await c.who.close();
    } else if (what == action::count) {
      co_await count(c);
    } else if (what == action::recount && keeps_growing(stage_.history_so_far())) {
      if (time_to_expire(lock()) > longest_awaited_expiry)
        stage::skip(reason_against_takeover(about()));
      co_await clients_.work_until(stage_.in(time_to_outlast(lock()) + 1s));
      co_await count(c);
    }
  }

  // A holder that acquires again may wait for itself, and a reader would get a second hold.
  bool may_reacquire(const client& c, std::uint32_t key) const {
    if (!lock().has_timeout || c.who.state().is_shared) return false;
    const call_record& last = c.who.last_call().record;
    if (last.what == operation::release) return !last.is_definite();
    return !lock().is_reentrant &&
           clients_.look_ahead_for(c, key).certain_until > stage_.in(usual_call_wait);
  }

  task<void> call(client& c, operation what, std::uint32_t key) {
    c.who.start(what, lock().tolerance, lock().tolerance, key);
    co_await clients_.attend(c);
  }

  task<void> call_with_old_handle(client& c, const step& next) {
    const bool renews = next.what == action::renew_again;
    // Some libraries renew by acquiring, which is harmless on a free lock.
    const bool is_taken = clients_.look_ahead_for(c, next.key).certain_until > stage_.in(a_moment);
    if (renews && (!about().can_renew() || (about().is_external && !is_taken))) co_return;
    if (external_session* const adapter = c.who.process().external; adapter != nullptr) {
      adapter->use_old_handle(c.who.state().place.client);
    }
    stage_.note(c.who,
                fmt::format("{} a lock that it does not hold", renews ? "renews" : "releases"));
    co_await call(c, renews ? operation::renew : operation::release, next.key);
  }

  // A call that is still running afterwards releases the lock if it gets it.
  task<void> pursue(client& c, wish wanted) {
    wanted.has_called = c.who.is_busy();
    wanted.repeats_timeouts = true;
    wanted.grace = clients_.is_cut_off(c) ? 0s : lock().tolerance;
    const call_record asking = c.who.next_acquire(wanted.key);
    const history& h = stage_.history_so_far();
    if (fault_before_end(h, asking) != nullptr && !clients_.is_cut_off(c)) {
      const duration allowed =
          may_have_stopped(lock(), h, asking) ? lock().tolerance : lock().recovery + lock().lease;
      wanted.repeats_errors_until =
          std::max(wanted.until, stage_.in(std::min(allowed, 2 * patience) + 1s));
    }
    c.wants = wanted;
    co_await clients_.attend(c);
    if (c.wants) c.wants = wish{.key = wanted.key, .until = now(), .stay = 0s, .has_called = true};
  }

  duration probe_wait() const { return about().is_external ? 300ms : 100ms; }

  task<void> acquire(client& c, std::uint32_t key, bool is_patient) {
    const outlook ahead = clients_.look_ahead_for(c, key);
    const bool is_free = ahead.free_from <= stage_.notes()->stamp();
    if (!is_free && !(is_patient && clients_.is_worth_waiting(ahead))) {
      co_await pursue(c, {.key = key, .wait = probe_wait(), .until = now()});
      co_return;
    }
    const time_point until = std::max(ahead.free_from, now()) + ahead.allowance + a_moment;
    const duration wait = lock().takes_over_by_waiting ? until - now() : usual_call_wait;
    co_await pursue(c, {.key = key, .wait = wait, .until = until});
    const bool is_still_free = clients_.look_ahead_for(c, key).free_from <= stage_.notes()->stamp();
    if (c.who.held_key() || !is_still_free || clients_.is_any_cut_off()) co_return;
    if (may_have_stopped(lock(), stage_.history_so_far(), c.who.next_acquire(key))) co_return;
    if (!plan_.needs_its_faults && now() < until) co_return;
    unexplained_ =
        fmt::format("{} could not acquire a free lock: {}", c.who.name(), c.who.last_call().text());
  }

  task<void> guard(client& c, std::uint32_t key, duration span) {
    const outlook ahead = clients_.look_ahead_for(c, key);
    if (!ahead.is_believed_held) co_return;
    const bool is_renewed = std::ranges::any_of(cast_, [key](const client* other) {
      return other->renews && other->who.held_key() == key;
    });
    time_point until = stage_.in(span > 0s ? span : time_to_outlast(lock()));
    if (!is_renewed) until = std::min(until, ahead.certain_until);
    if (plan_.timing != pace::lasting && until > stage_.in(probe_wait())) {
      co_await pursue(c, {.key = key, .wait = until - now(), .until = until});
      // A waiter may sleep through an early end of the other hold.
      if (c.is_idle() && !c.who.held_key() && clients_.look_ahead_for(c, key).is_believed_held) {
        co_await pursue(c, {.key = key, .wait = probe_wait(), .until = now()});
      }
    } else {
      co_await pursue(c, {.key = key, .wait = probe_wait(), .until = now()});
    }
    if (!stage_.judge().ends_case()) co_await release(c);
  }

  // If the release keeps failing, the client first shows that it works again.
  task<void> release(client& c) {
    c.renews = false;
    const std::optional<std::uint32_t> key = c.who.held_key();
    for (int tries = 0; key && tries < 3 && c.is_idle() && !c.is_gone(); ++tries) {
      if (tries == 1) co_await clients_.work_until(stage_.in(a_moment));
      if (tries == 2) co_await show_recovery(c);
      if (!c.is_idle()) co_return;
      co_await call(c, operation::release, *key);
      if (c.who.is_busy() || c.who.last_call().record.is_definite()) co_return;
      if (clients_.is_cut_off(c)) co_return;
    }
    if (key && c.is_idle()) c.who.forget(*key);
  }

  task<void> show_recovery(client& c) {
    if (fault_before_end(stage_.history_so_far(), c.who.last_call().record) == nullptr) co_return;
    co_await pursue(c, {.key = spare_key, .wait = usual_call_wait, .until = now()});
    const call_record& last = c.who.last_call().record;
    if (c.is_idle() && last.what == operation::acquire && last.succeeded()) {
      co_await call(c, operation::release, spare_key);
    }
  }

  task<void> count(client& c) {
    co_await clients_.work_until(stage_.in(100ms));  // for clean-up in the background
    resource_count counted;
    if (about().count_state) {
      const std::function<void()> read = [&] { counted = about().count_state(); };
      co_await stage_.in_thread(read);
    }
    counted[connections_count] = c.who.network().open_connections();
    stage_.notes()->events.counts.push_back(counted);
    std::string text;
    for (const auto& [what, number] : counted) {
      if (number > 0) text += fmt::format("{}{}: {}", text.empty() ? "" : ", ", what, number);
    }
    stage_.note(c.who, text.empty() ? "nothing is open or stored" : text);
  }

  // An attempt by a new client tells a lock that stays taken from a waiter that is not served.
  task<void> diagnose(violation found) {
    const auto& calls = stage_.history_so_far().calls;
    const auto stuck = std::find_if(calls.rbegin(), calls.rend(), [&found](const call_record& c) {
      return c.client == found.client && c.what == operation::acquire && c.began < found.at;
    });
    if (stuck == calls.rend() || stuck->succeeded()) co_return;
    const std::uint32_t key = stuck->key;
    const party fresh = co_await stage_.join(
        role_in(about(), plan_, stuck->is_shared ? side::reader : side::rival));
    co_await fresh.tries_for(0s, probe_wait(), key);
  }

  stage& stage_;
  sequence plan_;
  clients clients_;
  std::vector<client*> cast_;
  crowd_by_key crowd_;
  std::deque<injector> faults_;
  time_point began_{};  // of the first step
  std::string unexplained_;
};

// The first steps of the sequence without its faults. Calls that they have started still end.
sequence control_of(sequence planned, std::size_t steps) {
  planned.faults.clear();
  planned.must_replace_session = false;
  planned.steps.resize(std::min(planned.steps.size(), steps));
  for (std::size_t n = 0; n < planned.cast.size(); ++n)
    planned.steps.push_back({action::finish, static_cast<std::uint8_t>(n)});
  return planned;
}

}  // namespace

task<void> play_sequence(stage& s, sequence planned) {
  if (!s.control_step_ends.empty())
    planned = control_of(std::move(planned), s.control_step_ends.size());
  player the_player(s, std::move(planned));
  co_await the_player.play();
}

}  // namespace lockmark::audit
