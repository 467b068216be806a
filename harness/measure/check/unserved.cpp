#include "harness/measure/check/unserved.hpp"

#include <algorithm>
#include <cmath>

#include "harness/api/outcome.hpp"
#include "harness/base/invariant.hpp"
#include "harness/measure/check/progress_thresholds.hpp"

namespace lockmark::check {

unserved_log::unserved_log(const shared_keys& keys, const shape& s)
    : shape_(s),
      permits_(s.holders == 0 ? UINT32_MAX : s.holders),
      keys_(keys),
      seats_(s.clients),
      clients_(s.clients) {}

void unserved_log::see(const event& e) {
  const auto seat = static_cast<std::uint32_t>(seat_of(e, shape_.clients.size()));
  seat_state& s = seats_[seat];
  if (e.kind == event_kind::began) return began(seat, e);
  if (s.now == step::idle) return;
  switch (e.kind) {
    case event_kind::pooled:
      if (s.now > step::pooled) return;
      s.pool_waits = e.token != 0 ? s.pool_waits + 1 : std::max(s.pool_waits, 1U) - 1;
      return move(seat, s.pool_waits > 0 ? step::pooled : step::asking, e.at_ns);
    case event_kind::refused:
      s.was_refused = static_cast<refusal>(e.token) != refusal::unavailable;
      if (unserved_interval& i = s.key->unserved.open;
          is_free(*s.key) && e.at_ns - i.released_ns > prompt_ns) {
        if (i.refusals == 0) s.key->unserved.first_refusal_ns = e.at_ns;
        ++(s.was_refused ? i.refusals : i.errors);
      }
      if (static_cast<refusal>(e.token) != refusal::busy) return;
      polls_ = true;
      if (!is_free(*s.key)) return;
      s.key->was_tried = true;
      return update_watches(*s.key, e.at_ns);
    case event_kind::ended: failed(s, e); return move(seat, step::idle, e.at_ns);
    case event_kind::granted: granted(s, e); return move(seat, step::holding, e.at_ns);
    case event_kind::committed: granted(s, e); return move(seat, step::idle, e.at_ns);
    case event_kind::released:
      s.since_ns = s.key->unserved.open.released_ns = e.at_ns;
      return move(seat, step::releasing, e.at_ns);
    case event_kind::died:
      s.key->was_tried = true;
      note_doubt(*s.key, e.at_ns, e.at_ns);
      return drop(e);
    case event_kind::answered:
      if (static_cast<answer>(e.token) != answer::done) note_doubt(*s.key, s.since_ns, e.at_ns);
      return release_ended(seat, e);
    default: return;
  }
}

void unserved_log::drop(const event& e) {
  move(static_cast<std::uint32_t>(seat_of(e, shape_.clients.size())), step::idle, e.at_ns);
}

void unserved_log::began(std::uint32_t seat, const event& e) {
  // A client that starts its next attempt at once does not report the end of its release.
  seats_[seat].now == step::releasing ? release_ended(seat, e) : drop(e);
  key_state& k = keys_[e.key];
  seats_[seat] = {.key = &k, .since_ns = e.at_ns, .turns = k.turns, .found_it_free = is_free(k)};
  if (k.users == 0) k.instances = 0;
  k.instances |= instance_bit(e.client);
  k.was_tried = k.was_tried || is_free(k);
  for (watch* w : {&k.unserved, &all_}) w->open.requests += w->open.requests > 0 ? 1 : 0;
  unserved_interval& own = clients_[e.client].open;
  if (own.requests++ == 0) own.from_ns = own.until_ns = e.at_ns;
  move(seat, step::asking, e.at_ns);
}

// A server that stalls while every client is releasing has no waiting request.
void unserved_log::release_ended(std::uint32_t seat, const event& e) {
  const seat_state& s = seats_[seat];
  // One stall prolongs every release in progress, but not two that follow each other.
  if (s.since_ns >= sampled_at_ns_) {
    const std::int64_t took_ns = e.at_ns - s.since_ns;
    latency_ns_ = std::min(took_ns, std::exchange(sampled_release_ns_, took_ns));
    sampled_at_ns_ = e.at_ns;
  }
  const std::int64_t from_ns = std::max(s.since_ns, all_.open.granted_ns);
  if (all_.open.requests == 0 && e.at_ns - from_ns > prompt_ns) {
    set_running(all_, true, from_ns, 1);
    extend(all_, *s.key, e);
  }
  move(seat, step::idle, e.at_ns);
}

void unserved_log::failed(const seat_state& s, const event& e) {
  key_state& k = *s.key;
  const bool is_in_doubt = static_cast<answer>(e.token) == answer::in_doubt;
  if (is_in_doubt) note_doubt(k, e.cut ? e.at_ns : s.since_ns, e.at_ns);
  if (is_in_doubt) k.stray_ns = e.at_ns;
  const bool was_refused = s.was_refused && !is_in_doubt;
  const auto count_in = [&](watch& w) {
    extend(w, k, e);
    if (!was_refused || !w.is_running || s.since_ns < std::max(w.started_ns, w.denied_ns)) return;
    ++w.open.denials;
    w.denied_ns = e.at_ns;
  };
  watch& own = clients_[e.client];
  if (was_refused && k.unserved.open.granted_ns > own.open.until_ns) ++own.open.losses;
  own.missed_turns += k.turns - s.turns;
  if (watches_clients_) count_in(own);
  const std::int64_t free_ns = e.at_ns - std::max(s.since_ns, k.unserved.open.released_ns);
  if (shape_.hides_retries && was_refused && is_free(k) && k.doubt_until_ns == 0 &&
      free_ns > longest_hidden_pause_ns) {
    own.open.denials += (e.at_ns - s.since_ns) / starving_ns_per_denial;
  }
  if (k.unserved.is_running) count_in(k.unserved);
  if (k.is_wanted) count_in(all_);
}

void unserved_log::granted(const seat_state& s, const event& e) {
  key_state& k = *s.key;
  const bool has_waited = e.at_ns - s.since_ns > prompt_ns;
  const auto close = [&](watch& w, unserved_scope scope) {
    if (w.open.requests > 0 && e.at_ns - w.open.from_ns > prompt_ns) [[unlikely]] {
      const bool is_client = scope == unserved_scope::client;
      if (is_client ? has_waited : w.is_running && e.at_ns - w.started_ns > prompt_ns) {
        is_client ? extend(w, k, e) : extend_for_waiters(w, k, e);
      }
      set_running(w, false, e.at_ns, 0);
      // Such refusals lost the race for this grant.
      if (e.at_ns - w.first_refusal_ns <= prompt_ns) w.open.refusals = 0;
      w.open.served_ns = e.at_ns;
      w.open.winner_waited = has_waited;
      if (!is_client || watches_clients_) keep(w, scope);
    }
    w = blank_;
    w.open.granted_ns = e.at_ns;
  };
  clients_[e.client].missed_turns += k.turns - s.turns;
  k.turns += 1.0 / k.users;
  losses_ += clients_[e.client].open.losses;
  losing_streaks_ += clients_[e.client].open.losses > 0 ? 1 : 0;
  close(k.unserved, unserved_scope::key);
  close(all_, unserved_scope::all);
  close(clients_[e.client], unserved_scope::client);
  k.was_tried = false;
  // A sole holder would have queued behind anything that the calls in doubt left on the server.
  const bool is_sole = permits_ == 1 && !e.shared;
  if (is_sole && s.since_ns > k.doubt_until_ns) k.doubt_from_ns = k.doubt_until_ns = 0;
}

// At the grant `e`. A request that was served at once is not one that waited.
void unserved_log::extend_for_waiters(watch& w, key_state& k, event e) const {
  const bool is_worth_search = asking_ > 1 && e.at_ns - w.open.from_ns > least_unserved_ns;
  for (std::uint32_t seat = 0; is_worth_search && seat < shape_.clients.seats(); ++seat) {
    const seat_state& s = seats_[seat];
    if (s.now != step::asking || e.at_ns - s.since_ns <= prompt_ns) continue;
    if (s.key != &k && !(&w == &all_ && s.key->is_wanted)) continue;
    e.client = shape_.clients.client_of(seat);
    extend(w, *s.key, e);
  }
  if (w.open.until_ns < e.at_ns) extend(w, k, e);
}

void unserved_log::move(std::uint32_t seat, step to, std::int64_t at_ns) {
  seat_state& s = seats_[seat];
  if (s.now == to) return;
  key_state& k = *s.key;
  invariant(s.now == step::idle || k[s.now] > 0, "a key counts each of its users");
  s.now == step::idle ? ++k.users : --k[s.now];
  to == step::idle ? --k.users : ++k[to];
  if (s.now == step::idle || to == step::idle) k.seats ^= seat;
  asking_ += (to == step::asking ? 1 : 0) - (s.now == step::asking ? 1 : 0);
  s.now = to;
  update_watches(k, at_ns);
}

void unserved_log::update_watches(key_state& k, std::int64_t at_ns) {
  const bool is_evident = !shape_.hides_retries || k.was_tried || k[step::releasing] > 0;
  const bool is_wanted = k[step::asking] > 0 && k[step::holding] < permits_ && is_evident;
  wanted_keys_ += (is_wanted ? 1 : 0) - (std::exchange(k.is_wanted, is_wanted) ? 1 : 0);
  invariant(wanted_keys_ >= 0 && wanted_keys_ <= asking_, "each wanted key has a request");
  set_running(k.unserved, is_wanted && is_free(k), at_ns, k[step::asking]);
  set_running(all_, wanted_keys_ > 0, at_ns, asking_);

  const auto is_awake = [&](const seat_state& s) {
    return !shape_.hides_retries || s.was_refused ||
           (s.found_it_free && k.unserved.open.granted_ns < s.since_ns);
  };
  const bool has_lone_waiter =
      k.users == 1 && k[step::asking] == 1 && k.doubt_until_ns == 0 && is_awake(seats_[k.seats]);
  const std::uint32_t before = std::exchange(k.lone_seat, has_lone_waiter ? k.seats : no_seat);
  if (before == k.lone_seat) return;
  if (has_lone_waiter)
    return set_running(clients_[shape_.clients.client_of(k.seats)], true, at_ns, 1);
  // The waiter may have slept through this much, or its request was on the way.
  watch& own = clients_[shape_.clients.client_of(before)];
  const std::int64_t blind_ns =
      (2 * latency_ns_) + (seats_[before].was_refused ? shape_.retry_pause_ns : 0);
  set_running(own, false, std::max(own.started_ns, at_ns - blind_ns), 0);
}

void unserved_log::set_running(watch& w, bool runs, std::int64_t at_ns, std::int64_t requests) {
  if (std::exchange(w.is_running, runs) == runs) return;
  if (!runs) {
    w.open.waited_ns += at_ns - w.started_ns;
    return;
  }
  w.started_ns = at_ns;
  if (w.open.requests > 0) return;
  w.open.requests = requests;
  w.open.from_ns = w.open.until_ns = at_ns;
}

void unserved_log::note_doubt(key_state& k, std::int64_t from_ns, std::int64_t until_ns) {
  if (std::exchange(k.doubt_until_ns, until_ns) == 0) k.doubt_from_ns = from_ns;
}

// The request of this event was still not served.
void unserved_log::extend(watch& w, key_state& k, event e) const {
  unserved_interval& i = w.open;
  i.has_many_clients = i.has_many_clients || (i.length_ns() > 0 && i.client != e.client);
  i.waiters |= instance_bit(e.client);
  // An instance can explain the failures on several keys only if it used them all.
  const bool is_same_key = i.length_ns() == 0 || i.key == e.key;
  i.instances = is_same_key ? i.instances | k.instances : i.instances & k.instances;
  i.key = e.key;
  i.client = e.client;
  i.until_ns = e.at_ns;
  i.latency_ns = latency_ns_;
  i.stray_ns = std::max(i.stray_ns, k.stray_ns);
  if (i.doubt_until_ns == 0) i.doubt_from_ns = k.doubt_from_ns;
  const bool has_history = k.unserved.open.granted_ns != 0;
  i.doubt_until_ns =
      std::max({i.doubt_until_ns, k.doubt_until_ns, has_history ? 0 : forgotten_doubt_ns_});
}

void unserved_log::keep(const watch& w, unserved_scope scope) {
  unserved_interval ended = w.open;
  if (w.missed_turns >= most_missed_turns) {
    // A client also misses turns while it sleeps, and a timeout shows that it woke up.
    const bool may_sleep_inside = shape_.hides_retries && ended.losses < 2;
    const std::int64_t pause_ns = std::max(polls_ ? shape_.retry_pause_ns : 0,
                                           may_sleep_inside ? assumed_hidden_pause_ns : 0);
    const std::int64_t starving_ns = ended.length_ns() - (most_missed_turns * pause_ns);
    ended.denials = std::max(ended.denials, starving_ns / starving_ns_per_denial);
  }
  const bool has_evidence = ended.waited_ns > prompt_ns || ended.denials + ended.losses > 1;
  if (ended.length_ns() <= prompt_ns || !has_evidence) return;
  ended.scope = scope;
  ended.waited_ns = std::min(ended.waited_ns, ended.length_ns());
  std::vector<unserved_interval>& heap = kept_.at(static_cast<std::size_t>(scope));
  heap.push_back(ended);
  std::ranges::push_heap(heap, std::greater{}, &unserved_interval::length_ns);
  if (std::ssize(heap) <= most_unserved_intervals) return;
  std::ranges::pop_heap(heap, std::greater{}, &unserved_interval::length_ns);
  heap.pop_back();
}

void unserved_log::forget(std::uint32_t key) {
  const key_state& k = keys_[key];
  invariant(k.users == 0 && !k.is_wanted, "a key in use is never forgotten");
  forgotten_doubt_ns_ = std::max(forgotten_doubt_ns_, k.doubt_until_ns);
  if (k.unserved.open.length_ns() > prompt_ns) keep(k.unserved, unserved_scope::key);
  keys_.erase(key);
}

// The other losing streaks of the run show how often one loss follows another, which is often for
// an unfair lock. Without any, that is assumed to happen one time in five.
bool unserved_log::is_beyond_chance(const unserved_interval& of_client) const {
  const bool is_counted = of_client.served_ns != 0;
  const auto streaks = static_cast<double>(losing_streaks_ - (is_counted ? 1 : 0));
  const auto losses = static_cast<double>(losses_ - (is_counted ? of_client.losses : 0));
  const double repeats = (losses - streaks + 1) / (losses + 5);
  return (streaks + 1) * std::pow(repeats, of_client.losses - 1) < false_alarms_per_run;
}

std::vector<unserved_interval> unserved_log::finish() {
  keys_.for_each([this](auto, const key_state& k) { keep(k.unserved, unserved_scope::key); });
  keep(all_, unserved_scope::all);
  for (std::size_t client = 0; watches_clients_ && client < shape_.clients.size(); ++client)
    keep(clients_[client], unserved_scope::client);
  std::vector<unserved_interval> all;
  for (const auto& heap : kept_) all.insert(all.end(), heap.begin(), heap.end());
  for (unserved_interval& i : all) {
    if (i.losses > 0 && !is_beyond_chance(i)) i.losses = 0;
  }
  return all;
}

}  // namespace lockmark::check
