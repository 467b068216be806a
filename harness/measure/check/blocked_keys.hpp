// Finds the keys that may still be locked at the end of a history although no client holds them.
//
// A history alone cannot tell a leaked lock from an unfair one, so these keys are only suspects.
// A grant to a different client clears a key. Another grant to the previous owner does not, because
// that client may be re-entering a lock that it leaked.
#pragma once

#include <cstdint>
#include <limits>
#include <vector>

#include "harness/measure/check/client_map.hpp"
#include "harness/measure/check/history.hpp"
#include "harness/measure/check/key_map.hpp"

namespace lockmark::check {

struct suspect_key {
  std::uint32_t key = 0;
  // The latest time at which a lease or session that blocks the key can have been abandoned.
  std::int64_t since_ns = 0;
  std::int64_t granted_ns = 0;        // the last grant; 0: none
  std::int64_t released_ns = 0;       // the end of the last hold
  std::int64_t blocked_until_ns = 0;  // the last time a client was refused or still waiting
  bool starved = false;               // an attempt has failed since the owner last changed
  bool reentered = false;             // meanwhile, the last owner was granted the key repeatedly
  bool abandoned = false;             // a client died or a call was not confirmed, at any time
  bool freed = false;                 // a waiter got the key, but only after the load had stopped
  std::int64_t retry_from_ns = 0;     // when that waiter last paused for an outage; 0: never
};

class blocked_keys {
 public:
  blocked_keys(const shared_keys& keys, const shared_clients& clients, std::int64_t lease_ns)
      : lease_ns_(lease_ns), keys_(keys), attempts_(clients) {}

  // `draining`: clients start no more attempts.
  void see(const event& e, bool draining);

  // Discards the state of a key that has no attempt or hold in progress.
  void forget(std::uint32_t key) { keys_.erase(key); }

  bool is_suspect(std::uint32_t key) const { return keys_[key].suspicious || keys_[key].starved; }

  // Starved keys first, then the oldest first.
  std::vector<suspect_key> suspects() const;

 private:
  static constexpr std::uint32_t nobody = std::numeric_limits<std::uint32_t>::max();

  struct key_state {
    std::int64_t since_ns = 0;
    std::int64_t granted_ns = 0;
    std::int64_t released_ns = 0;
    std::int64_t refused_ns = 0;
    std::uint32_t owner = nobody;
    std::uint32_t holders = 0;
    std::uint8_t regrants = 0;  // since the owner last changed; saturates
    bool starved = false;
    bool suspicious = false;
    bool abandoned = false;
  };
  struct attempt {
    std::int64_t began_ns = 0;
    std::int64_t outage_ns = 0;  // the last time it found the server unavailable
    bool polls = false;          // it was refused because the key was locked
  };

  void granted(const event& e, bool draining);
  void refused(const event& e);
  void ended(const event& e);
  void starve(const event& e);
  void abandon(const event& e);
  [[gnu::noinline]] suspect_key describe(std::uint32_t key) const;

  std::int64_t lease_ns_;
  key_map<key_state> keys_;
  client_map<attempt> attempts_;  // the latest of each client
  std::vector<suspect_key> freed_;
  std::int64_t outage_ns_ = 0;  // the last time a server was unavailable
};

}  // namespace lockmark::check
