// Counts how the attempts of a run ended.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

namespace lockmark::run {

// Every counted attempt ends as exactly one of the first eight.
enum class counter : std::uint8_t {
  granted,            // optimistic: committed
  refused_busy,       // refused before the wait time-out, and not retried
  refused_deadline,   // not granted within the wait time-out
  refused_conflict,   // optimistic: lost to other clients until the wait time-out
  unavailable,        // no server was reachable within the wait time-out
  doubt_deadline,     // sent, never answered
  doubt_lost,         // sent, then the connection was lost or the client threw an exception
  in_flight_at_end,   // still waiting when the run was over
  dropped,            // open loop: due, but the backlog was full; not an attempt
  tries,              // calls of acquire, including refused ones of polling locks
  release_not_owner,  // the lock was gone when its holder released it
  release_doubt,
  release_unavailable,
  renewals,
  renewals_lost,    // the lease could not be extended: the hold continued without the lock
  renewals_late,    // after the lease could have ended; includes those of a lock's own watchdog
  broken_promises,  // a nested acquire or release that the lock refused
  holds_stopped,    // by a careful holder, before its work was done
};

// Sums, codecs, saved files, the summary of a run and the metrics all iterate over `counter_table`.
struct counter_info {
  counter id;
  std::string_view name;      // in run.json and timeline.jsonl
  std::string_view phrase{};  // follows the count in the summary of a run; empty: not listed
  // If set, the counter is exported as the metric lockmark_NAME_total with this description.
  const char* help = nullptr;
};

// New counters go at the end.
inline constexpr auto counter_table = std::to_array<counter_info>({
    {counter::granted, "granted"},
    {counter::refused_busy, "refused_busy", "refused before the timeout"},
    {counter::refused_deadline, "refused_deadline", "timed out"},
    {counter::refused_conflict, "refused_conflict", "lost to conflicts"},
    {counter::unavailable, "unavailable", "reached no server"},
    {counter::doubt_deadline, "doubt_deadline", "in doubt (no reply)"},
    {counter::doubt_lost, "doubt_lost", "in doubt (failed with an error)"},
    {counter::in_flight_at_end, "in_flight_at_end", "still waiting at the end"},
    {counter::dropped, "dropped", "dropped because no client was free",
     "Scheduled attempts that were dropped because the backlog was full."},
    {counter::tries, "tries", "", "Acquire calls, including each retry of a polling lock."},
    {counter::release_not_owner, "release_not_owner", "lost the lock before release"},
    {counter::release_doubt, "release_doubt", "got an error or no reply on release"},
    {counter::release_unavailable, "release_unavailable", "failed to release"},
    {counter::renewals, "renewals"},
    {counter::renewals_lost, "renewals_lost", "failed to renew"},
    {counter::renewals_late, "renewals_late", "renewed late",
     "Renewals made when the lease may already have expired."},
    {counter::broken_promises, "broken_promises", "refused on re-entry"},
    {counter::holds_stopped, "holds_stopped", "stopped holding early"},
});

constexpr std::span<const counter_info> counters_through(counter last) {
  return std::span(counter_table).first(static_cast<std::size_t>(last) + 1);
}
constexpr std::span<const counter_info> counters_after(counter c) {
  return std::span(counter_table).subspan(counters_through(c).size());
}

class tally {
 public:
  std::uint64_t& operator[](counter c) { return counts_[static_cast<std::size_t>(c)]; }
  std::uint64_t operator[](counter c) const { return counts_[static_cast<std::size_t>(c)]; }

  tally& operator+=(const tally& other) {
    for (std::size_t i = 0; i < counts_.size(); ++i) counts_[i] += other.counts_[i];
    return *this;
  }

  // These two count the calls that reached no server, or ended in doubt.
  std::uint64_t failed_attempts() const {
    return (*this)[counter::unavailable] + (*this)[counter::doubt_deadline] +
           (*this)[counter::doubt_lost];
  }
  std::uint64_t failed_releases() const {
    return (*this)[counter::release_doubt] + (*this)[counter::release_unavailable];
  }
  // Attempts that ended without the lock, whatever the reason.
  std::uint64_t not_granted() const { return attempts() - (*this)[counter::granted]; }

  // Attempts whose outcome came from the lock itself.
  std::uint64_t answered() const {
    return (*this)[counter::granted] + (*this)[counter::refused_busy] +
           (*this)[counter::refused_deadline] + (*this)[counter::refused_conflict];
  }

  // The attempts that were due, whether they were made or dropped.
  std::uint64_t due() const { return attempts() + (*this)[counter::dropped]; }

  std::uint64_t attempts() const {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i <= static_cast<std::size_t>(counter::in_flight_at_end); ++i) {
      sum += counts_[i];
    }
    return sum;
  }

 private:
  std::array<std::uint64_t, counter_table.size()> counts_{};
};

}  // namespace lockmark::run
