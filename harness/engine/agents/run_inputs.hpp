// Everything on the coordinator's machine that the participants of a run need: files, and servers
// that only this machine can reach.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "harness/job/target/target.hpp"

namespace lockmark::agents {

inline constexpr std::size_t max_files_in_set = 1'000;
inline constexpr std::uint64_t max_adapter_bytes = std::uint64_t{256} << 20U;
// The converted form of a trace takes 16 bytes per request. No set of files may be larger.
inline constexpr std::uint64_t max_trace_bytes = std::uint64_t{4} << 30U;

struct sent_file {
  std::filesystem::path source;
  std::string name;  // relative to the set's folder on the agent
};

// Files that an agent stores together in one folder.
struct file_set {
  std::string purpose;           // for errors, such as "the adapter my_lock.py"
  std::vector<sent_file> files;  // the first one is the file that the job names
  std::uint64_t max_bytes = 0;
  bool is_adapter = false;
  bool is_secret = false;  // its only file may contain passwords, so agents keep it in memory
  // For a credential, instead of `files`: its current text. Agents ask for it throughout the run.
  // Called on any thread, and must not throw. Empty text keeps the agents' copy.
  std::function<std::string()> credential{};
};

// A loopback address or a Unix socket of the coordinator's machine.
struct endpoint {
  host_port address;
  // As in PostgreSQL: the host is the socket's folder, and the port selects the file in it.
  bool is_socket_folder = false;

  // REQUIRES: address.is_unix_socket().
  std::string socket_path() const;
  bool operator==(const endpoint&) const = default;
};

struct participant_target {
  std::string url;                  // with its password
  std::vector<endpoint> endpoints;  // those of its servers or proxies that are local
};

// The texts may contain the placeholder of a set in `files`, which each agent replaces with a path.
struct run_inputs {
  std::vector<participant_target> targets;  // by participant
  std::map<std::string, std::string> options;
  std::string trace_spool;
  std::vector<file_set> files;
  // The servers announce their own addresses, so relays should use the same port numbers.
  bool keeps_ports = false;
  // Why agents on other machines cannot use this target. Empty if they can.
  std::string relay_problem;
};

// Stands for the first file of run_inputs::files[set]. It is valid in any part of a URL.
std::string placeholder(std::size_t set);

// Replaces the placeholder of each set with `paths[set]`.
std::string with_paths(std::string text, const std::vector<std::string>& paths);

// Whether `name` is a relative path without empty, "." or ".." components.
bool is_safe_name(std::string_view name);

}  // namespace lockmark::agents
