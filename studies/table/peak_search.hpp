// Finds the number of clients with which a lock has the most TPS.
//
// TPS rises with the clients, levels off, and may fall again. The search climbs that curve in short
// trials, by factors of four from the job's own number, until the best trial has a neighbor on each
// side. If the slopes leave room for a higher TPS between two trials, it also tries that gap. The
// table then measures the winner again, because the best of several noisy trials is too high.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "harness/job/job.hpp"
#include "harness/output/rows/row.hpp"

namespace lockmark::cli {

// The search tries powers of two in this range.
inline constexpr std::uint64_t fewest_peak_clients = 4;
inline constexpr std::uint64_t first_peak_clients = 64;
inline constexpr std::uint64_t most_peak_clients = 1024;

// In order of their clients.
using peak_trials = std::span<const report::peak_trial>;

report::peak_trial trial_of(const report::row& run);

// Whether the number of clients is all that decides the job's load.
bool is_searchable(const config::job& job);
// On the user's server, more clients are tried only if they need no more connections.
std::uint64_t most_clients_for(const config::job& job, bool is_local);

// Nothing if the search has ended. `fewer_first`: more clients need more connections, which are
// slow to open and seldom help.
std::optional<std::uint64_t> next_trial(peak_trials trials, std::uint64_t most_clients,
                                        bool fewer_first);
std::uint64_t best_clients(peak_trials trials);

// The job settings of a trial or a measurement. `usual` is the job without them.
std::vector<std::string> peak_settings(const config::job& usual, std::uint64_t clients,
                                       bool is_trial);

// Why the server may be faster than the row shows, or nothing if it was the limit. `beyond` is of
// the next trial with more clients, which may have met a limit that the row just avoids.
std::optional<message> doubt_about_peak(const report::row& peak,
                                        const report::utilization& beyond = {});

}  // namespace lockmark::cli
