// The thresholds for unserved intervals, their excuses and the final probe.
#pragma once

#include <cstddef>
#include <cstdint>

namespace lockmark::check {

// A shorter wait for a free key may be a lost race or a hiccup, and is not recorded.
inline constexpr std::int64_t prompt_ns = 100'000'000;
// Shorter intervals happen on healthy systems, through garbage collection or a lost packet. This is
// just below the default wait timeout, so one attempt that waits in vain for a free key is enough.
inline constexpr std::int64_t least_unserved_ns = 900'000'000;
// Intervals that end just when a lease expires are no accident, so their sum needs only this much.
inline constexpr std::int64_t least_leaked_ns = 500'000'000;
// If a lock refuses free keys for another reason, some intervals end with a lease by chance. So
// leaks are named only if they explain this many times as much as they leave unexplained.
inline constexpr std::int64_t leak_dominance = 2;
// Attempts that do not wait run no stopwatch. This many in a row count for the time between them.
inline constexpr double least_denials = 3;
// An acquire and a hand-off together take at most as long as this many releases.
inline constexpr std::int64_t releases_per_handoff = 8;
// The grant after an expiry is off by the calls that took and released the key, and by its own.
inline constexpr std::int64_t calls_per_expiry = 3;

// A lottery lets a client miss this many turns once in 500 million times.
inline constexpr std::int64_t most_missed_turns = 20;
// A starving client may make only one long attempt, so its time counts as denials.
inline constexpr std::int64_t starving_ns_per_denial = 1'000'000'000;
// The share of runs in which a streak of lost races may be called starvation by chance.
inline constexpr double false_alarms_per_run = 0.001;
// The usual and the longest time for which a library sleeps between two tries.
inline constexpr std::int64_t assumed_hidden_pause_ns = 250'000'000;
inline constexpr std::int64_t longest_hidden_pause_ns = 3'000'000'000;

// The time that clients get after a fault to notice that it is over, and to connect again.
inline constexpr std::int64_t reconnect_ns = 3'000'000'000;
// A lease can end if it is shorter than this many network delays, which a late renewal may take.
inline constexpr std::int64_t delays_per_renewal = 5;
// Errors that are closer together than this belong to one episode.
inline constexpr std::int64_t episode_gap_ns = 1'500'000'000;
// A call in doubt may still reach the server this long after its client gave up.
inline constexpr std::int64_t latest_arrival_ns = 60'000'000'000;

// The longest intervals that are kept for each scope, and the findings that a run lists.
inline constexpr std::int64_t most_unserved_intervals = 4096;
inline constexpr std::size_t most_progress_findings = 20;

}  // namespace lockmark::check
