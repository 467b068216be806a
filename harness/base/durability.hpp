// The values of the fact "server.durability". Results store them, so only this file reads them.
#pragma once

#include <string>
#include <string_view>

namespace lockmark::durability {

// With the following values, a write waits for the disk.
inline constexpr std::string_view each_commit = "each commit";
// Crash recovery still rolls back the transactions that are missing from an unsynced binary log.
inline constexpr std::string_view redo_log_only = "each commit (redo log only)";
// Follows "all but N s": a commit waits for the binary log, but recovery does not replay that log.
inline constexpr std::string_view binary_log_synced = " (binary log synced)";
inline constexpr std::string_view each_change = "each change";
// The server's default, if lockmark could not observe a sync.
inline constexpr std::string_view each_change_assumed = "each change (assumed)";
// The server does not sync while it writes a snapshot or rewrites its log.
inline constexpr std::string_view except_while_saving = "each change (except while saving)";

// The server never syncs.
inline constexpr const char* left_to_kernel = "as the kernel writes";
// Followed by the time whose writes a crash may lose, such as "1 s".
inline constexpr std::string_view all_but = "all but ";
inline constexpr std::string_view all_but_a_second = "all but 1 s";

// Whatever the server's settings are, because its files are on tmpfs.
inline constexpr std::string_view in_memory = "none (in memory)";

inline bool syncs_commits(std::string_view value) {
  return value == each_commit || value == redo_log_only || value.ends_with(binary_log_synced);
}

inline bool syncs_changes(std::string_view value) {
  return value == each_change || value == each_change_assumed || value == except_while_saving;
}

// A stored value as tables show it.
inline std::string for_people(const std::string& value) {
  if (value.starts_with(all_but)) return "may lose " + value.substr(all_but.size());
  return value == left_to_kernel ? "no fsync" : value;
}

}  // namespace lockmark::durability
