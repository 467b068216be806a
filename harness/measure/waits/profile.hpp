// The wait profile of a run: how the response time of its attempts divides into four parts.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace lockmark::waits {

enum class part : std::uint8_t {
  queued,     // the attempt had no client or pooled connection yet
  held,       // another client held the key
  releasing,  // that client's release was in progress
  free,       // nobody held the key, but the attempt was not granted
};
inline constexpr std::array all_parts{part::queued, part::held, part::releasing, part::free};

constexpr std::string_view name_of(part p) {
  constexpr std::array names{"queued", "held", "releasing", "free"};
  return names.at(static_cast<std::size_t>(p));
}

// The summed times of some attempts. A sampled attempt stands for several, so all are real numbers.
struct split {
  double attempts = 0;
  std::array<double, all_parts.size()> ns{};

  double& operator[](part p) { return ns[static_cast<std::size_t>(p)]; }
  double operator[](part p) const { return ns[static_cast<std::size_t>(p)]; }
  double total_ns() const { return ns[0] + ns[1] + ns[2] + ns[3]; }
  double in_calls_ns() const { return (*this)[part::free] + (*this)[part::releasing]; }
  double share(part p) const { return total_ns() > 0 ? (*this)[p] / total_ns() : 0; }

  void add(const split& other, double times = 1) {
    attempts += other.attempts * times;
    for (std::size_t i = 0; i < ns.size(); ++i) ns[i] += other.ns[i] * times;
  }
};

struct key_wait {
  std::uint32_t key = 0;
  std::uint64_t attempts = 0;
  std::int64_t wait_ns = 0;     // without the time in the backlog
  std::int64_t blocked_ns = 0;  // the part of it in which the key was held or being released
};

// One client's use of a key. Steps that have not happened yet have the time `open`.
struct turn {
  static constexpr std::int64_t open = INT64_MAX;

  std::uint32_t key = 0;
  std::uint32_t client = 0;
  std::int64_t granted_ns = 0;
  std::int64_t release_sent_ns = open;
  std::int64_t release_ended_ns = open;
};

struct slow_attempt {
  std::uint32_t key = 0;
  std::uint32_t client = 0;
  std::int64_t due_ns = 0;
  std::int64_t began_ns = 0;
  std::int64_t ended_ns = 0;
  bool granted = false;
  split parts{};
  std::uint64_t other_grants = 0;  // of its key, while it waited
  std::vector<turn> turns{};       // the latest of those that overlap it, in order
};

// The clients of one key at one moment.
struct key_queue {
  std::uint32_t key = 0;
  std::vector<std::uint32_t> holders{};
  std::vector<std::uint32_t> releasers{};
  std::vector<std::uint32_t> waiters{};
};

// Whether long waits for a free key end just after their process releases another key. See
// coupling_meter.hpp.
struct coupling {
  // The releases just before the grant, less those in a control period.
  struct excess {
    double sum = 0;
    double squares = 0;

    void add(double weighted) {
      sum += weighted;
      squares += weighted * weighted;
    }
    bool is_beyond_chance() const;
  };
  // The sums for one width of the window before the grant. Each wait is weighted by its length.
  struct window {
    double weight = 0;
    double with_release = 0;  // the weight of the waits that have a release in the window
    excess over_after;
    excess over_earlier;
  };
  static constexpr std::int64_t narrowest_ns = 250'000;
  static constexpr std::size_t widths = 8;  // each is twice the previous one
  static constexpr std::int64_t width_ns(std::size_t index) { return narrowest_ns << index; }

  std::array<window, widths> windows{};
  double long_wait_ns = 0;  // including the waits that were not examined

  struct finding {
    double wait_ns = 0;       // the estimated time in waits that such a release ended
    std::int64_t lag_ns = 0;  // the grant follows the release within this time
  };
  // Nothing unless the excess is large and far beyond chance.
  std::optional<finding> found() const;
};

// What a dead client may have left on a key. See dead_claims.hpp.
enum class claim : std::uint8_t { permit, place };

// The part of the `free` time in which such a claim may have kept the waiters out.
struct wait_behind_dead {
  double ns = 0;  // of all waiters together
  std::int64_t from_ns = 0;
  std::int64_t until_ns = 0;
};

struct profile {
  static constexpr std::size_t most_keys = 5;

  // The attempts by response time, in 16 classes for each power of two.
  std::vector<split> by_length;
  // The attempts that met a holder, their `free` time, and the hand-offs among which it is spread.
  double contended = 0;
  double handoff_ns = 0;
  double handoffs = 0;
  // The `queued` time in a pool during which the key was not available anyway.
  double blocked_in_pool_ns = 0;
  waits::coupling coupling;
  // The keys that attempts asked for after their first one. `contended` counts each key.
  double further_keys = 0;
  // For a mix: the time that all waiters together spent behind the holders of each operation.
  std::vector<double> held_by_operation_ns;

  wait_behind_dead dead_holders;
  wait_behind_dead dead_waiters;

  std::vector<key_wait> keys;        // those with the most waiting, in that order
  std::optional<slow_attempt> slow;  // within 10 % of the longest wait
  std::vector<key_queue> at_end;     // the most crowded keys when the window ended

  void add(const split& attempt, std::int64_t response_ns, double weight);
  split all() const;
  // The slowest 1 % of the attempts, and at least one.
  split slowest() const;

  // The sums as one list of numbers, for an agent that checks its own keys.
  std::vector<double> sums() const;
  // Throws std::runtime_error if the list is not from sums().
  void add_sums(const std::vector<double>& other);
};

}  // namespace lockmark::waits
