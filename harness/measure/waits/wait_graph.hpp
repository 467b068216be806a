// Finds clients that wait for each other's keys in a cycle.
//
// A client waits for one key at a time, so a cycle can close only when a client that holds keys
// starts to wait. The graph then follows the holders of that key, and the keys that they wait for.
// A lock is blocked by any one holder that is itself blocked, and a semaphore only if all are.
//
// Inexact clocks, or locks that refuse at once, can show a cycle in which nobody really waits. So a
// cycle counts only if the server aborts one of its clients, or if it lasts for a while.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "harness/measure/check/history.hpp"
#include "harness/measure/check/key_map.hpp"

namespace lockmark::waits {

struct deadlock {
  // Each client waits for the key that the next one holds, and the last for that of the first.
  struct member {
    std::uint32_t client = 0;
    std::uint32_t holds = 0;
    std::uint32_t awaits = 0;
  };
  std::int64_t at_ns = 0;
  std::vector<member> members;
};

struct deadlocks {
  std::uint64_t cycles = 0;
  deadlock shortest;  // the first of those with the fewest clients
};

class wait_graph {
 public:
  // `permits`: the holders that a key can have at once; 0: any number. `least_wait_ns`: how long a
  // cycle must last if it ends with a refusal.
  wait_graph(std::size_t clients, std::uint32_t permits, std::int64_t least_wait_ns,
             const check::shared_keys& keys = SIZE_MAX)
      : permits_(permits), least_wait_ns_(least_wait_ns), clients_(clients), holders_(keys) {}

  // The events are in order of time.
  void see(const check::event& e);

  const deadlocks& found() const { return found_; }

 private:
  struct holder {
    std::uint32_t client = 0;
    bool shared = false;
  };
  struct suspected_cycle {
    deadlock cycle;
    bool is_over = false;
    bool is_counted = false;
  };
  struct client_state {
    bool waits = false;
    bool shared = false;
    std::uint32_t key = 0;
    std::uint64_t visited_in = 0;  // the latest search that reached it
    std::shared_ptr<suspected_cycle> suspected;
  };

  void search_from(const check::event& began);
  bool leads_to(std::uint32_t client, std::uint32_t start, std::vector<std::uint32_t>& path);
  bool has_way_out(std::uint32_t client);
  void end_wait(const check::event& e, std::int64_t least_ns);

  const std::uint32_t permits_;
  const std::int64_t least_wait_ns_;
  std::vector<client_state> clients_;
  check::key_map<std::vector<holder>> holders_;
  std::vector<std::uint32_t> path_;  // of the current search
  std::uint64_t searches_ = 0;
  deadlocks found_;
};

}  // namespace lockmark::waits
