#include "harness/measure/check/guard_replay.hpp"

namespace lockmark::check {

void guard_replay::see(const event& e) {
  const access now{.at_ns = e.at_ns, .token = fenced_ ? e.token : 0, .client = e.client};
  if (e.kind == event_kind::granted) reads_[seat_of(e, clients_)] = now;
  if (!e.guarded) return;
  key_state& key = keys_[e.key];
  if (e.kind == event_kind::released) return write(key, reads_[seat_of(e, clients_)], now);
  see_token(key, now);
  if (now.token != 0) key.last_shown = now;
}

bool guard_replay::certainly_before(const access& first, const access& second) const {
  return first.at_ns + error_between(clocks_, first.client, second.client, second.at_ns) <
         second.at_ns;
}

// Returns whether the access is certainly stale.
bool guard_replay::see_token(key_state& key, const access& now) {
  if (now.token > key.highest.token) key.highest = now;
  const bool stale =
      now.token != 0 && now.token < key.highest.token && certainly_before(key.highest, now);
  counts_.stale_accesses += stale ? 1 : 0;
  return stale;
}

void guard_replay::write(key_state& key, const access& read, const access& now) {
  ++counts_.writes;
  const bool stale = see_token(key, now);
  const bool is_decided = stale || now.token == key.highest.token;
  if (now.token == 0) {
    ++counts_.writes_without_token;
  } else if (is_decided && certainly_before(key.last_shown, now) &&
             stale != (now.token != key.last_shown.token)) {
    ++counts_.misjudged_without_order;
  }
  // If each holder read before the other one wrote, the later write loses an update.
  if (key.written && key.last_write.client != now.client &&
      certainly_before(read, key.last_write) && certainly_before(key.read_of_last_write, now)) {
    ++counts_.lost_updates;
  }
  key.written = true;
  key.last_write = now;
  key.read_of_last_write = read;
}

guard_counts guard_replay::counts() const {
  guard_counts all = counts_;
  all.fenced = fenced_ && (all.writes == 0 || all.writes_without_token < all.writes);
  return all;
}

}  // namespace lockmark::check
