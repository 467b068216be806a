// Asks the sentinels, or the seed nodes of a Cluster, which servers are the primaries. Unlike a
// client, it does not rely on the first reply.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "drivers/redis/connection/dialer.hpp"
#include "drivers/redis/protocol/cluster_map.hpp"

namespace lockmark::redis {

// The reply of one sentinel or node.
struct topology_report {
  host_port from;
  std::map<std::string, host_port> primaries;  // by part, as in cluster_status
  cluster_map slots;                           // of a Cluster

  // Null if no primary serves the key.
  const host_port* primary_of(std::string_view key) const;
};

class primary_poll {
 public:
  // `where` and `dial` must outlive this.
  primary_poll(loop& l, const target& where, dialer& dial) : loop_(l), where_(where), dial_(dial) {}

  // Both throw no_server if there is no reply. Asks each address `rounds` times.
  task<void> ask_all(unsigned rounds, time_point deadline);
  // Asks the next address, and all of them unless it confirms a unanimous result.
  task<void> update(time_point deadline);

  // The replies of the last ask_all(), ordered by sender.
  const std::vector<topology_report>& reports() const { return reports_; }
  // The most common reply. After a tie, the previous one stays.
  const topology_report& accepted() const { return accepted_; }
  bool is_unanimous() const;

 private:
  task<std::vector<endpoint>> sources(time_point deadline);
  task<void> ask_each(std::vector<endpoint> all, unsigned rounds, time_point deadline);
  task<void> collect(endpoint source, unsigned rounds, time_point deadline);
  task<std::optional<topology_report>> ask(endpoint source, time_point deadline);

  loop& loop_;
  const target& where_;
  dialer& dial_;
  std::vector<topology_report> reports_;
  topology_report accepted_;
  std::string bad_reply_;  // why a server that accepted the login gave no report
  std::size_t turn_ = 0;
};

}  // namespace lockmark::redis
