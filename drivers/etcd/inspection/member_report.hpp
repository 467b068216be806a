// The known facts about one member of a cluster.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include "drivers/etcd/connection/messages.hpp"

namespace lockmark::etcd {

struct member_report {
  std::string address;    // "host:port"
  std::string failure{};  // why there is no connection to it; empty if there is one
  member_status status{};
  // Revisions since the database size last changed. etcd commits in batches, so the size lags.
  revision uncommitted = 0;
  alarms raised{};
  std::optional<std::int64_t> clock_s{};  // the member's own, since 1970
  std::uint32_t max_streams = std::numeric_limits<std::uint32_t>::max();
  bool issues_jwts = false;
  bool is_grpc_proxy = false;
  // The bytes in use when the command began, and how many it may add. See with_budgets().
  double used_at_start = 0;
  std::optional<double> budget{};

  // False if neither the Status call nor /metrics is available.
  bool has_status() const { return !status.version.empty(); }
};

}  // namespace lockmark::etcd
