// Identifies the MySQL server that a new connection reaches; see drivers/sql/sampler.hpp.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "drivers/mysql/inspection/inspector.hpp"
#include "drivers/sql/sampler.hpp"

namespace lockmark::mysql {

// Tells the id of the server that an open connection reaches, and whether it is writable.
task<server_sample> sample_connection(loop& l, connection& c, time_point deadline);

struct server_visit {
  server_visit(loop& l, const endpoint& where) : way(servers{.hosts = {where}}), server(l, way) {}
  connection& link() { return server.link(); }

  route way;
  inspector server;
};

class sampler final : public sql::basic_sampler<endpoint, server_visit> {
 public:
  static constexpr cluster_rules rules{
      .clients = on_read_only::try_next_host,
      .evidence = "each accepts writes, and they do not replicate synchronously",
      .remedy =
          "Use an address that leads only to the primary, or list the servers in the URL and turn "
          "read_only on for all but one"};

  sampler(loop& l, std::vector<endpoint> hosts, std::string prefix);

  // True if the account has an hourly quota.
  bool is_costly() const override { return metered_; }

 private:
  task<keep> examine(server_visit& here, server_sample& found, sample_request request) override;
  void change_claim() override;
  task<bool> find_cluster(connection& c, server_sample& found, sample_request request);
  task<void> find_group(connection& c, server_sample& found, time_point deadline);
  task<bool> claim(connection& c, server_sample& found, time_point deadline);

  const std::string prefix_;
  std::string claim_name_;
  std::set<std::string> grouped_;     // ids of servers in a group of writers
  std::set<std::string> ungrouped_;   // ids of servers that are the only writer of their cluster
  std::set<std::string> front_ends_;  // ids of servers that share user locks, as TiDB's do
  bool quotas_read_ = false;
  bool metered_ = false;
};

}  // namespace lockmark::mysql
