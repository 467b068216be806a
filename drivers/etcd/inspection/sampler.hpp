// Identifies the etcd member that a connection reaches; see drivers/cluster_watch.hpp.
//
// Clusters that were restored from one data directory, or started with the same flags, have the
// same cluster id. A survey therefore also looks for the run's marker with a linearizable read.
#pragma once

#include <list>
#include <memory>
#include <string>

#include "drivers/cluster_watch.hpp"
#include "drivers/etcd/connection/channel.hpp"

namespace lockmark::etcd {

class sampler final : public server_sampler {
 public:
  static constexpr cluster_rules rules{
      .clients = on_read_only::fail,
      .evidence = "their cluster ids differ, or a key written to one is missing on another",
      .remedy = "Use only the voting members of one cluster",
      .has_lasting_id = true};

  sampler(loop& l, std::string url, std::string marker);

  task<server_sample> sample(sample_request request) override;
  // A login costs the server a bcrypt hash.
  bool is_costly() const override { return !where_.user.empty(); }

  // Must be called last if sample() was called.
  task<void> close();

 private:
  struct source {
    std::string address;
    std::size_t host = 0;
    servers where;  // with one host
    std::shared_ptr<channel> to{};
  };

  source& source_for(const sample_request& request);

  loop& loop_;
  const std::string url_;
  const servers where_;
  const std::string marker_;
  scope tasks_;
  traffic uncounted_;
  std::list<source> sources_;
};

}  // namespace lockmark::etcd
