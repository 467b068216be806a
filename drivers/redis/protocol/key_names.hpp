// Builds the names of a run's keys, and recognizes them among the keys of other applications.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace lockmark::redis {

// "lockmark:<run>:<key>". The job's prefix goes before it.
std::string lock_key(const std::string& run, const std::string& key);

// The key, and the channel, that mark a run as in progress.
std::string marker_name(const std::string& prefix, const std::string& run);

// The start of the temporary keys of a cluster inspection.
std::string inspection_key(const std::string& prefix, const std::string& run);

// A temporary key for wall_clock::set().
std::string clock_key(const std::string& lock, const std::string& owner);

// A pattern for SCAN or an ACL that matches exactly `text`.
std::string escape_glob(std::string_view text);

// Whether Redisson's helper keys are in the Cluster slot of their lock with this prefix.
bool keeps_slot(std::string_view prefix);

// The id of the run that created `key` under `prefix`, as a part of `key`; nothing for other keys.
std::optional<std::string_view> run_of_key(std::string_view key, std::string_view prefix);

}  // namespace lockmark::redis
