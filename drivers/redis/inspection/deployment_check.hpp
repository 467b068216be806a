// Checks that one deployment (an address, a primary under Sentinel, or a Cluster) is a single
// writable store, and names its primaries. Also checks that several deployments are independent.
#pragma once

#include <string>
#include <vector>

#include "drivers/redis/connection/connection.hpp"
#include "drivers/redis/inspection/primary_poll.hpp"
#include "drivers/redis/inspection/server_census.hpp"
#include "harness/api/server_admin.hpp"

namespace lockmark::redis {

class deployment_check {
 public:
  // `where` must outlive this. Test keys start with `key`.
  deployment_check(loop& l, const target& where, std::string key)
      : loop_(l),
        where_(where),
        key_(std::move(key)),
        dial_(l, where),
        census_(l, dial_, key_),
        poll_(l, where, dial_) {}

  // Throws no_server.
  task<cluster_status> inspect(inspection depth, time_point deadline);

  // Why one connection cannot list and remove all keys; empty if it can. Throws no_server.
  task<std::string> obstacle_to_cleaning(time_point deadline);

  // The run id of the server at a single address; empty if it is unknown.
  std::string run_id() const;
  // Why the last connection failed.
  const std::string& failure() const { return dial_.failure(); }

 private:
  task<cluster_status> inspect_address(inspection depth, time_point deadline);
  task<cluster_status> inspect_announced(inspection depth, time_point deadline);
  task<cluster_status> compare_reports(time_point deadline);
  task<cluster_status> inspect_primary(host_port primary, std::string key, time_point deadline);
  cluster_status judge(const server_census& census, const std::string& subject) const;

  loop& loop_;
  const target& where_;
  const std::string key_;
  dialer dial_;
  server_census census_;  // of a single address
  std::string primary_;   // the same
  primary_poll poll_;     // of Sentinel or a Cluster
  time_point agreed_at_{};
};

// Keeps the first defect and the first reason for doubt.
void merge_into(cluster_status& all, const cluster_status& part);

// The defect of a target that lists these two deployments.
cluster_status not_independent(const std::string& one, const std::string& other);

// Writes a key through each connection and looks for it through the others, with only SET and DEL.
// The keys start with `stem`.
task<cluster_status> check_independence(loop& l, std::vector<connection*> deployments,
                                        std::string stem, time_point deadline);

}  // namespace lockmark::redis
