// Reads the causes of latency in a Redis server from INFO and SLOWLOG.
//
// Redis runs all commands on one thread, so a slow command, a fork or an expiry cycle stalls every
// client. The command statistics show a slow command that no lock uses. The slow log also shows a
// script, and the rare slow calls of a command that is usually fast.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "drivers/redis/protocol/resp.hpp"
#include "harness/server_work.hpp"

namespace lockmark::redis {

void report_info(std::string_view info, std::string_view commandstats, const std::string& server,
                 server_counters& to);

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
