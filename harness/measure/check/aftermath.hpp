// The effect of a fault on a lock: how long no client got it, and how often two held it meanwhile.
//
// Reads grants, key by key, and the times of overlaps; knows nothing about the fault except whether
// it hit a client or something that all clients depend on.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <set>
#include <vector>

#include "harness/measure/check/client_map.hpp"
#include "harness/measure/check/history.hpp"
#include "harness/measure/check/key_map.hpp"

namespace lockmark::check {

struct grant_stamp {
  std::int64_t at_ns = 0;
  std::uint32_t client = 0;
  std::uint32_t key = 0;
  // The first request for the key after the grant before, or that grant itself if one was waiting.
  std::int64_t wanted_ns = 0;
  std::int64_t released_ns = std::numeric_limits<std::int64_t>::max();  // the release was sent
  std::int64_t asked_ns = 0;   // since when some client had been waiting without a break
  std::int64_t denied_ns = 0;  // before that, when a request last showed that the key was blocked
  bool shared = false;
  std::int64_t freed_ns = 0;  // the release before it
  std::int64_t doubt_ns = 0;  // the first call since the grant before that may have left it locked
};

// A key that was asked for after its last grant, and not granted again.
struct unserved_key {
  std::uint32_t key = 0;
  std::int64_t wanted_ns = 0;
  std::int64_t denied_ns = std::numeric_limits<std::int64_t>::max();
  std::int64_t freed_ns = 0;
  std::int64_t doubt_ns = 0;
  std::uint32_t client = 0;  // the last to ask
};

// Notes them for a run with faults, all of them, because which a fault concerns is known only
// afterwards: 72 bytes each. Events in order of time. One thread.
class grant_log {
 public:
  grant_log(const shared_keys& keys, const shared_clients& clients)
      : keys_(keys), last_of_seat_(clients) {
    std::ranges::fill(last_of_seat_.all(), none);
  }

  void began(const event& e);
  void ended(const event& e);
  // Or committed.
  void granted(const event& e);
  void released(const event& e);
  void left_in_doubt(const event& e);

  // Discards the state of an idle key.
  void forget(std::uint32_t key);

  const std::vector<grant_stamp>& grants() const { return grants_; }
  std::vector<unserved_key> unserved() const;

 private:
  static constexpr std::size_t none = static_cast<std::size_t>(-1);
  static constexpr std::int64_t never = -1;
  struct key_demand {
    std::int64_t wanted_ns = never;  // first asked for since its last grant, even if in vain
    std::int64_t asked_ns = 0;
    std::int64_t last_request_ns = 0;
    std::int64_t denied_ns = 0;
    std::int64_t freed_ns = 0;
    std::int64_t doubt_ns = 0;
    std::uint32_t waiters = 0;
    std::uint32_t client = 0;
  };
  static void add_if_unserved(std::uint32_t key, const key_demand& k,
                              std::vector<unserved_key>& to);

  key_map<key_demand> keys_;
  client_map<std::size_t> last_of_seat_;  // its last grant: where in grants_
  std::vector<grant_stamp> grants_;
  std::vector<unserved_key> forgotten_;
};

struct disruption {
  std::int64_t at_ns = 0;     // stamped before the disruption: no effect is earlier
  bool on_a_client = true;    // false: on a server or the network
  std::int64_t takes_ns = 0;  // its duration; a failover: until only the new master leads
  std::vector<std::uint32_t> held_keys{};   // by the clients that were hit
  bool keys_of_their_own = false;           // no client asks for another's key
  std::int64_t latency_ns = 0;              // that the job adds to an acquire
  bool is_lethal = false;                   // to the clients that were hit
  std::int64_t lasts_ns = 0;                // while it can make calls fail
  std::int64_t retry_pause_ns = 0;
  std::function<bool(std::uint32_t client)> has_hit{};
};

struct aftermath {
  // From the disruption to the grant that ended the time without one, whatever else went wrong
  // meanwhile; nullopt: no further grant.
  //
  // After a disruption of a client, that is the next grant of each key that it held: the others
  // only wait for that. If it held none, it is the next grant of any key.
  // If each client has a key of its own, the others' keys count, as after a disruption of a server:
  // what the victim held concerns them only if the lock locks more than it was told to.
  // The keys of a dead victim also count, and are left to the final probe.
  // After one of a server, answers already on their way still arrive; so it is the end of the
  // longest time that began before `settling_ns`, or the disruption itself, was over, and before
  // the next disruption that is not one with it, and in which a key was asked for and not granted.
  // Of several keys the last to be granted again counts: a server may serve some of them. A key
  // whose clients gave up while no key at all was granted recovers with the first grant.
  std::optional<std::int64_t> recovery_ns;
  // Until then, requests showed that a key was blocked. The lock recovered between the two times.
  std::int64_t blocked_ns = 0;
  // Keys that no client was asking for any more. The recovery does not cover them.
  std::vector<std::uint32_t> unasked_keys;
  // The next grant of each key that a failed call may have left locked. Not covered either.
  std::vector<grant_stamp> doubted_keys;
  // From the disruption to the first request for the key that was granted then; 0: some client
  // waited for it all the time.
  std::int64_t asked_ns = 0;
  std::set<std::uint32_t> keys;        // that were asked for and not granted for a time
  std::set<std::uint32_t> keys_never;  // of these, those not granted again
  // Certain overlaps that began between this disruption and the next.
  std::uint64_t violations = 0;
};

inline constexpr std::int64_t settling_ns = 100'000'000;

// `disruptions`, `grants` and `violations_ns` in order of time. `end_ns`: the end of the
// observation.
std::vector<aftermath> find_aftermath(const std::vector<disruption>& disruptions,
                                      const std::vector<grant_stamp>& grants,
                                      const std::vector<unserved_key>& unserved,
                                      const std::vector<std::int64_t>& violations_ns,
                                      std::int64_t end_ns);

}  // namespace lockmark::check
