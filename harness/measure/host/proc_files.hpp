// Parsers for the files in /proc that describe CPU use. They read no files themselves, and return
// nothing for text in another format.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace lockmark::run {

// The unit of the times in /proc/stat and /proc/PID/stat. USER_HZ is 100 on x86-64 and arm64.
inline constexpr double proc_tick_s = 0.01;

struct process_stat {
  std::string name;  // at most 15 characters
  int parent = 0;
  double cpu_s = 0;           // of all its threads, including those that have ended
  double children_cpu_s = 0;  // of the descendants that it has reaped
  int threads = 0;
};
// /proc/PID/stat
std::optional<process_stat> parse_process_stat(std::string_view text);

struct thread_times {
  double running_s = 0;
  double waiting_s = 0;  // ready to run, but without a core
};
// /proc/PID/task/TID/schedstat. A kernel that does not collect these times writes only zeros.
std::optional<thread_times> parse_schedstat(std::string_view text);

struct core_times {
  int cores = 0;
  double tasks_s = 0;  // user, nice and system
  double rest_s = 0;   // idle, I/O wait, interrupts and steal
};
// /proc/stat: the sum over those of the `wanted` cores that it lists.
std::optional<core_times> parse_core_times(std::string_view text, const std::set<int>& wanted);

struct listening_socket {
  std::uint16_t port = 0;
  std::uint64_t inode = 0;
};
// One line of /proc/net/tcp or tcp6. Nothing if the socket is in another state.
std::optional<listening_socket> parse_listening_socket(std::string_view line);

// The whole text as a number that is not negative.
std::optional<std::int64_t> parse_proc_number(std::string_view text, int base = 10);

}  // namespace lockmark::run
