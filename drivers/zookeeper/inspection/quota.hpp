// Parses the quotas that ZooKeeper stores under /zookeeper/quota. Opens no connection.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace lockmark::zookeeper {

struct quota_usage {
  std::uint64_t used = 0;
  std::optional<std::uint64_t> soft{};
  std::optional<std::uint64_t> hard{};
};

struct quota {
  std::string path{};  // of the subtree that it limits; empty if there is no quota
  quota_usage nodes{};
  quota_usage bytes{};
  bool readable = true;  // false: an ACL hides the quota
};

// Parses the data of the nodes zookeeper_limits and zookeeper_stats, which look like
// "count=-1,bytes=-1=;countHardLimit=100". A negative or malformed value counts as not set.
quota parse_quota(std::string path, std::string_view limits, std::string_view stats);

}  // namespace lockmark::zookeeper
