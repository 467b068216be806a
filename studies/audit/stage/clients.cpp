#include "studies/audit/stage/clients.hpp"

#include <algorithm>
#include <utility>

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

constexpr duration polling_pause = 10ms;
constexpr duration pause_after_error = 100ms;
constexpr duration judging_interval = 250ms;
// A case waits this long for a call to time out behind a holder.
constexpr duration longest_idle_wait = 4s;

bool cuts_off(const fault_record& f) {
  return f.ended == never && !f.only_degrades() && f.what != disruption::exit;
}

bool is_victim_process(const subject& s, const sequence& plan, std::uint8_t process) {
  const auto is_in = [&](std::uint8_t c) { return plan.cast.at(c).process == process; };
  const auto hits = [&](const fault& f) {
    return is_in(f.client) || f.what >= fault_kind::restart;
  };
  const auto disturbs = [&](const step& one) {
    return is_in(one.client) &&
           (one.what == action::count || (one.what == action::close && s.is_external));
  };
  return std::ranges::any_of(plan.faults, hits) || std::ranges::any_of(plan.steps, disturbs);
}

}  // namespace

bool client::is_idle() const {
  return is_gone() || (!who.is_busy() && !wants && !next_round && release_at == never &&
                       settle_until == time_point{});
}

void clients::hold_back(const client& c) {
  c.who.network().set(proxy_mode::hold);
  held_back_ = &c;
  hold_ends_ = stage_.in(a_moment);
}

void clients::end_hold() {
  if (held_back_ != nullptr)
    std::exchange(held_back_, nullptr)->who.network().set(proxy_mode::pass);
}

bool clients::is_cut_off(const client& c) const {
  return std::ranges::any_of(stage_.notes()->events.faults, [&c](const fault_record& f) {
    return f.hits(c.who.state().process) && cuts_off(f);
  });
}

bool clients::is_any_cut_off() const {
  return std::ranges::any_of(stage_.notes()->events.faults, cuts_off);
}

outlook clients::look_ahead_for(const client& c, std::uint32_t key) const {
  const bool is_asking = c.who.is_busy() && c.who.last_call().record.key == key;
  const call_record asking = is_asking ? c.who.last_call().record : c.who.next_acquire(key);
  return look_ahead(stage_.contract(), stage_.history_so_far(), asking);
}

bool clients::is_worth_waiting(const outlook& ahead) const {
  const lock_contract& lock = stage_.contract();
  duration horizon = lock.cleanup + lock.session_timeout + lock.session_grace + 1s;
  if (lock.lease < long_lease) horizon += 3 * lock.lease;
  return ahead.free_from != never && ahead.free_from < stage_.in(horizon);
}

// lockmark's drivers leave it to the caller to settle an acquire that is in doubt. An adapter gets
// one release, which does not reach the library if there is no handle.
bool clients::settle(client& c) {
  const call& last = c.who.last_call();
  const time_point now = stage_.l().now();
  const bool is_new = last.record.what == operation::acquire && last.is_in_doubt() &&
                      c.settled != last.record.began && !c.who.held_key();
  if (is_new) {
    c.settled = last.record.began;
    c.settle_until = never;
  }
  if (c.settle_until == time_point{}) return false;
  if (is_cut_off(c)) return true;
  const lock_contract& lock = stage_.contract();
  // A lock without waiters has nothing to clean up if another client holds it now.
  const bool is_moot = c.settle_until == never && !lock.waits && !lock.is_session_bound &&
                       look_ahead_for(c, last.record.key).certain_until > now;
  if (is_moot) {
    c.settle_until = {};
    return false;
  }
  if (c.settle_until == never) {
    c.settle_until = now + (stage_.about().is_external ? 0s : patience);
  } else if (last.record.is_definite() || now >= c.settle_until) {
    c.settle_until = {};
    return false;
  } else if (now < last.record.ended + pause_after_error) {
    return true;
  }
  c.who.start(operation::release, 1s, 0s, last.record.key);
  return true;
}

void clients::pursue(client& c, wish& wanted) {
  const time_point now = stage_.l().now();
  if (wanted.has_called) {
    const call_record& last = c.who.last_call().record;
    if (last.what == operation::acquire && last.succeeded()) {
      if (wanted.stay) c.release_at = now + *wanted.stay;
      if (--wanted.rounds > 0) c.next_round = wanted;
      return c.wants.reset();
    }
    const bool has_failed = last.what != operation::acquire || last.failed();
    const bool polls =
        last.got == reply::busy ||
        (last.got == reply::timed_out && (wanted.repeats_timeouts || !stage_.contract().waits));
    const bool goes_on =
        has_failed ? now < wanted.repeats_errors_until : polls && now < wanted.until;
    if (!goes_on) return c.wants.reset();
    if (now < last.ended + (has_failed ? pause_after_error : polling_pause)) return;
  }
  wanted.has_called = true;
  c.who.start(operation::acquire, wanted.wait, wanted.grace, wanted.key);
}

void clients::advance(client& c) {
  const call_ptr last = c.who.state().last_call;
  if (last && !last->crash.empty()) {
    const history& h = stage_.notes()->events;
    const fault_record* const fault = fault_before_end(h, last->record);
    if (fault == nullptr || fault->what != disruption::exit) stage::give_up(last->crash);
  }
  if (c.is_gone() || c.who.is_busy() || (last && settle(c))) return;
  if (c.next_round && c.release_at == never) {
    c.next_round->has_called = false;
    if (!c.who.held_key()) c.wants = c.next_round;
    c.next_round.reset();
  }
  if (c.wants) pursue(c, *c.wants);
  const std::optional<std::uint32_t> key = c.who.held_key();
  if (c.who.is_busy() || !key) return;
  const time_point now = stage_.l().now();
  const duration tolerance = stage_.about().tolerance;
  if (now >= c.release_at) {
    c.release_at = never;
    c.who.start(operation::release, tolerance, tolerance, *key);
  } else if (c.renews && last->record.got == reply::not_owner) {
    c.renews = false;
  } else if (c.renews && !is_cut_off(c) && now >= last->record.began + c.who.lease() / 3) {
    c.who.start(operation::renew, tolerance, tolerance, *key);
  }
}

task<bool> clients::work_until(time_point end, std::function<bool()> is_done) {
  while (true) {
    if (stage_.run().is_stopping()) stage::give_up("the audit was stopped");
    if (stage_.l().now() >= hold_ends_) end_hold();
    for (client& c : all_) advance(c);
    if (is_done && is_done()) co_return true;
    if (stage_.l().now() >= end) co_return false;
    co_await stage_.notes()->has_news.wait_until(std::min(end, stage_.in(polling_pause)));
  }
}

bool clients::will_anybody_release() const {
  return std::ranges::any_of(all_, [](const client& c) {
    const bool is_releasing =
        c.who.is_busy() && c.who.last_call().record.what == operation::release;
    return !c.is_gone() && (c.release_at != never || is_releasing);
  });
}

task<void> clients::attend(client& c) {
  loop& l = stage_.l();
  const std::function<bool()> is_idle = [&c] { return c.is_idle(); };
  const time_point began = l.now();
  time_point free_since = never;
  while (true) {
    const bool is_over = co_await work_until(stage_.in(judging_interval), is_idle);
    if (is_over || stage_.judge().ends_case()) co_return;
    const time_point now = l.now();
    const time_point own_end = c.wants ? std::max(began, c.wants->until) : began;
    // A call may be stuck behind the client that suffers the fault.
    if (is_any_cut_off() && (is_cut_off(c) || now >= own_end + judging_interval)) co_return;
    const call_record& last = c.who.last_call().record;
    const time_point due = due_at(stage_.contract(), stage_.history_so_far(), last);
    if (last.what != operation::acquire || !c.wants) {
      if (c.who.is_busy() && now > std::min(due, began + 2 * patience)) co_return;
      continue;
    }
    const outlook ahead = look_ahead_for(c, last.key);
    if (!is_worth_waiting(ahead)) {
      free_since = never;
      const wish& wanted = *c.wants;
      const bool is_trying = now < (wanted.repeats_timeouts ? wanted.until : began) + a_moment;
      const bool will_time_out = due != never && wanted.until < now + longest_idle_wait;
      if (!is_trying && !will_time_out && !will_anybody_release()) co_return;
    } else if (ahead.free_from <= stage_.notes()->stamp()) {
      free_since = std::min(free_since, now);
      if (due == never && now > free_since + ahead.allowance + a_moment) co_return;
    }
    if (now > began + 4 * patience + stage_.about().own_lease) co_return;
  }
}

role role_in(const subject& s, const sequence& plan, side uses) {
  return {.lease = lease_at(s, plan.timing), .uses = uses};
}

task<std::vector<client*>> join_cast(stage& s, const sequence& plan, clients& all) {
  std::vector<client*> cast;
  std::map<std::uint8_t, std::vector<client*>> by_process;
  for (const cast_member& member : plan.cast) {
    std::vector<client*>& neighbors = by_process[member.process];
    if (neighbors.empty()) {
      role as = role_in(s.about(), plan, member.uses);
      if (member.has_long_lease) as.lease = long_lease;
      as.is_victim = is_victim_process(s.about(), plan, member.process);
      as.clients = static_cast<std::uint32_t>(
          std::ranges::count(plan.cast, member.process, &cast_member::process));
      const party first = co_await s.join(as);
      neighbors.push_back(&all.add(first));
    } else {
      const auto number = static_cast<std::uint32_t>(neighbors.size());
      neighbors.push_back(&all.add(neighbors.front()->who.other_client(number)));
      if (s.about().can_mix_modes()) neighbors.back()->who.set_reader(member.uses == side::reader);
    }
    cast.push_back(neighbors.back());
  }
  co_return cast;
}

task<crowd_by_key> join_crowd(stage& s, const sequence& plan, clients& all) {
  crowd_by_key crowd;
  if (!plan.fills_semaphore || s.about().has_writer() || s.holders() < 2) co_return crowd;
  role as = role_in(s.about(), plan, side::own);
  as.clients = clients_per_session;
  std::optional<party> first;
  std::uint32_t number = 0;
  for (const step& one : plan.steps) {
    if (!is_acquiring(one.what)) continue;
    while (crowd[one.key].size() + 1 < s.holders()) {
      if (!first || number == clients_per_session) {
        first = co_await s.join(as);
        number = 0;
      }
      crowd[one.key].push_back(&all.add(first->other_client(number++)));
    }
  }
  co_return crowd;
}

}  // namespace lockmark::audit
