// How much storage a server used when the current command first looked. All runs of a command
// share one budget on a server, including the runs that a gate makes in other processes.
#pragma once

#include <cstdint>
#include <string>

namespace lockmark {

// The baseline of a server that the command has started itself, and that needs no budget.
inline constexpr std::int64_t temporary_storage = -1;

// Returns `used` of the command's first call for this server, usually its "host:port".
std::int64_t storage_baseline(const std::string& server, std::int64_t used);

// NAME=VALUE for a child process that belongs to the same command.
std::string storage_baseline_variable();

}  // namespace lockmark
