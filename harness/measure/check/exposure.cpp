#include "harness/measure/check/exposure.hpp"

#include <algorithm>

#include "harness/api/outcome.hpp"

namespace lockmark::check {

exposure::exposure(const shared_keys& keys, const shared_clients& clients, std::size_t competitors,
                   std::uint32_t holders)
    : keys_(keys),
      requests_(clients),
      looks_(competitors > 1 && holders > 0),
      most_holders_(holders) {}

bool exposure::taken_by_others(const key_state& key, std::uint32_t client) const {
  std::size_t others = 0;
  for (std::size_t n = 0; n < key.holders.size(); ++n) {
    const holder& each = key.holders[n];
    if (each.client == client || (each.shared && requests_[client].shared)) continue;
    const auto before = key.holders.begin() + static_cast<std::ptrdiff_t>(n);
    const auto is_same = [&](const holder& h) { return h.client == each.client; };
    if (std::any_of(key.holders.begin(), before, is_same)) continue;
    if (++others == most_holders_) return true;
  }
  return false;
}

void exposure::leave(std::uint32_t client) {
  request& gone = requests_[client];
  if (gone.place == none) return;
  std::vector<std::uint32_t>& under_way = keys_[gone.key].under_way;
  const std::uint32_t last = under_way.back();
  under_way[gone.place] = last;
  requests_[last].place = gone.place;
  under_way.pop_back();
  gone.place = none;
}

void exposure::count_chance(std::uint32_t key, key_state& state) {
  const auto wants_more = std::ranges::find_if(
      state.holders, [&](const holder& h) { return requests_[h.client].key != key; });
  ++(wants_more == state.holders.end() ? chances_ : wants_more->deferred_chances);
}

void exposure::count_answer(const event& e) {
  request& answered = requests_[e.client];
  key_state& key = keys_[e.key];
  if (!key.holders.empty() && !answered.counted && taken_by_others(key, e.client))
    count_chance(e.key, key);
  answered.counted = false;  // the next try is another request
  leave(e.client);
}

void exposure::began(const event& e) {
  if (!looks_) return;
  if (requests_[e.client].place != none) leave(e.client);  // a cut history may lack the end
  std::vector<std::uint32_t>& under_way = keys_[e.key].under_way;
  requests_[e.client] = {e.key, static_cast<std::uint32_t>(under_way.size()), false, e.shared,
                         e.at_ns};
  under_way.push_back(e.client);
}

// Where no server answered, none can have granted.
void exposure::refused(const event& e) {
  switch (static_cast<refusal>(e.token)) {
    case refusal::conflict: ++chances_; return;
    case refusal::busy:
    case refusal::deadlock:
    case refusal::deadline:
      if (looks_) count_answer(e);
      return;
    case refusal::not_owner:
    case refusal::unavailable: return;
  }
}

void exposure::ended(const event& e) {
  if (!looks_) return;
  leave(e.client);
  if (!e.guarded || !e.lasted) return;
  const auto began_meanwhile = [&](std::uint32_t other) {
    const std::int64_t began_ns = requests_[other].began_ns;
    return began_ns >= requests_[e.client].began_ns && began_ns < e.at_ns - e.excluded_ns();
  };
  if (std::ranges::any_of(keys_[e.key].under_way, began_meanwhile)) ++chances_;
}

void exposure::granted(const event& e) {
  if (!looks_) return;
  count_answer(e);
  keys_[e.key].holders.push_back({e.client, e.shared});
}

void exposure::promised(const event& e) {
  if (!looks_ || static_cast<std::int64_t>(e.token) >= e.at_ns) return;
  for (holder& each : keys_[e.key].holders) {
    if (each.client == e.client) each.is_cut_short = true;
  }
}

void exposure::released(const event& e) {
  const bool lasted = e.lasted || e.kind == event_kind::died;
  lasting_ += lasted ? 1 : 0;
  if (!looks_) return;
  key_state& key = keys_[e.key];
  if (lasted) {
    std::uint32_t uncounted = 0;
    for (const std::uint32_t client : key.under_way) {
      requests_[client].place = none;
      const bool met = client != e.client && taken_by_others(key, client);
      if (met) {
        count_chance(e.key, key);
        requests_[client].counted = true;
      } else {
        requests_[client].place = uncounted;
        key.under_way[uncounted++] = client;
      }
    }
    key.under_way.resize(uncounted);
  }
  const auto mine = std::find_if(key.holders.begin(), key.holders.end(),
                                 [&](const holder& h) { return h.client == e.client; });
  if (mine == key.holders.end()) return;
  if (!mine->is_cut_short) chances_ += mine->deferred_chances;
  key.holders.erase(mine);
}

}  // namespace lockmark::check
