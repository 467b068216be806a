// Decides for each attempt of a worker whether the checker gets its events, or only totals.
//
// The sample of keys shrinks if the checker requests that, or if this worker's unread events fill
// their buffer. The log then notes a `narrowed` event before it leaves anything out. The checker
// reads all sources in order of time, so it drops a key before any of the key's events is missing,
// whenever the other sources follow.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <unordered_map>
#include <vector>

#include "harness/base/stats/histogram.hpp"
#include "harness/job/job.hpp"
#include "harness/measure/check/history.hpp"
#include "harness/measure/check/key_sample.hpp"
#include "harness/measure/phases.hpp"
#include "harness/measure/unchecked_attempts.hpp"

namespace lockmark::run {

// The key numbers below the result are the hottest ones.
std::uint64_t hot_keys_of(const config::job& job);

// Whether a key of a large key space needs cleaning up after this event. `always`: even after a
// confirmed release.
bool makes_key_dirty(const check::event& e, bool always);

class attempt_log {
 public:
  struct shape {
    std::uint64_t keys = 1;
    std::uint64_t hot_keys = 0;
    std::size_t clients = 1;                           // of the whole run
    std::size_t room = check::default_backlog_events;  // for the unread events of this worker
    bool all_keys_dirty = false;
    bool has_stages = false;
  };

  // The state of one client. It must stay in place until the next report().
  struct client {
    bool checked = true;  // its latest attempt
    bool has_totals = false;
    std::uint32_t key = 0;
    std::span<const std::uint32_t> keys;  // of its latest attempt, if that has steps
    std::int64_t due_ns = 0;
    std::int64_t began_ns = 0;
    std::int64_t granted = 0;
    unchecked_attempts::client totals;
    std::unique_ptr<stats::histogram> responses;
    std::unique_ptr<stats::histogram> refusals;
    std::unique_ptr<stats::histogram> other_failures;
  };

  // The journal and the window must outlive this.
  attempt_log(check::journal& journal, const window& measured, const shape& s)
      : journal_(journal), window_(measured), shape_(s) {}

  // The load starts, with all keys in the sample.
  void start();

  [[gnu::always_inline]] void note(client& c, const check::event& e) {
    if (e.begins_attempt()) c.checked = admits(e) || keeps_any(c.keys);
    if (!c.checked) [[unlikely]] {
      return count(c, e);
    }
    // An attempt that was admitted is reported to its end, but its retries need not be.
    if (e.kind != check::event_kind::refused || admits(e)) journal_.note(e);
  }

  // Whether the next attempt of a client may have no events.
  bool is_sampling() const { return !sample_.is_whole(); }

  // The client will not finish its attempt.
  void abandon(const client& c);

  // An attempt on this key may have run without any event.
  void may_have_used(std::uint32_t key);

  // The totals since the previous call.
  unchecked_attempts report();

 private:
  static constexpr std::uint32_t attempts_between_looks = 32;

  bool admits(const check::event& e) {
    if (looks_++ % attempts_between_looks == 0) [[unlikely]] {
      narrow(e);
    }
    return sample_.keeps(e.key);
  }
  bool keeps_any(std::span<const std::uint32_t> keys) const {
    return std::ranges::any_of(keys, [this](std::uint32_t key) { return sample_.keeps(key); });
  }
  void narrow(const check::event& next);
  void count(client& c, const check::event& e);
  void count_outcome(client& c, const check::event& e, bool granted);
  void count_in_flight(const client& c, std::int64_t until_ns);
  void add_to_group(const client& c, std::int64_t took_ns, bool granted, bool refused);

  check::journal& journal_;
  const window& window_;
  const shape shape_;
  check::key_sample sample_;
  std::uint32_t looks_ = 0;
  unchecked_attempts totals_;
  std::vector<client*> with_totals_;
  std::unordered_map<std::uint64_t, finished_attempt> groups_;
};

}  // namespace lockmark::run
