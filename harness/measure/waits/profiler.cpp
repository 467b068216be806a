#include "harness/measure/waits/profiler.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace lockmark::waits {
namespace {

using check::event;

constexpr std::size_t most_awaited_turns = 4096;
constexpr std::size_t most_turns_shown = 100;
constexpr std::size_t most_forgotten_keys = 32;

bool is_in_doubt(const event& e) {
  return static_cast<check::answer>(e.token) == check::answer::in_doubt;
}

// Adds to a list that is ordered by the time waited, and keeps it at no more than `most` keys.
void rank_key(const key_wait& more, std::vector<key_wait>& list, std::size_t most) {
  auto at = std::ranges::find(list, more.key, &key_wait::key);
  if (at == list.end()) at = list.insert(at, {.key = more.key});
  at->attempts += more.attempts;
  at->wait_ns += more.wait_ns;
  at->blocked_ns += more.blocked_ns;
  for (; at != list.begin() && (at - 1)->wait_ns < at->wait_ns; --at) std::iter_swap(at - 1, at);
  if (list.size() > most) list.pop_back();
}

}  // namespace

profiler::profiler(const shape& s)
    : shape_(s),
      permits_(s.holders == 0 ? UINT32_MAX : s.holders),
      keys_(s.keys),
      clients_(s.clients),
      coupling_(s.clients_per_process) {
  if (s.operations > 1) profile_.held_by_operation_ns.resize(s.operations);
}

void profiler::count_behind_dead(const key_state& k, std::int64_t passed_ns) {
  const std::optional<claim> blocker =
      dead_claims_[k.claims - 1].blocker(k.holders + k.releasers, k.waiting_writers > 0);
  if (!blocker || !in_window_ || k.waiters == 0) return;
  wait_behind_dead& wait = blocker == claim::permit ? profile_.dead_holders : profile_.dead_waiters;
  if (wait.ns == 0) wait.from_ns = k.read_ns - passed_ns;
  wait.ns += static_cast<double>(passed_ns) * k.waiters;
  wait.until_ns = k.read_ns;
}

inline void profiler::advance(key_state& k, std::int64_t at_ns) {
  const std::int64_t passed_ns = at_ns - k.read_ns;
  if (passed_ns <= 0) return;
  k.read_ns = at_ns;
  if (k.holders + k.releasers < permits_) {
    if (k.claims != 0) [[unlikely]]
      count_behind_dead(k, passed_ns);
    return;
  }
  const auto run = [&](stopwatches& watches) {
    (k.holders >= permits_ ? watches.held_ns : watches.releasing_ns) += passed_ns;
    watches.stopped_ns = at_ns;
  };
  run(k.for_writers);
  if (shape_.mixes_readers && (!k.is_read || k.waiting_writers > 0)) run(k.for_readers);
  if (shape_.operations > 1 && in_window_ && k.holders >= permits_) {
    profile_.held_by_operation_ns[k.operation] += static_cast<double>(passed_ns) * k.waiters;
  }
}

// Assigns the client's time since its last reading to the parts.
inline void profiler::catch_up(client_state& c, std::int64_t at_ns) {
  advance(*c.key, at_ns);
  const std::int64_t passed_ns = at_ns - c.read_ns;
  const std::int64_t held_ns = c.watches().held_ns - c.reading.held_ns;
  const std::int64_t releasing_ns = c.watches().releasing_ns - c.reading.releasing_ns;
  if (c.pool_waits > 0) {
    c[part::queued] += passed_ns;
    c.blocked_in_pool_ns += held_ns + releasing_ns;
  } else {
    c[part::held] += held_ns;
    c[part::releasing] += releasing_ns;
    c[part::free] += passed_ns - held_ns - releasing_ns;
  }
  c.read_ns = at_ns;
  c.reading = c.watches();
}

void profiler::began(const event& e) {
  client_state& c = state_of(e);
  // A client that starts its next attempt at once does not report the end of its release.
  if (c.now == step::releasing) end_release(c, e.at_ns);
  key_state& k = keys_[e.key];
  advance(k, e.at_ns);
  const auto backlog_ns = static_cast<std::int64_t>(e.token);
  c.now = step::waiting;
  c.is_reader = e.shared && shape_.mixes_readers;
  c.pool_waits = 0;
  c.grants_seen = k.grants;
  c.key = &k;
  c.due_ns = e.at_ns - backlog_ns;
  c.began_ns = c.read_ns = e.at_ns;
  c.reading = c.watches();
  c.blocked_in_pool_ns = 0;
  c.parts = {backlog_ns, 0, 0, 0};
  c.its.key = e.key;
  ++k.waiters;
  k.waiting_writers += c.is_reader ? 0 : 1;
  if (e.step == 0) return;
  stepped_.resize(shape_.clients.size());
  if (e.step == 1) stepped_[e.client] = {.due_ns = c.due_ns};
}

void profiler::pool_changed(const event& e) {
  client_state& c = state_of(e);
  if (c.now == step::holding && e.step > 0) {
    stepped_attempt& a = stepped_[e.client];
    const std::int64_t since_ns = std::exchange(a.pool_since_ns, e.at_ns);
    if (e.token == 0) a.parts[part::queued] += static_cast<double>(e.at_ns - since_ns);
  }
  if (c.now != step::waiting) return;
  catch_up(c, e.at_ns);
  if (e.token != 0) {
    ++c.pool_waits;
  } else if (c.pool_waits > 0) {
    --c.pool_waits;
  }
}

void profiler::conflicted(const event& e) {
  client_state& c = state_of(e);
  if (c.now != step::waiting) return;
  catch_up(c, e.at_ns);
  c[part::held] += std::exchange(c[part::free], 0);
}

void profiler::granted(const event& e, double weight) {
  client_state& c = state_of(e);
  if (c.now != step::waiting) return;
  key_state& k = *c.key;
  const std::int64_t active_since_ns = c.read_ns;
  end_wait(c, e, weight);
  const std::int64_t free_since_ns = std::max(active_since_ns, c.reading.stopped_ns);
  // An unfair pool can keep a client waiting from the warm-up until the load has ended.
  const double coupling_weight = weight == 0 && is_past_warmup_ ? 1 : weight;
  // The keys of one attempt are released together, which would look like a hidden pool.
  if (e.step == 0) coupling_.granted(e.client, e.at_ns, e.at_ns - free_since_ns, coupling_weight);
  c.now = step::holding;
  c.its = {.key = e.key, .client = e.client, .granted_ns = e.at_ns};
  ++k.holders;
  ++k.grants;
  k.releasers = 0;
  k.is_read = c.is_reader;
  k.operation = e.operation;
  if (k.claims != 0) [[unlikely]] {
    dead_claims& claims = dead_claims_[k.claims - 1];
    claims.granted(c.began_ns, c.is_reader, k.holders);
    if (claims.empty()) k.claims = 0;
  }
}

// A client that waits for a pooled connection has no place at the server.
void profiler::died(const event& e) {
  const client_state& c = state_of(e);
  if (c.now != step::holding && (c.now != step::waiting || c.pool_waits > 0)) return;
  key_state& k = *c.key;
  advance(k, e.at_ns);
  if (k.claims == 0) {
    dead_claims_.emplace_back(permits_);
    k.claims = static_cast<std::uint32_t>(dead_claims_.size());
  }
  if (c.now == step::holding) {
    dead_claims_[k.claims - 1].holder_died(c.is_reader);
  } else {
    dead_claims_[k.claims - 1].waiter_died(e.at_ns);
    profile_.dead_waiters.until_ns = e.at_ns;
  }
}

void profiler::ended(const event& e, double weight) {
  client_state& c = state_of(e);
  if (c.now != step::waiting) return;
  end_wait(c, e, weight);
  const bool has_no_answer = e.kind == check::event_kind::ended && is_in_doubt(e);
  c.unanswered = has_no_answer ? step::waiting : step::idle;
}

void profiler::end_wait(client_state& c, const event& e, double weight) {
  catch_up(c, e.at_ns);
  key_state& k = *c.key;
  c.now = step::idle;
  --k.waiters;
  k.waiting_writers -= c.is_reader ? 0 : 1;
  if (weight == 0) return;

  // The response time does not include the way to an external client and back, nor the work and
  // the commit of an optimistic lock.
  const std::int64_t pipe_ns = std::min(e.excluded_ns(), c[part::free]);
  c[part::free] -= pipe_ns;
  split parts{.attempts = 1};
  for (const part p : all_parts) parts[p] = static_cast<double>(c[p]);
  if (e.step == 0) {
    profile_.add(parts, e.at_ns - c.due_ns - pipe_ns, weight);
  } else {
    add_step(e, parts, weight);
  }

  const std::int64_t wait_ns = e.at_ns - c.began_ns - pipe_ns;
  const std::int64_t blocked_ns = c[part::held] + c[part::releasing] + c.blocked_in_pool_ns;
  ++k.waited.attempts;
  k.waited.wait_ns += wait_ns;
  if (blocked_ns > 0) {
    k.waited.blocked_ns += blocked_ns;
    profile_.blocked_in_pool_ns += weight * static_cast<double>(c.blocked_in_pool_ns);
    profile_.contended += weight;
    profile_.handoff_ns += weight * parts[part::free];
    profile_.handoffs += weight * (1.0 + (k.grants - c.grants_seen));
  }
  if (wait_ns > slow_from_ns_) [[unlikely]] {
    slow_from_ns_ = wait_ns + (wait_ns / 10);
    keep_as_slow(c, e, parts);
  }
}

// If only a sample of the keys is checked, an attempt is seen whole only if all its keys are in it.
void profiler::add_step(event e, const split& parts, double weight) {
  stepped_attempt& a = stepped_[e.client];
  ++a.steps;
  a.weight *= weight;
  for (const part p : all_parts) a.parts[p] += parts[p];
  if (e.step > 1) profile_.further_keys += weight;
}

// The time that no step accounts for is that of the query on the second connection.
void profiler::settled(const event& e) {
  stepped_.resize(shape_.clients.size());
  stepped_attempt a = std::exchange(stepped_[e.client], {});
  if (a.steps != e.step || e.cut) return;
  const std::int64_t response_ns = e.at_ns - a.due_ns - e.excluded_ns();
  a.parts[part::free] += std::max(0.0, static_cast<double>(response_ns) - a.parts.total_ns());
  profile_.add(a.parts, response_ns, a.weight);
}

void profiler::keep_as_slow(const client_state& c, event e, const split& parts) {
  std::vector<turn> turns;
  const auto add_if_overlapping = [&](const turn& t) {
    if (t.key == e.key && t.release_ended_ns > c.began_ns) turns.push_back(t);
  };
  std::ranges::for_each(awaited_turns_, add_if_overlapping);
  for (const client_state& other : clients_.all()) {
    if (other.now == step::holding || other.now == step::releasing) add_if_overlapping(other.its);
  }
  std::ranges::sort(turns, {}, &turn::granted_ns);
  if (turns.size() > most_turns_shown) turns.erase(turns.begin(), turns.end() - most_turns_shown);
  const bool is_commit = e.kind == check::event_kind::committed;
  profile_.slow = {.key = e.key,
                   .client = e.client,
                   .due_ns = c.due_ns,
                   .began_ns = c.began_ns,
                   .ended_ns = e.at_ns - (is_commit ? e.excluded_ns() : 0),
                   .granted = e.kind != check::event_kind::ended,
                   .parts = parts,
                   .other_grants = c.key->grants - c.grants_seen,
                   .turns = std::move(turns)};
}

void profiler::released(const event& e) {
  client_state& c = state_of(e);
  if (c.now != step::holding) return;
  key_state& k = *c.key;
  advance(k, e.at_ns);
  --k.holders;
  ++k.releasers;
  c.now = step::releasing;
  c.grants_seen = k.grants;
  c.its.release_sent_ns = e.at_ns;
}

void profiler::release_ended(const event& e) {
  client_state& c = state_of(e);
  if (c.now != step::releasing) return;
  end_release(c, e.at_ns);
  if (e.kind == check::event_kind::answered && is_in_doubt(e)) c.unanswered = step::releasing;
}

void profiler::end_release(client_state& c, std::int64_t at_ns) {
  c.now = c.unanswered = step::idle;
  coupling_.release_ended(c.its.client, at_ns);
  key_state* const k = keys_.find(c.its.key);
  if (k == nullptr) return;
  if (k->grants == c.grants_seen && k->releasers > 0) {
    advance(*k, at_ns);
    --k->releasers;
  }
  if (k->waiters == 0) return;
  c.its.release_ended_ns = at_ns;
  if (awaited_turns_.size() < most_awaited_turns) awaited_turns_.emplace_back();
  awaited_turns_[turns_kept_++ % most_awaited_turns] = c.its;
}

void profiler::forget(std::uint32_t key) {
  key_state* const k = keys_.find(key);
  if (k == nullptr || k->waiters + k->holders > 0 || k->claims != 0) return;
  k->waited.key = key;
  const bool has_room = forgotten_.size() < most_forgotten_keys;
  if (k->waited.attempts > 0 && (has_room || k->waited.wait_ns > forgotten_.back().wait_ns)) {
    rank_key(k->waited, forgotten_, most_forgotten_keys);
  }
  keys_.erase(key);
}

void profiler::window_ended(std::int64_t at_ns) {
  for (const client_state& c : clients_.all()) {
    if (c.now == step::waiting && c.key->claims != 0) advance(*c.key, at_ns);
  }
  in_window_ = false;
  std::map<std::uint32_t, key_queue> queues;
  for (std::uint32_t seat = 0; seat < shape_.clients.seats(); ++seat) {
    const client_state& c = clients_[seat];
    const std::uint32_t number = shape_.clients.client_of(seat);
    // A call that hangs has been counted as in doubt, but its client is still in it.
    const step doing = c.now == step::idle ? c.unanswered : c.now;
    if (doing == step::idle) continue;
    key_queue& q = queues[c.its.key];
    q.key = c.its.key;
    if (doing == step::waiting) q.waiters.push_back(number);
    if (doing == step::holding) q.holders.push_back(number);
    if (doing == step::releasing) q.releasers.push_back(number);
  }
  std::vector<key_queue>& crowded = profile_.at_end;
  for (auto& [key, q] : queues) crowded.push_back(std::move(q));
  std::ranges::stable_sort(crowded, std::greater{}, [](const key_queue& q) {
    return q.waiters.size() + q.releasers.size();
  });
  crowded.resize(std::min(crowded.size(), profile::most_keys));
}

profile profiler::result() const {
  profile p = profile_;
  p.coupling = coupling_.result();
  p.keys = forgotten_;
  keys_.for_each([&p](std::uint32_t key, const key_state& k) {
    key_wait waited = k.waited;
    waited.key = key;
    if (waited.attempts > 0) rank_key(waited, p.keys, most_forgotten_keys);
  });
  p.keys.resize(std::min(p.keys.size(), profile::most_keys));
  return p;
}

}  // namespace lockmark::waits
