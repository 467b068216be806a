// The contract of an external client that runs whole cycles of acquire, hold and release by itself.
// See docs/reference/adapter-cycles.md.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "harness/api/driver.hpp"

namespace lockmark {

struct cycle_plan {
  bool is_open = false;  // the clients share one queue of cycles, which have due times
  duration lease{};
  duration grace{};
  // Row n has the pauses after n + 1 failed tries, and the last row repeats.
  std::vector<std::vector<duration>> retry_pauses{};
};

struct planned_cycle {
  std::uint64_t id = 0;
  std::uint32_t client = 0;  // in a closed plan
  duration think{};          // in a closed plan: since the end of the client's previous cycle
  time_point due{};          // in an open plan
  std::uint32_t key = 0;
  duration hold{};
  duration wait{};
  bool shared = false;
  std::uint8_t operation = 0;  // not sent to the client
};

// What happens to the cycles that were sent earlier.
enum class cycle_order : std::uint8_t {
  go_on,
  discard,  // those that have not started are skipped
  hurry,    // the others also cut their holds and retries short
};

struct cycle_event {
  // In the order of the protocol's numbers.
  enum class type : std::uint8_t { start, granted, failed, gave_up, releasing, released, skipped };

  type what = type::start;
  std::uint32_t client = 0;
  time_point at{};
  std::uint64_t value = 0;              // start and skipped: the cycle's id; granted: the token
  outcome<nothing> ending = nothing{};  // of failed and released
  std::string error{};                  // the library's exception, without secrets
};

struct cycle_report {
  // A lock whose `releasing` event has not been reported was still held at this time. An event with
  // an earlier timestamp may follow, but its client then did nothing further until this time.
  time_point until{};
  std::vector<cycle_event> events{};
};

// Both calls throw no_server if the client dies, breaks the protocol or misses the limit. Events
// are valid: each cycle is started or skipped once, and each client's events are in order.
class cycle_session {
 public:
  cycle_session() = default;
  cycle_session(const cycle_session&) = delete;
  cycle_session& operator=(const cycle_session&) = delete;
  cycle_session(cycle_session&&) = delete;
  cycle_session& operator=(cycle_session&&) = delete;
  virtual ~cycle_session() = default;

  // Called once, first.
  virtual task<void> start(cycle_plan plan, time_point limit) = 0;

  // Queues the cycles, and returns the events since the previous call without waiting for more.
  virtual task<cycle_report> exchange(std::span<const planned_cycle> cycles, cycle_order order,
                                      time_point limit) = 0;
};

}  // namespace lockmark
