// Computes the wait profile from a run's events, in constant time for each event.
//
// Each key has two stopwatches. One runs while the key is held, and the other while it is being
// released. An attempt reads both when it begins and when it ends, and the differences are its
// `held` and `releasing` parts. The rest of its time is `free`. No event has to visit the waiters.
//
// A semaphore counts as held while all its permits are. Readers have stopwatches of their own,
// which run for writers, and for other readers only while a writer waits. A release counts until it
// returns or the key is granted again. An optimistic attempt counts as `held` until its last
// conflict.
//
// An attempt with steps waits for each of its keys in this way, and its parts are the sums. Its
// wait for a second connection is `queued`.
#pragma once

#include <cstdint>
#include <vector>

#include "harness/measure/check/client_map.hpp"
#include "harness/measure/check/history.hpp"
#include "harness/measure/check/key_map.hpp"
#include "harness/measure/waits/coupling_meter.hpp"
#include "harness/measure/waits/dead_claims.hpp"
#include "harness/measure/waits/profile.hpp"

namespace lockmark::waits {

class profiler {
 public:
  struct shape {
    check::shared_keys keys = 1;
    check::shared_clients clients = 1;
    std::uint32_t clients_per_process = 1;
    std::uint32_t holders = 1;   // of a key at once; 0: any number
    bool mixes_readers = false;  // with writers
    std::size_t operations = 1;
  };
  explicit profiler(const shape& s);

  // The events are in order of time. `weight` is the number of attempts that this one stands for,
  // and 0 for an attempt that does not count.
  void began(const check::event& e);
  void pool_changed(const check::event& e);
  void conflicted(const check::event& e);
  void granted(const check::event& e, double weight);
  // For an attempt that ended without holding the key.
  void ended(const check::event& e, double weight);
  void settled(const check::event& e);
  void released(const check::event& e);
  void release_ended(const check::event& e);
  // The client's process died. Call this before the end of its wait or hold.
  void died(const check::event& e);

  // Discards the state of a key that has no attempt or hold in progress.
  void forget(std::uint32_t key);
  void window_began() { is_past_warmup_ = in_window_ = true; }
  // Records who holds and awaits which key.
  void window_ended(std::int64_t at_ns);

  profile result() const;

 private:
  struct stopwatches {
    std::int64_t held_ns = 0;
    std::int64_t releasing_ns = 0;
    std::int64_t stopped_ns = 0;  // when one of them last ran
  };

  struct key_state {
    std::int64_t read_ns = 0;  // the stopwatches are up to date until then
    std::uint32_t waiters = 0;
    std::uint32_t holders = 0;
    std::uint32_t releasers = 0;
    std::uint32_t grants = 0;
    std::uint32_t waiting_writers = 0;
    std::uint32_t claims = 0;    // its place in dead_claims_, from 1; 0: it has none
    bool is_read = false;        // its latest grant went to a reader
    std::uint8_t operation = 0;  // of that grant
    stopwatches for_writers;
    stopwatches for_readers;
    key_wait waited;
  };

  enum class step : std::uint8_t { idle, waiting, holding, releasing };

  // One for each seat.
  struct client_state {
    step now = step::idle;
    step unanswered = step::idle;  // the step in which its last call ended in doubt
    bool is_reader = false;
    std::uint32_t pool_waits = 0;  // in progress
    std::uint32_t grants_seen = 0;
    key_state* key = nullptr;  // valid while it waits or holds
    std::int64_t due_ns = 0;
    std::int64_t began_ns = 0;
    std::int64_t read_ns = 0;  // `parts` is complete until then
    stopwatches reading;
    std::int64_t blocked_in_pool_ns = 0;
    std::array<std::int64_t, all_parts.size()> parts{};
    turn its;

    std::int64_t& operator[](part p) { return parts[static_cast<std::size_t>(p)]; }
    const stopwatches& watches() const { return is_reader ? key->for_readers : key->for_writers; }
  };

  // The sums of an attempt with steps.
  struct stepped_attempt {
    std::int64_t due_ns = 0;
    std::int64_t pool_since_ns = 0;  // of its wait for a second connection
    std::uint32_t steps = 0;
    double weight = 1;
    split parts{.attempts = 1};
  };

  client_state& state_of(const check::event& e) { return clients_.at_seat_of(e); }
  void advance(key_state& k, std::int64_t at_ns);
  [[gnu::noinline]] void count_behind_dead(const key_state& k, std::int64_t passed_ns);
  void catch_up(client_state& c, std::int64_t at_ns);
  [[gnu::noinline]] void add_step(check::event e, const split& parts, double weight);
  void end_wait(client_state& c, const check::event& e, double weight);
  [[gnu::noinline]] void keep_as_slow(const client_state& c, check::event e, const split& parts);
  void end_release(client_state& c, std::int64_t at_ns);

  const shape shape_;
  const std::uint32_t permits_;
  check::key_map<key_state> keys_;
  check::client_map<client_state> clients_;
  std::vector<stepped_attempt> stepped_;  // by client; grows when needed
  std::vector<turn> awaited_turns_;       // a ring of finished turns for which somebody waited
  std::size_t turns_kept_ = 0;
  std::vector<dead_claims> dead_claims_;
  std::vector<key_wait> forgotten_;  // those with the most waiting
  std::int64_t slow_from_ns_ = -1;   // a longer wait replaces the slow attempt
  bool is_past_warmup_ = false;
  bool in_window_ = false;
  coupling_meter coupling_;
  profile profile_;
};

}  // namespace lockmark::waits
