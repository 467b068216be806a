// Finds the processes of this machine that belong to a run: lockmark, its descendants, and servers
// and agents that someone else started. It does not measure them.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/config/target.hpp"
#include "harness/measure/proc_files.hpp"

namespace lockmark::run {

// The parts of a target that locate its servers.
struct server_location {
  std::string scheme;
  std::vector<config::host_port> hosts{};
};

using process_table = std::map<int, process_stat>;  // by process id

// The numbered entries of a folder such as /proc or /proc/PID/task. Empty if it cannot be read.
std::vector<int> numbered_entries(const std::filesystem::path& folder);

process_table read_process_table(const std::filesystem::path& proc);

// Those of the `roots` that are in the table, and their descendants.
std::set<int> with_descendants(const process_table& all, const std::set<int>& roots);

// The run consists of these processes and their descendants. Returns nothing if this machine cannot
// be judged: the load comes from agents and nothing of the run is here, or a server on a loopback
// address is invisible, so that its CPU time would count as that of other programs.
std::optional<std::set<int>> find_run_roots(const std::filesystem::path& proc, int self,
                                            const server_location& servers, bool has_agents);

}  // namespace lockmark::run
