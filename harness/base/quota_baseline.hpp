// How much of a server's quota was used when the current command first looked. All runs of a
// command share one budget on a server, including the runs that a gate makes in other processes.
#pragma once

#include <cstdint>
#include <string>

namespace lockmark {

// The baseline of a server that the command has started itself, and that needs no budget.
inline constexpr std::int64_t temporary_server = -1;

// Returns `used` of the command's first call for this name, usually a "host:port".
std::int64_t quota_baseline(const std::string& quota, std::int64_t used);

// NAME=VALUE for a child process that belongs to the same command.
std::string quota_baseline_variable();

}  // namespace lockmark
