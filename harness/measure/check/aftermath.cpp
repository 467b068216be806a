#include "harness/measure/check/aftermath.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "harness/base/invariant.hpp"

namespace lockmark::check {
namespace {

constexpr std::int64_t no_grant = std::numeric_limits<std::int64_t>::max();

// The grants of each key. A last one at the time `no_grant` stands for requests that all failed.
using demands = std::unordered_map<std::uint32_t, std::vector<grant_stamp>>;

auto first_after(auto& grants, std::int64_t at_ns) {
  return std::ranges::upper_bound(grants, at_ns, {}, &grant_stamp::at_ns);
}

demands by_key(const std::vector<grant_stamp>& grants, const std::vector<unserved_key>& unserved) {
  demands all;
  for (const grant_stamp& g : grants) all[g.key].push_back(g);
  for (const unserved_key& u : unserved) {
    std::vector<grant_stamp>& of_key = all[u.key];
    // A key that was forgotten may have been granted later.
    auto next = first_after(of_key, u.wanted_ns == no_grant ? u.doubt_ns : u.wanted_ns);
    if (next == of_key.end()) next = of_key.insert(next, {no_grant, u.client, u.key, no_grant});
    next->wanted_ns = std::min(next->wanted_ns, u.wanted_ns);
    next->denied_ns = std::max(next->denied_ns, u.denied_ns);
    next->freed_ns = std::max(next->freed_ns, u.freed_ns);
    if (u.doubt_ns != 0) next->doubt_ns = u.doubt_ns;
  }
  return all;
}

// A request that came after the disruption and was granted at once shows no wait.
std::int64_t waited_until(const disruption& b, const grant_stamp& g) {
  const bool has_waited =
      g.asked_ns <= b.at_ns || g.at_ns - g.asked_ns > settling_ns + b.latency_ns;
  return g.at_ns != no_grant && has_waited ? g.at_ns : g.denied_ns;
}

// Any wait was for a holder that the disruption did not hit.
bool is_handoff(const disruption& b, const grant_stamp& g) {
  return g.freed_ns > b.at_ns + settling_ns && (g.doubt_ns == 0 || b.on_a_client) &&
         std::ranges::count(b.held_keys, g.key) == 0 &&
         waited_until(b, g) - g.freed_ns <= settling_ns + b.latency_ns + b.retry_pause_ns;
}

std::int64_t blocked_until(const disruption& b, const grant_stamp& g, std::int64_t end_ns) {
  if (is_handoff(b, g)) return 0;
  return g.at_ns == no_grant ? std::min(g.denied_ns, end_ns) : waited_until(b, g);
}

// Counts a key whose time without a grant ended with `g`.
void add_key(const disruption& b, const grant_stamp& g, std::int64_t end_ns, aftermath& a) {
  a.keys.insert(g.key);
  const std::int64_t blocked_ns = blocked_until(b, g, end_ns);
  a.blocked_ns = std::max(a.blocked_ns, blocked_ns - b.at_ns);
  if (g.at_ns != no_grant) {
    a.recovery_ns = std::max(a.recovery_ns.value_or(0), g.at_ns - b.at_ns);
  } else if (blocked_ns >= end_ns - settling_ns) {
    a.keys_never.insert(g.key);
  } else {
    a.unasked_keys.push_back(g.key);
  }
}

void find_next(const disruption& b, const std::vector<grant_stamp>& grants, const demands& keys,
               std::int64_t end_ns, aftermath& a) {
  const auto add = [&](const grant_stamp& g) {
    add_key(b, g, end_ns, a);
    a.asked_ns = std::max(a.asked_ns, std::max(g.wanted_ns, g.asked_ns) - b.at_ns);
  };
  if (b.held_keys.empty() || b.keys_of_their_own) {
    if (const auto next = first_after(grants, b.at_ns); next != grants.end()) add(*next);
    a.keys.clear();
    return;
  }
  for (const std::uint32_t key : b.held_keys) {
    const std::vector<grant_stamp>& of_key = keys.at(key);
    auto next = first_after(of_key, b.at_ns);
    // A reader blocks only writers, so the grants to other readers show nothing.
    const bool has_writers = !std::ranges::all_of(grants, &grant_stamp::shared);
    if (has_writers && next != of_key.begin() && std::prev(next)->shared) {
      next = std::ranges::find(next, of_key.end(), false, &grant_stamp::shared);
    }
    add(next == of_key.end() ? grant_stamp{no_grant, 0, key} : *next);
  }
}

// The grant that ended the longest wait of those that began by `latest_ns`. Null if none did.
//
// A client that stalls reads its reply late, so the first grant after a fault on the servers can be
// one from before it. A wait that directly follows that grant counts too, if it begins before
// `in_force_until_ns`.
const grant_stamp* end_of_longest(const disruption& b, const std::vector<grant_stamp>& grants,
                                  std::int64_t latest_ns, std::int64_t in_force_until_ns,
                                  std::int64_t end_ns, bool is_one_key) {
  const grant_stamp* longest = nullptr;
  std::int64_t longest_ns = -1;
  std::int64_t before_ns = b.at_ns;
  for (auto g = first_after(grants, b.at_ns); g != grants.end(); ++g) {
    const std::int64_t from_ns = std::max(before_ns, is_one_key ? g->wanted_ns : 0);
    if (from_ns > latest_ns) break;
    const std::int64_t until_ns = g->at_ns == no_grant ? std::min(g->denied_ns, end_ns) : g->at_ns;
    const bool is_first = std::exchange(before_ns, g->at_ns) == b.at_ns;
    const bool is_ordinary = until_ns - from_ns <= settling_ns || is_handoff(b, *g);
    if (is_ordinary && from_ns > b.at_ns + settling_ns) continue;
    if (is_first && !is_ordinary && until_ns < in_force_until_ns)
      latest_ns = std::max(latest_ns, std::min(until_ns + settling_ns, in_force_until_ns - 1));
    if (until_ns - from_ns > longest_ns) longest = &*g;
    longest_ns = std::max(longest_ns, until_ns - from_ns);
  }
  return longest;
}

bool is_victims(const disruption& b, const std::vector<grant_stamp>& of_key) {
  return b.keys_of_their_own && b.has_hit && b.has_hit(of_key.front().client);
}

void find_doubts(const disruption& b, const demands& keys, std::int64_t until_ns, aftermath& a) {
  for (const auto& [key, of_key] : keys) {
    if (!b.is_lethal && is_victims(b, of_key)) continue;
    const auto next = first_after(of_key, b.at_ns);
    if (next == of_key.end() || next->doubt_ns < b.at_ns) continue;
    const std::int64_t called_ns =
        std::min({next->doubt_ns, next->wanted_ns,
                  next->freed_ns > b.at_ns - settling_ns ? next->freed_ns : no_grant});
    if (called_ns < std::min(until_ns, b.at_ns + b.lasts_ns + settling_ns))
      a.doubted_keys.push_back(*next);
  }
}

void find_outages(const disruption& b, const std::vector<grant_stamp>& grants, const demands& keys,
                  std::int64_t until_ns, std::int64_t end_ns, aftermath& a) {
  const std::int64_t settled_ns =
      std::min(b.at_ns + std::max(settling_ns, b.takes_ns), until_ns - 1);
  const std::int64_t in_force_ns = b.on_a_client ? 0 : std::min(b.at_ns + b.lasts_ns, until_ns);
  const grant_stamp* const first =
      end_of_longest(b, grants, settled_ns, in_force_ns, end_ns, false);
  const bool has_resumed = first != nullptr && grants.back().at_ns > settled_ns;
  const std::int64_t resumed_ns = has_resumed ? first->at_ns : end_ns;
  for (const auto& [key, of_key] : keys) {
    if (b.on_a_client && (std::ranges::count(b.held_keys, key) > 0 || is_victims(b, of_key)))
      continue;
    const grant_stamp* last = end_of_longest(b, of_key, settled_ns, in_force_ns, end_ns, true);
    const auto next = first_after(of_key, b.at_ns);
    if (last == nullptr && next != of_key.end() && !b.on_a_client) {
      // The key was wanted later. It counts if it was blocked then, and the fault can be the cause.
      const bool was_held = next != of_key.begin() && std::prev(next)->released_ns > b.at_ns;
      const std::int64_t over_ns =
          std::max(resumed_ns, next->denied_ns > 0 ? b.at_ns + b.lasts_ns : 0);
      const bool is_affected = was_held || next->wanted_ns < std::min(over_ns, until_ns);
      if (is_affected && blocked_until(b, *next, end_ns) > b.at_ns) last = &*next;
    }
    if (last == nullptr) continue;
    grant_stamp g = *last;
    if (g.at_ns > resumed_ns && blocked_until(b, g, end_ns) <= resumed_ns && g.denied_ns > 0) {
      g.at_ns = g.asked_ns = resumed_ns;
    }
    // The end of the window also ends the faults, so a later grant shows no recovery.
    if (g.at_ns >= end_ns && g.at_ns != no_grant && !is_handoff(b, g))
      g.at_ns = g.denied_ns = no_grant;
    add_key(b, g, end_ns, a);
  }
}

// Until the next disruption that is not one with this one: what begins then may be that one's.
std::int64_t end_of_effect(const std::vector<disruption>& all, std::size_t which,
                           std::int64_t end_ns) {
  const std::int64_t together_ns = all[which].at_ns + settling_ns;
  const auto next = std::find_if(all.begin() + static_cast<std::ptrdiff_t>(which), all.end(),
                                 [&](const disruption& d) { return d.at_ns > together_ns; });
  return next == all.end() ? end_ns : next->at_ns;
}

std::uint64_t count_between(const std::vector<std::int64_t>& all_ns, std::int64_t from_ns,
                            std::int64_t to_ns) {
  const auto first = std::lower_bound(all_ns.begin(), all_ns.end(), from_ns);
  const auto last = std::lower_bound(first, all_ns.end(), to_ns);
  return static_cast<std::uint64_t>(last - first);
}

}  // namespace

void grant_log::began(const event& e) {
  key_demand& k = keys_[e.key];
  if (k.waiters++ == 0) k.asked_ns = e.at_ns;
  k.last_request_ns = e.at_ns;
  k.client = e.client;
  if (k.wanted_ns == never) k.wanted_ns = e.at_ns;
}

// A call in doubt may wait for its reply long after the server is back.
void grant_log::ended(const event& e) {
  key_demand& k = keys_[e.key];
  --k.waiters;
  const bool is_in_doubt = static_cast<answer>(e.token) == answer::in_doubt;
  k.denied_ns = std::max(k.denied_ns, is_in_doubt ? k.last_request_ns : e.at_ns);
  if (is_in_doubt) left_in_doubt(e);
}

void grant_log::left_in_doubt(const event& e) {
  if (key_demand& k = keys_[e.key]; k.doubt_ns == 0) k.doubt_ns = e.at_ns;
}

void grant_log::add_if_unserved(std::uint32_t key, const key_demand& k,
                                std::vector<unserved_key>& to) {
  if (k.wanted_ns == never && k.doubt_ns == 0) return;
  to.push_back({key, k.wanted_ns == never ? no_grant : k.wanted_ns,
                k.waiters > 0 ? no_grant : k.denied_ns, k.freed_ns, k.doubt_ns, k.client});
}

void grant_log::forget(std::uint32_t key) {
  add_if_unserved(key, keys_[key], forgotten_);
  keys_.erase(key);
}

void grant_log::granted(const event& e) {
  key_demand& k = keys_[e.key];
  --k.waiters;
  last_of_seat_.at_seat_of(e) = grants_.size();
  grants_.push_back({e.at_ns, e.client, e.key, k.wanted_ns, no_grant, k.asked_ns, k.denied_ns,
                     e.shared, k.freed_ns, std::exchange(k.doubt_ns, 0)});
  if (!e.shared) k.denied_ns = 0;
  k.wanted_ns = k.waiters > 0 ? e.at_ns : never;
}

void grant_log::released(const event& e) {
  const std::size_t last = last_of_seat_.at_seat_of(e);
  if (last != none) grants_[last].released_ns = e.at_ns;
  keys_[e.key].freed_ns = e.at_ns;
}

std::vector<unserved_key> grant_log::unserved() const {
  std::vector<unserved_key> all = forgotten_;
  keys_.for_each([&](std::uint32_t key, const key_demand& k) { add_if_unserved(key, k, all); });
  return all;
}

std::vector<aftermath> find_aftermath(const std::vector<disruption>& disruptions,
                                      const std::vector<grant_stamp>& grants,
                                      const std::vector<unserved_key>& unserved,
                                      const std::vector<std::int64_t>& violations_ns,
                                      std::int64_t end_ns) {
  const demands keys = by_key(grants, unserved);
  std::vector<aftermath> all;
  for (std::size_t i = 0; i < disruptions.size(); ++i) {
    const disruption& b = disruptions[i];
    const std::int64_t until_ns = i + 1 < disruptions.size() ? disruptions[i + 1].at_ns : end_ns;
    aftermath a;
    if (!b.on_a_client || b.keys_of_their_own) {
      find_outages(b, grants, keys, end_of_effect(disruptions, i, end_ns), end_ns, a);
    }
    // Also if nobody asked for a key so soon.
    if (a.keys.empty()) find_next(b, grants, keys, end_ns, a);
    if (b.keys_of_their_own && b.is_lethal) {
      for (const std::uint32_t key : b.held_keys) add_key(b, {no_grant, 0, key}, end_ns, a);
    }
    find_doubts(b, keys, end_of_effect(disruptions, i, end_ns), a);
    if (!a.keys_never.empty()) a.recovery_ns.reset();
    invariant(a.blocked_ns <= a.recovery_ns.value_or(no_grant) || !a.unasked_keys.empty(),
              "no key is blocked after the recovery");
    a.violations = count_between(violations_ns, b.at_ns, until_ns);
    all.push_back(a);
  }
  return all;
}

}  // namespace lockmark::check
