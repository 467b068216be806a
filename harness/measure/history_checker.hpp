// Reads the merged history of a run and derives everything that depends on the order of events:
// exclusion, tokens, lost updates, hand-off, fairness, the wait profile, and the time integral of
// clients in flight.
//
// Exclusion, tokens and lost updates are checked over the whole history; the figures come from the
// measured window. One thread.
//
// If the sample of keys shrinks, everything that needs the order of a key's events covers only the
// remaining keys. Grants, gaps and the results of each client still count every attempt.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "harness/api/features.hpp"
#include "harness/base/key_space.hpp"
#include "harness/base/stats/fairness.hpp"
#include "harness/base/stats/histogram.hpp"
#include "harness/measure/check/aftermath.hpp"
#include "harness/measure/check/blocked_keys.hpp"
#include "harness/measure/check/client_map.hpp"
#include "harness/measure/check/exclusion.hpp"
#include "harness/measure/check/exposure.hpp"
#include "harness/measure/check/guard.hpp"
#include "harness/measure/check/handoff.hpp"
#include "harness/measure/check/key_sample.hpp"
#include "harness/measure/check/lost_update.hpp"
#include "harness/measure/check/overwrites.hpp"
#include "harness/measure/check/token_order.hpp"
#include "harness/measure/check/unserved_interval.hpp"
#include "harness/measure/gap_finder.hpp"
#include "harness/measure/pacer.hpp"
#include "harness/measure/phases.hpp"
#include "harness/measure/unchecked_attempts.hpp"
#include "harness/measure/waits/profiler.hpp"
#include "harness/measure/waits/wait_graph.hpp"

namespace lockmark::check {
class unserved_log;
}

namespace lockmark::run {

// How much of a run was checked.
struct coverage {
  // When the checker first dropped keys, and when it dropped the last ones.
  std::optional<std::int64_t> narrowed_ns;
  std::optional<std::int64_t> stopped_ns;

  std::uint64_t dropped_keys = 0;  // not counting those that remained until `stopped_ns`
  // These two include the warm-up.
  std::uint64_t checked_grants = 0;
  std::uint64_t unchecked_grants = 0;
  double key_time_share = 1;           // the mean share of the keys that was checked in the window
  std::int64_t gap_resolution_ns = 0;  // shorter gaps between grants may be missing

  bool is_partial() const { return narrowed_ns.has_value(); }
  double grant_share() const {
    const auto all = static_cast<double>(checked_grants + unchecked_grants);
    return all > 0 ? static_cast<double>(checked_grants) / all : 1;
  }

  // Adds the coverage of another checker. A key counts as dropped if either one has dropped it.
  void merge(const coverage& other) {
    const auto keep_earlier = [](auto& ours, const auto& theirs) {
      if (theirs && (!ours || *theirs < *ours)) ours = theirs;
    };
    keep_earlier(narrowed_ns, other.narrowed_ns);
    keep_earlier(stopped_ns, other.stopped_ns);
    dropped_keys = std::max(dropped_keys, other.dropped_keys);
    checked_grants += other.checked_grants;
    unchecked_grants += other.unchecked_grants;
    gap_resolution_ns = std::max(gap_resolution_ns, other.gap_resolution_ns);
  }
};

struct findings {
  run::coverage coverage;
  std::uint64_t certain_violations = 0;
  std::uint64_t possible_violations = 0;
  std::vector<check::violation> violations;  // the first ones in full
  std::vector<check::overlap> overlaps;      // the first 10,000 certain ones
  check::holds_of_key first_holds;           // of the window, of one key
  check::holds_of_key violation_holds;       // around the first violation, unless among those
  // All grants, including those before the window, and the keys wanted in vain; if requested.
  std::vector<check::grant_stamp> grant_stamps;
  std::vector<check::unserved_key> unserved;
  std::vector<check::suspect_key> suspects;  // may be locked without a holder; after finish()
  std::uint64_t stale_tokens = 0;
  std::uint64_t lost_updates = 0;
  check::overwrite_counts overwrites;
  std::optional<check::guard_counts> guard;  // of a job with a guarded resource
  std::uint64_t orphaned = 0;                // holds whose client died
  std::int64_t longest_orphaned_ns = 0;      // from such a death to the next grant of the key
  std::uint64_t transfers = 0;               // changes of owner in the whole history
  std::uint64_t chances = 0;        // at which a wrong grant would have been seen; see exposure
  std::uint64_t lasting_holds = 0;  // during which others could have been answered

  // In the window:
  std::uint64_t grants = 0;    // optimistic: commits
  std::int64_t held_ns = 0;    // sum over keys of the time with a holder
  std::int64_t handed_ns = 0;  // sum of all hand-offs and idle times before its grants
  std::int64_t idle_while_wanted_ns = 0;
  stats::histogram transfer;
  stats::histogram self_reacquire;
  stats::fairness_totals fairness;
  std::vector<std::uint64_t> grants_by_client;
  stats::client_outcomes::summary clients;  // of attempts that count; after finish()
  std::int64_t longest_gap_ns = 0;          // without a grant on any key
  std::int64_t gap_began_ns = 0;
  std::vector<gap> gaps;         // the 32 longest
  double clients_in_flight = 0;  // mean, from the stamps; 0 without a finished window
  double in_flight_area_ns = 0;  // its integral over the window so far
  waits::profile waits;

  waits::deadlocks deadlocks;                       // in the whole history
  std::int64_t last_end_ns = 0;                     // of any attempt with events
  std::vector<check::unserved_interval> intervals;  // after finish()
};

class history_checker {
 public:
  struct shape {
    std::size_t keys = 1;
    std::size_t hot_keys = 0;  // as in key_sample
    std::size_t clients = 1;
    std::uint32_t clients_per_instance = 1;
    std::size_t competitors = 1;  // for each key
    features lock_has;
    std::uint32_t holders = 1;                    // of a key at once; 0: any number
    const check::clock_errors* clocks = nullptr;  // of the clients; null: they share one
    bool mixes_readers = false;                   // with writers, of whom one holds a key
    bool keeps_grants = false;                    // for jobs with faults, to find the next grant

    // Receives the keys that may have left data on the servers. Null for a small key space.
    key_set* dirty = nullptr;
    bool all_keys_dirty = false;  // even after a confirmed release
    std::function<void(const finished_attempt&)> on_attempt{};

    std::uint32_t steps = 1;  // the most keys of one attempt
    std::size_t operations = 1;
    std::int64_t least_deadlock_ns = 0;  // see wait_graph
    std::int64_t retry_pause_ns = 0;     // these two as in unserved_log
    bool hides_retries = false;
    std::int64_t lease_ns = INT64_MAX;
    std::int64_t expiry_ns = 0;  // config::job::shortest_expiry()
    bool guards_rows = false;
  };
  history_checker(const shape& s, const window& w);
  ~history_checker();

  // The next event, in order of time. Returns whether its attempt began on a checked key, or for
  // an attempt with steps, whether its key is checked.
  bool see(const check::event& e);
  // Attempts that have no events, at any time before finish().
  void add(const unchecked_attempts& totals);

  // Stops checking the keys from this rank on, after the last event seen.
  [[gnu::noinline]] void narrow(std::uint64_t limit);
  const check::key_sample& sample() const { return sample_; }

  // No further events. `end_ns`: the end of the run.
  void finish(std::int64_t end_ns);

  check::lost_updates& updates() { return updates_; }
  // So far; complete after finish().
  std::uint64_t violations_so_far() const { return exclusion_.certain(); }
  std::uint64_t transfers_so_far() const { return exclusion_.transfers(); }
  const run::coverage& coverage_so_far() const { return found_.coverage; }
  // `added_until_ns`: how far the unchecked attempts of all workers have been added.
  findings result(std::int64_t added_until_ns = window::never) const;

 private:
  struct attempt;

  template <check::event_kind Kind>
  bool see_usual(check::event e);
  bool see_any(const check::event& e);
  void check_event(const check::event& e);
  void began(const check::event& e);
  void ended(const check::event& e);
  void granted(const check::event& e);
  void released(const check::event& e);
  void died(const check::event& e);
  void refused(const check::event& e);
  void check_grant(const check::event& e);
  void drop(std::size_t seat);
  void count(const check::event& e, bool checked);
  double weight_of(const check::event& e) const;
  void count_outcome(const check::event& e);
  void report(const attempt& a, std::int64_t took_ns, bool granted, bool refused = false) const;
  void count_grant(const check::event& e, bool checked);
  double key_time_share() const;
  [[gnu::noinline]] void forget_idle_keys();
  [[gnu::noinline]] void cross_edges(std::int64_t at_ns);
  void end_of_window(std::int64_t at_ns);
  void count_wait(std::uint32_t client, std::int64_t until_ns);
  void change_in_flight(std::int64_t at_ns, int by);
  void integrate_until(std::int64_t at_ns);

  struct attempt {
    std::int64_t began_ns = 0;
    std::int64_t due_ns = 0;  // its intended start
    bool open = false;
    bool began_checked = true;
  };
  // A client's latest use of a key in one step of its attempts.
  struct key_use {
    std::uint64_t token = 0;  // of its grant
    std::uint32_t key = 0;
    std::uint8_t step = 0;
    bool waiting = false;
    bool holding = false;
  };
  key_use& use_of(const check::event& e) { return uses_.at_seat_of(e); }
  check::event last_event(std::size_t seat, std::int64_t at_ns) const;
  void end_open_attempts(std::int64_t end_ns);

  struct dropping {
    std::int64_t at_ns = 0;
    std::uint64_t keys = 0;
  };

  const window& window_;
  const shape shape_;
  check::key_sample sample_;
  check::key_sample last_sample_;  // the last one that was not empty
  std::vector<dropping> droppings_;
  const check::shared_keys keys_;
  const check::shared_clients clients_;
  const std::unique_ptr<check::unserved_log> unserved_;
  check::exclusion exclusion_;
  check::exposure exposure_;
  check::token_order tokens_;
  check::lost_updates updates_;
  check::handoffs handoffs_;
  waits::profiler waits_;
  check::blocked_keys blocked_;
  std::optional<check::grant_log> log_;
  std::optional<check::overwrites> overwrites_;
  check::key_map<std::optional<stats::key_fairness>> fairness_;
  check::client_map<attempt> attempts_;     // the latest of each client
  check::client_map<key_use> uses_;         // by seat
  std::optional<waits::wait_graph> graph_;  // only if attempts take several keys
  stats::client_outcomes outcomes_;
  gap_finder gaps_;
  findings found_;

  std::int64_t in_flight_ = 0;
  std::int64_t integrated_until_ns_ = 0;
  __int128 in_flight_area_ns_ = 0;
  check::key_times before_window_;
  std::int64_t seen_until_ns_ = 0;
  bool in_window_ = false;
  bool past_window_ = false;
};

}  // namespace lockmark::run
