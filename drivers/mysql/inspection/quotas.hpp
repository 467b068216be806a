// An account's hourly quotas. Once one is used up, the server refuses every client of the account
// for the rest of the hour. Servers do not report how much is left, so a run may use half.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "drivers/mysql/inspection/inspector.hpp"
#include "harness/api/server_admin.hpp"

namespace lockmark::mysql {

inline constexpr std::string_view queries_per_hour = "MAX_QUERIES_PER_HOUR";
inline constexpr std::string_view updates_per_hour = "MAX_UPDATES_PER_HOUR";
inline constexpr std::string_view connections_per_hour = "MAX_CONNECTIONS_PER_HOUR";

struct hourly_quota {
  std::string_view name;  // one of the above
  std::uint64_t limit = 0;

  std::uint64_t budget() const { return limit / 2; }
};
using hourly_quotas = std::vector<hourly_quota>;

// The quotas of the current account. No value if the server does not show them.
task<std::optional<hourly_quotas>> read_quotas(inspector& server, time_point deadline);

// Stops a run at its budget. It reads the server's global counters, which include other clients
// and are therefore an upper bound. For an account without quotas, only the first check queries.
class quota_watch {
 public:
  task<quota_status> check(inspector& server, time_point deadline);

 private:
  bool started_ = false;
  hourly_quotas quotas_;
};

}  // namespace lockmark::mysql
