// Identifies the PostgreSQL server that a new connection reaches; see drivers/cluster_watch.hpp.
#pragma once

#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "drivers/cluster_watch.hpp"
#include "drivers/postgres/connection/route.hpp"
#include "drivers/sql/pool_walk.hpp"

namespace lockmark::postgres {

// Tells the id of the server that an open connection reaches, and whether it is writable.
task<server_sample> sample_connection(connection& c, time_point deadline);

class sampler final : public server_sampler {
 public:
  static constexpr cluster_rules rules{
      .clients = on_read_only::try_next_host,
      .evidence = "each is a primary",
      .remedy =
          "Use an address that leads only to the primary, or list the primary and its standbys in "
          "the URL"};

  sampler(loop& l, std::vector<endpoint> hosts, const names& run);

  task<server_sample> sample(sample_request request) override;
  task<void> end_survey() override;

  std::vector<host_port> addresses() const;

 private:
  struct visit {
    visit(loop& l, const endpoint& at) : where(at), server(l, sent) {}
    ~visit() { server.quit(); }
    connection& link() { return server; }
    endpoint where;
    traffic sent;
    connection server;
  };

  task<server_sample> sample_once(sample_request request);
  task<bool> claim(connection& c, server_sample& found, time_point deadline);

  loop& loop_;
  const std::vector<endpoint> hosts_;
  std::int64_t claim_id_;
  lock_claims claims_;
  sql::pool_walk<visit> pool_;
  std::list<visit> holders_;  // of the claim, one on each server
};

}  // namespace lockmark::postgres
