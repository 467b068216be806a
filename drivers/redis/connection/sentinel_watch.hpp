// Lets sessions follow a failover that leaves the old primary running, as SENTINEL FAILOVER does.
// Their commands keep succeeding there, so no error makes them ask the sentinels.
//
// Redisson asks a sentinel once a second (SentinelConnectionManager, scanInterval), so its
// instances switch at different times within that second. Here each session also has its own
// schedule, but all sessions of a loop share one connection and at most ten requests a second.
#pragma once

#include <map>
#include <memory>
#include <mutex>

#include "drivers/redis/connection/topology_cache.hpp"
#include "harness/base/async/scope.hpp"

namespace lockmark::redis {

inline constexpr duration redisson_scan_interval = std::chrono::seconds{1};
// Stands in for a subscription to +switch-master, as Jedis has.
inline constexpr duration shortest_scan_interval = std::chrono::milliseconds{100};

class sentinel_watch {
 public:
  // `where` must outlive this.
  sentinel_watch(loop& l, const target& where, duration interval);

  // Updates the primary in `follower` until remove().
  void add(topology_cache& follower, const instance& who);
  // Removing the last follower stops the watch for good.
  task<void> remove(topology_cache& follower);
  bool has_stopped() const { return stopped_; }

 private:
  struct schedule {
    time_point next_scan;
    host_port told;
  };

  task<void> run();
  task<std::optional<host_port>> ask();

  loop& loop_;
  const target& where_;
  const duration interval_;
  traffic uncounted_;
  link sentinel_;
  std::size_t failures_ = 0;  // selects the sentinel
  std::map<topology_cache*, schedule> followers_;
  scope background_;
  signal stop_;
  bool stopped_ = false;
};

// The watches of one run, by loop. Shared by all threads.
class sentinel_watches {
 public:
  std::shared_ptr<sentinel_watch> on(loop& l, const target& where, duration interval);

 private:
  std::mutex mutex_;
  std::map<const loop*, std::weak_ptr<sentinel_watch>> all_;
};

}  // namespace lockmark::redis
