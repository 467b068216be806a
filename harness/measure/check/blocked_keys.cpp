#include "harness/measure/check/blocked_keys.hpp"

#include <algorithm>
#include <tuple>

#include "harness/api/outcome.hpp"
#include "harness/measure/check/progress_thresholds.hpp"

namespace lockmark::check {
namespace {

constexpr std::uint8_t repeated_grants = 2;

}  // namespace

void blocked_keys::see(const event& e, bool draining) {
  switch (e.kind) {
    case event_kind::began: attempts_[e.client] = {.began_ns = e.at_ns}; return;
    case event_kind::granted: return granted(e, draining);
    case event_kind::refused: return refused(e);
    case event_kind::ended: return ended(e);
    case event_kind::died: abandon(e); [[fallthrough]];
    case event_kind::released: {
      key_state& k = keys_[e.key];
      if (k.holders > 0) --k.holders;
      k.released_ns = e.at_ns;
      return;
    }
    case event_kind::answered:
      if (static_cast<answer>(e.token) != answer::done) abandon(e);
      return;
    case event_kind::committed:
    case event_kind::doubtful:
    case event_kind::narrowed:
    case event_kind::pooled:
    case event_kind::wrote:
    case event_kind::settled:
    case event_kind::promised: return;
  }
}

void blocked_keys::granted(const event& e, bool draining) {
  key_state& k = keys_[e.key];
  if (e.shared) {
    // Readers get past a leaked read lock, so their grants do not clear the key for writers.
    k.suspicious = k.suspicious || k.starved;
    k.owner = nobody;
    k.regrants = 0;
  } else if (e.client == k.owner) {
    if (k.regrants < repeated_grants) ++k.regrants;
    // The previous lease may have expired, and then this grant is no re-entry.
    if (e.at_ns - k.granted_ns >= lease_ns_ / 5 * 4) k.since_ns = e.at_ns;
  } else {
    const attempt& waiter = attempts_[e.client];
    const std::int64_t idle_ns = e.at_ns - std::max(k.released_ns, waiter.began_ns);
    if (draining && k.holders == 0 && k.regrants == repeated_grants && idle_ns > prompt_ns) {
      starve(e);
      if (!waiter.polls) k.refused_ns = e.at_ns;
      suspect_key& freed = freed_.emplace_back(describe(e.key));
      freed.freed = true;
      if (!waiter.polls) freed.retry_from_ns = waiter.outage_ns;
    }
    k.since_ns = e.at_ns;
    k.owner = e.client;
    k.regrants = 0;
    k.starved = k.suspicious = false;
  }
  ++k.holders;
  k.granted_ns = e.at_ns;
}

void blocked_keys::refused(const event& e) {
  attempt& waiter = attempts_[e.client];
  if (static_cast<refusal>(e.token) == refusal::unavailable) {
    outage_ns_ = waiter.outage_ns = e.at_ns;
  } else {
    waiter.polls = true;
    keys_[e.key].refused_ns = e.at_ns;
  }
}

void blocked_keys::ended(const event& e) {
  key_state& k = keys_[e.key];
  if (static_cast<answer>(e.token) == answer::in_doubt) abandon(e);
  if (e.cut) return;
  starve(e);
  if (k.holders > 0 || e.at_ns - k.released_ns <= prompt_ns) return;
  k.suspicious = true;
  // An owner that is locked out itself is not re-entering.
  if (e.client != k.owner) return;
  k.owner = nobody;
  k.regrants = 0;
}

void blocked_keys::starve(const event& e) {
  key_state& k = keys_[e.key];
  if (!k.starved) k.since_ns = std::max(k.since_ns, attempts_[e.client].began_ns);
  k.starved = true;
}

void blocked_keys::abandon(const event& e) {
  key_state& k = keys_[e.key];
  k.since_ns = e.at_ns;
  k.suspicious = k.abandoned = true;
}

suspect_key blocked_keys::describe(std::uint32_t key) const {
  const key_state& k = keys_[key];
  const bool reentered = k.starved && k.regrants == repeated_grants;
  return {.key = key,
          .since_ns = std::max({k.since_ns, outage_ns_, reentered ? 0 : k.released_ns}),
          .granted_ns = k.granted_ns,
          .released_ns = k.released_ns,
          .blocked_until_ns = k.refused_ns,
          .starved = k.starved,
          .reentered = reentered,
          .abandoned = k.abandoned};
}

std::vector<suspect_key> blocked_keys::suspects() const {
  std::vector<suspect_key> all = freed_;
  keys_.for_each([&](std::uint32_t key, const key_state& k) {
    if (k.holders > 0 || !is_suspect(key)) return;
    const suspect_key one = describe(key);
    if (k.suspicious || one.reentered) all.push_back(one);
  });
  std::ranges::sort(all, {},
                    [](const suspect_key& s) { return std::tuple(!s.starved, s.since_ns, s.key); });
  return all;
}

}  // namespace lockmark::check
