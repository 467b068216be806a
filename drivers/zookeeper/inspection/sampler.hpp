// Identifies the ZooKeeper server that a connection reaches; see drivers/cluster_watch.hpp.
//
// An ensemble has no id, so a survey opens sessions that look for the run's marker after a sync.
// A session costs two writes, so other samples use only the four-letter word srvr.
#pragma once

#include <string>

#include "drivers/cluster_watch.hpp"
#include "drivers/zookeeper/connection/servers.hpp"

namespace lockmark::zookeeper {

class sampler final : public server_sampler {
 public:
  static constexpr cluster_rules rules{
      .clients = on_read_only::reconnect,
      .evidence = "a node created on one is missing on another",
      .remedy = "Use only the servers of one ensemble, which must have a quorum"};

  // `where` must outlive this.
  sampler(loop& l, const servers& where, std::string root, std::string marker);

  task<server_sample> sample(sample_request request) override;

 private:
  task<void> ask_role(const servers& one, server_sample& result, time_point deadline);
  task<void> look_for_marker(const servers& one, server_sample& result, time_point deadline);

  loop& loop_;
  const servers& where_;
  const std::string root_;
  const std::string marker_;
};

}  // namespace lockmark::zookeeper
