// A client leaves nothing running or stored after its operations have ended.
#include <fmt/format.h>

#include <algorithm>

#include "harness/base/lists.hpp"
#include "studies/audit/model/rules.hpp"

namespace lockmark::audit {
namespace {

// A pool or a cache can explain a little growth.
constexpr std::uint64_t leak_per_count = rounds_per_count - 1;

bool grows_in_every_round(const history& h, const std::string& what) {
  return h.counts.size() >= 3 &&
         found_in(h.counts[1], what) >= found_in(h.counts[0], what) + leak_per_count &&
         found_in(h.counts[2], what) >= found_in(h.counts[1], what) + leak_per_count;
}

// The fourth count is taken when everything that expires has expired.
bool stays_grown(const history& h, const std::string& what) {
  return h.counts.size() >= 4 && grows_in_every_round(h, what) &&
         found_in(h.counts[3], what) >= found_in(h.counts[0], what) + 2 * leak_per_count;
}

const char* kind_of_round(const evidence& e) {
  if (std::ranges::any_of(e.h.calls, &call_record::was_kept_out)) return "refused acquire";
  const bool has_waiter =
      std::ranges::any_of(e.h.calls, [](const call_record& c) { return c.client != 0; });
  return has_waiter ? "wait for the lock" : "acquire and release";
}

void note_state_per_key(const evidence& e, judgement& found) {
  std::vector<std::string> grown;
  for (const auto& [what, last] : e.h.counts.back()) {
    if (!stays_grown(e.h, what)) continue;
    grown.push_back(fmt::format("{} {}", last - found_in(e.h.counts[0], what), what));
  }
  if (grown.empty()) return;
  found.note = fmt::format("state stays behind for each key: {} released keys left {}",
                           2 * rounds_per_count, joined(grown));
  found.note_about = note_topic::state_per_key;
}

// The time until the process uses the key again.
time_point idle_until(const history& h, const call_record& release) {
  for (const call_record& c : h.calls) {
    const bool is_later = c.process == release.process && c.key == release.key && &c != &release &&
                          c.ended > release.ended;
    if (is_later) return c.began;
  }
  return h.now;
}

}  // namespace

bool keeps_growing(const history& h) {
  return !h.counts.empty() && std::ranges::any_of(h.counts.back(), [&h](const auto& count) {
    return grows_in_every_round(h, count.first);
  });
}

bool keeps_connecting(const history& h) {
  return stays_grown(h, connections_count);
}

void check_leaks(const evidence& e, judgement& found) {
  if (e.h.counts.empty()) return;
  const auto is_for_other_key = [](const call_record& c) { return c.key >= rounds_per_count; };
  if (std::ranges::any_of(e.h.calls, is_for_other_key)) return note_state_per_key(e, found);
  for (const auto& [what, last] : e.h.counts.back()) {
    if (!stays_grown(e.h, what)) continue;
    std::uint64_t rounds = 2 * rounds_per_count;
    if (what == connections_count) {
      if (e.h.counts.size() < 6 || last < found_in(e.h.counts[4], what) + leak_per_count) continue;
      rounds += rounds_to_fill_pool + rounds_per_count;
    }
    found.violations.push_back({rule::leak,
                                fmt::format("every {} leaks {}", kind_of_round(e), what),
                                fmt::format("{} rounds raised the number of {} from {} to {}",
                                            rounds, what, found_in(e.h.counts[0], what), last),
                                0, e.h.now});
    // Every round acquires and releases, so a leak in those calls shows in all kinds of round.
    found.violations.back().clue = "leak: " + what;
    return;
  }
}

// One renewal may already be scheduled at the release.
void check_watchdog(const evidence& e, judgement& found) {
  if (!e.lock.has_watchdog || !e.h.faults.empty()) return;
  for (const call_record& c : e.h.calls) {
    if (c.what != operation::release || !c.succeeded()) continue;
    const bool is_still_held = std::ranges::any_of(e.holds, [&c](const hold& held) {
      return held.grant->process == c.process && held.grant->key == c.key &&
             held.since() < c.ended && held.given_up_at > c.ended;
    });
    if (is_still_held) continue;
    const time_point until = idle_until(e.h, c);
    std::map<std::string, time_point> first_seen;
    for (const request_record& r : e.h.requests) {
      if (r.process != c.process || r.key != c.key || r.at > until) continue;
      if (r.at < c.ended + e.lock.lease / 4) continue;
      if (r.at < first_seen.try_emplace(r.name, r.at).first->second + e.lock.lease / 10) continue;
      found.violations.push_back({rule::watchdog, "the watchdog keeps renewing after the release",
                                  "still sends requests for the lock, " +
                                      in_milliseconds(r.at - c.ended) + " after its release",
                                  c.client, r.at});
      return;
    }
  }
}

}  // namespace lockmark::audit
