// Writes histories for tests. Times are milliseconds, and client N runs in process N.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "studies/audit/model/checker.hpp"

namespace lockmark::audit {

class story {
 public:
  static constexpr int forever = -1;

  explicit story(lock_contract promised) : lock(promised) {}

  static time_point at(int ms) {
    return ms == forever ? never : time_point{std::chrono::milliseconds{1000 + ms}};
  }

  // The reference is valid until the next call is added.
  call_record& add(operation what, std::uint32_t client, int began, int ended, reply got) {
    const duration wait = std::chrono::milliseconds{ended == forever ? 60'000 : ended - began};
    return events.calls.emplace_back(call_record{.client = client,
                                                 .process = client,
                                                 .what = what,
                                                 .lease = lock.lease,
                                                 .wait = wait,
                                                 .began = at(began),
                                                 .ended = at(ended),
                                                 .got = got});
  }
  call_record& acquire(std::uint32_t client, int began, int ended, reply got = reply::success) {
    return add(operation::acquire, client, began, ended, got);
  }
  call_record& renew(std::uint32_t client, int began, int ended, reply got = reply::success) {
    return add(operation::renew, client, began, ended, got);
  }
  call_record& release(std::uint32_t client, int began, int ended, reply got = reply::success) {
    return add(operation::release, client, began, ended, got);
  }
  void fault(std::uint32_t process, disruption what, int began, int ended) {
    events.faults.push_back({process, what, at(began), at(ended)});
  }
  void request(std::uint32_t process, std::string name, int ms) {
    events.requests.push_back({process, 0, std::move(name), at(ms)});
  }
  void tell_loss(std::uint32_t client, int ms) {
    events.notices.push_back({client, client, 0, at(ms)});
  }

  // The history ends at `now`, or just after its last call.
  judgement judge(int now = 0) {
    std::ranges::stable_sort(events.calls, {}, &call_record::began);
    events.now = at(now);
    for (const call_record& c : events.calls) {
      events.now = std::max(events.now, (c.ended == never ? c.began : c.ended) + duration{1});
    }
    return check_history(lock, events);
  }

  // "RULE: finding", "LIMIT: text", "DOUBT: text", "NOTE: text" about a leftover, or "PASS".
  std::string verdict(int now = 0) {
    const judgement found = judge(now);
    if (!found.violations.empty()) {
      const violation& worst = found.violations.front();
      return std::string(name_of(worst.broken)) + ": " + worst.finding;
    }
    if (!found.doubt.empty()) return "DOUBT: " + found.doubt;
    if (found.limits.empty() && found.note_about == note_topic::leftover)
      return "NOTE: " + found.note;
    return found.limits.empty() ? "PASS" : "LIMIT: " + found.limits.front();
  }

  lock_contract lock;
  history events;
};

inline constexpr lock_contract short_lease{.lease = std::chrono::seconds{2}};
inline constexpr lock_contract lasting_lease{.lease = std::chrono::seconds{60}};
inline constexpr lock_contract with_watchdog{.lease = std::chrono::seconds{8},
                                             .has_watchdog = true};
inline constexpr lock_contract with_session{.is_session_bound = true,
                                            .session_timeout = std::chrono::seconds{15},
                                            .session_grace = std::chrono::seconds{1},
                                            .cleanup = std::chrono::seconds{4}};

}  // namespace lockmark::audit
