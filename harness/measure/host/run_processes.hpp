// Finds the processes of this machine that belong to a run: lockmark, its descendants, and servers
// and agents that someone else started. It does not measure them.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "harness/job/target/target.hpp"
#include "harness/measure/host/proc_files.hpp"

namespace lockmark::run {

struct server_program {
  std::string name;        // of the process
  std::string argument{};  // a part of its command line, if the name is not enough
};

// A port does not lead to every process of a target. Other users' sockets cannot be inspected, and
// the target does not list replicas or the servers behind a proxy or a container's published port.
struct server_location {
  std::vector<host_port> hosts{};
  std::vector<server_program> programs{};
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
