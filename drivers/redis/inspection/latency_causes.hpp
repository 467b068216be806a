// Reads the causes of latency in a Redis server from INFO and SLOWLOG.
//
// Redis runs all commands on one thread, so a slow command, a fork or an expiry cycle stalls every
// client. The command statistics show a slow command that no lock uses. The slow log also shows a
// script, and the rare slow calls of a command that is usually fast.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "drivers/redis/protocol/resp.hpp"
#include "harness/api/server_work.hpp"

namespace lockmark::redis {

// `own_commands`: the commands of the run's lock, in lower case. The statistics do not say who sent
// a command, so only the slow log can attribute one of these to another client.
void report_info(std::string_view info, std::string_view commandstats,
                 const std::set<std::string>& own_commands, const std::string& server,
                 server_counters& to);

// The time for which the thread that runs commands has been busy. Nothing if INFO does not show it.
std::optional<std::uint64_t> main_thread_busy_us(std::string_view info);

// The CPU time of the whole process, and the bytes that it has received.
void report_process(std::string_view info, const std::string& address, server_counters& to);

// Adds up one server's expiry cycles that ran until their time limit, over several readings.
//
// Redis runs a long cycle `hz` times a second, and short ones between commands. It reports only
// the time of all cycles, and how many of either kind reached their limit. The two limits then
// determine how many were long.
class expiry_totals {
 public:
  // `effort`: the setting active-expire-effort, or 0 if it is unknown.
  void add(std::string_view info, std::uint64_t effort);
  void report(const std::string& server, server_counters& to) const;

 private:
  std::uint64_t last_cycles_ = 0;
  std::uint64_t last_us_ = 0;
  std::uint64_t last_keys_ = 0;
  server_work long_{.name = "the removal of expired keys"};
  server_work short_{.name = "the removal of expired keys between commands"};
};

// Adds up the entries of one server's slow log over several readings. Keeps no argument.
class slow_log_totals {
 public:
  // `log`: the reply to SLOWLOG GET, which may be an error.
  void add(const reply& log);
  void report(const std::string& server, server_counters& to) const;

 private:
  std::int64_t last_id_ = -1;
  std::map<std::string, server_work> by_command_;
};

}  // namespace lockmark::redis
