// Turns a series of cluster inspections into events: failovers and defects.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "harness/api/server_admin.hpp"
#include "harness/base/messages/messages.hpp"

namespace lockmark::housekeeping {

struct cluster_change {
  std::string kind;  // "failover", "split_target" or "read_only"
  message what;
  // The change happened between these two times.
  time_point after{};
  time_point before{};
  // The servers of a failover, or why the target is split or read-only.
  std::string old_primary{};
  std::string new_primary{};
  std::string reason{};
};

class cluster_log {
 public:
  // Adds the result of an inspection that lasted from `began` to `ended`.
  void add(const cluster_status& status, time_point began, time_point ended);

  // The changes since the previous call. Each defect is reported once.
  std::vector<cluster_change> take_changes() { return std::exchange(changes_, {}); }

  // Whether the latest inspection found a split target.
  bool is_split() const { return is_split_; }
  // The reason of the latest split, even if it is over; empty if there was none.
  const std::string& split_reason() const { return split_reason_; }

 private:
  struct sighting {
    std::string server;
    time_point at{};
  };

  void record(cluster_change change);

  std::map<std::string, sighting> primaries_;  // by part
  std::set<std::string> reported_defects_;
  std::vector<cluster_change> changes_;
  time_point inspected_at_ = time_point::max();
  bool is_split_ = false;
  std::string split_reason_;
};

}  // namespace lockmark::housekeeping
