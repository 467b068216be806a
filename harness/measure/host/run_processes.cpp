#include "harness/measure/host/run_processes.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <fstream>
#include <string_view>

#include "harness/base/files.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::run {
namespace {

std::string command_line_of(const std::filesystem::path& proc, int pid) {
  return readable_text(proc / std::to_string(pid) / "cmdline");
}

bool is_server_program(const std::filesystem::path& proc, int pid, std::string_view name,
                       const std::vector<server_program>& programs) {
  return std::ranges::any_of(programs, [&](const server_program& p) {
    return p.name == name && command_line_of(proc, pid).find(p.argument) != std::string::npos;
  });
}

bool is_agent_program(const std::filesystem::path& proc, int pid, std::string_view name) {
  if (!name.starts_with("lockmark")) return false;
  const std::string line = command_line_of(proc, pid);
  const auto words = split(line, '\0');
  return words.size() > 1 && words[1] == "agent";
}

bool is_on_this_machine(const host_port& h) {
  return h.is_unix_socket() || h.host == "localhost" || h.host.starts_with("127.") ||
         h.host == "::1" || h.host == "0.0.0.0";
}

// The sockets that listen on the ports of `hosts`, as the links in /proc/PID/fd name them.
std::set<std::string> sockets_listening_for(const std::filesystem::path& proc,
                                            const std::vector<host_port>& hosts) {
  std::set<std::string> links;
  if (hosts.empty()) return links;
  for (const char* table : {"net/tcp", "net/tcp6"}) {
    std::ifstream in(proc / table);
    std::string line;
    std::getline(in, line);
    while (std::getline(in, line)) {
      const auto socket = parse_listening_socket(line);
      if (!socket) break;  // the kernel lists listening sockets first
      if (std::ranges::count(hosts, socket->port, &host_port::port) == 0) continue;
      links.insert(fmt::format("socket:[{}]", socket->inode));
    }
  }
  return links;
}

// Removes the sockets that the process has open, and returns whether there were any.
bool remove_sockets_of(const std::filesystem::path& proc, int pid, std::set<std::string>& sockets) {
  if (sockets.empty()) return false;
  const std::size_t before = sockets.size();
  const std::filesystem::path folder = proc / std::to_string(pid) / "fd";
  for (const int fd : numbered_entries(folder)) {
    std::error_code ignored;
    sockets.erase(std::filesystem::read_symlink(folder / std::to_string(fd), ignored).string());
    if (sockets.empty()) break;
  }
  return sockets.size() < before;
}

// The servers outside `own`. Nothing if there are none, and none inside it either.
std::optional<std::set<int>> find_server_processes(const std::filesystem::path& proc,
                                                   const process_table& all,
                                                   const std::set<int>& own,
                                                   const server_location& servers) {
  std::set<std::string> sockets = sockets_listening_for(proc, servers.hosts);
  std::set<int> found;
  for (const int pid : own) {
    if (remove_sockets_of(proc, pid, sockets) && sockets.empty()) return found;
  }
  for (const auto& [pid, process] : all) {
    // With socket activation, init holds the socket, and every program descends from it.
    const bool listens = pid != 1 && remove_sockets_of(proc, pid, sockets);
    if (listens || is_server_program(proc, pid, process.name, servers.programs)) found.insert(pid);
  }
  return found.empty() ? std::nullopt : std::optional{found};
}

}  // namespace

std::vector<int> numbered_entries(const std::filesystem::path& folder) {
  std::vector<int> numbers;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    const auto number = parse_proc_number(entry->path().filename().native());
    if (number) numbers.push_back(static_cast<int>(*number));
  }
  return numbers;
}

process_table read_process_table(const std::filesystem::path& proc) {
  process_table all;
  for (const int pid : numbered_entries(proc)) {
    auto process = parse_process_stat(readable_text(proc / std::to_string(pid) / "stat"));
    if (process) all.emplace(pid, std::move(*process));
  }
  return all;
}

std::set<int> with_descendants(const process_table& all, const std::set<int>& roots) {
  std::set<int> found;
  // A child can have a lower id than its parent, so one pass may not be enough.
  for (bool has_grown = true; has_grown;) {
    has_grown = false;
    for (const auto& [pid, process] : all) {
      if (!roots.contains(pid) && !found.contains(process.parent)) continue;
      has_grown |= found.insert(pid).second;
    }
  }
  return found;
}

std::optional<std::set<int>> find_run_roots(const std::filesystem::path& proc, int self,
                                            const server_location& servers, bool has_agents) {
  const process_table all = read_process_table(proc);
  if (!all.contains(self)) return std::nullopt;
  std::set<int> roots;
  for (const auto& [pid, process] : all) {
    if (has_agents && is_agent_program(proc, pid, process.name)) roots.insert(pid);
  }
  const bool has_local_server = std::ranges::any_of(servers.hosts, is_on_this_machine);
  if (has_agents && roots.empty() && !has_local_server) return std::nullopt;
  auto found = find_server_processes(proc, all, with_descendants(all, {self}), servers);
  if (!found && has_local_server) return std::nullopt;
  if (found) roots.merge(*found);
  roots.insert(self);
  return roots;
}

}  // namespace lockmark::run
