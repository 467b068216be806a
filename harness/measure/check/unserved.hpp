// Records the intervals in which the lock owed a grant and gave none.
//
// Every key, every client and the lock as a whole has one open interval, which its next grant ends.
// Each has a stopwatch:
//
//   key     runs while a request waits for it, and no client holds or releases it
//   all     runs while a request waits for any key that no client holds
//   client  runs while it waits for a key that no other client uses or wants
//
// An unfair lock therefore runs no stopwatch. A client that loses every race is found by counting
// its failures and the turns that it missed. This class only records, and
// diagnosis/unserved_findings.hpp judges.
#pragma once

#include <array>
#include <vector>

#include "harness/measure/check/client_map.hpp"
#include "harness/measure/check/history.hpp"
#include "harness/measure/check/key_map.hpp"
#include "harness/measure/check/unserved_interval.hpp"

namespace lockmark::check {

class unserved_log {
 public:
  struct shape {
    shared_clients clients = 1;
    std::uint32_t holders = 1;  // of a key at once; 0: any number
    std::int64_t retry_pause_ns = 0;
    // A waiter that has met a holder may sleep inside its call for any length of time.
    bool hides_retries = false;
    std::uint32_t clients_per_instance = 1;
  };
  unserved_log(const shared_keys& keys, const shape& s);

  // The events are in order of time.
  void see(const event& e);
  // Ends the use of a key by the event's seat, without any conclusion.
  void drop(const event& e);
  // Some grants have no events from now on, so a client may be served unnoticed.
  void stop_watching_clients() { watches_clients_ = false; }

  bool is_in_use(std::uint32_t key) const { return keys_[key].users > 0; }
  void forget(std::uint32_t key);

  std::vector<unserved_interval> finish();

 private:
  static constexpr std::uint32_t no_seat = UINT32_MAX;
  enum class step : std::uint8_t { idle, asking, pooled, holding, releasing };

  struct watch {
    unserved_interval open;
    std::int64_t started_ns = 0;
    std::int64_t denied_ns = 0;
    std::int64_t first_refusal_ns = 0;
    double missed_turns = 0;  // of a client
    bool is_running = false;
  };
  struct key_state {
    watch unserved;
    std::int64_t doubt_from_ns = 0;
    std::int64_t doubt_until_ns = 0;
    std::int64_t stray_ns = 0;
    std::uint64_t instances = 0;  // since it last had no user
    double turns = 0;  // the grants so far that a fair lock would have given to each waiter
    std::array<std::uint32_t, 5> in_step{};
    std::uint32_t users = 0;
    std::uint32_t seats = 0;  // the XOR of its users, which is the seat itself if there is one
    std::uint32_t lone_seat = no_seat;
    bool is_wanted = false;
    bool was_tried = false;  // since it became free

    std::uint32_t& operator[](step s) { return in_step[static_cast<std::size_t>(s)]; }
  };
  struct seat_state {
    key_state* key = nullptr;
    std::int64_t since_ns = 0;  // the start of its request or its release
    double turns = 0;           // of its key, when it began
    std::uint32_t pool_waits = 0;
    step now = step::idle;
    bool found_it_free = false;
    bool was_refused = false;
  };

  bool is_free(key_state& k) const { return k[step::holding] + k[step::releasing] < permits_; }
  void began(std::uint32_t seat, const event& e);
  void failed(const seat_state& s, const event& e);
  void granted(const seat_state& s, const event& e);
  [[gnu::noinline]] void extend_for_waiters(watch& w, key_state& k, event e) const;
  std::uint64_t instance_bit(std::uint32_t client) const {
    return std::uint64_t{1} << (client / shape_.clients_per_instance % 64);
  }
  void release_ended(std::uint32_t seat, const event& e);
  void move(std::uint32_t seat, step to, std::int64_t at_ns);
  void update_watches(key_state& k, std::int64_t at_ns);
  static void set_running(watch& w, bool runs, std::int64_t at_ns, std::int64_t requests);
  static void note_doubt(key_state& k, std::int64_t from_ns, std::int64_t until_ns);
  [[gnu::noinline]] void extend(watch& w, key_state& k, event e) const;
  [[gnu::noinline]] void keep(const watch& w, unserved_scope scope);
  bool is_beyond_chance(const unserved_interval& of_client) const;

  const shape shape_;
  const std::uint32_t permits_;
  key_map<key_state> keys_;
  client_map<seat_state> seats_;
  client_map<watch> clients_;
  watch all_;
  const watch blank_{};  // copying it is faster than the code that g++ generates to clear a watch
  std::array<std::vector<unserved_interval>, 3> kept_;  // by scope; heaps with the shortest first
  std::int64_t wanted_keys_ = 0;
  std::int64_t asking_ = 0;
  std::int64_t latency_ns_ = 0;
  std::int64_t sampled_release_ns_ = INT64_MAX;
  std::int64_t sampled_at_ns_ = 0;
  std::int64_t forgotten_doubt_ns_ = 0;
  std::int64_t losing_streaks_ = 0;  // that ended with a grant
  std::int64_t losses_ = 0;          // in those streaks
  bool polls_ = false;
  bool watches_clients_ = true;
};

}  // namespace lockmark::check
