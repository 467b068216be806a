// Identifies the PostgreSQL server that a new connection reaches; see drivers/sql/sampler.hpp.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "drivers/postgres/connection/route.hpp"
#include "drivers/sql/sampler.hpp"

namespace lockmark::postgres {

// Tells the id of the server that an open connection reaches, and whether it is writable.
task<server_sample> sample_connection(connection& c, time_point deadline);

struct server_visit {
  server_visit(loop& l, endpoint at) : where(std::move(at)), server(l, sent) {}
  ~server_visit() { server.quit(); }
  connection& link() { return server; }

  endpoint where;
  traffic sent;
  connection server;
};

class sampler final : public sql::basic_sampler<endpoint, server_visit> {
 public:
  static constexpr cluster_rules rules{
      .clients = on_read_only::try_next_host,
      .evidence = "each is a primary",
      .remedy =
          "Use an address that leads only to the primary, or list the primary and its standbys in "
          "the URL"};

  sampler(loop& l, std::vector<endpoint> hosts, const names& run);

 private:
  task<keep> examine(server_visit& here, server_sample& found, sample_request request) override;
  void change_claim() override;
  task<bool> claim(connection& c, server_sample& found, time_point deadline);

  std::int64_t claim_id_;
};

}  // namespace lockmark::postgres
