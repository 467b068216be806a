// The interface between this folder and the local servers of each backend, in drivers/NAME/local.
#pragma once

#include <span>

#include "deploy/local/roles.hpp"
#include "deploy/local/topology.hpp"

namespace lockmark::local {

struct server_counter;  // state_counts.hpp
struct setting_rules;   // server_settings.hpp

// The local servers of one backend.
struct server_kind {
  std::vector<topology> topologies{};
  // The topologies of a downloaded version (versions.hpp), if they differ.
  std::vector<topology> of_versions{};
  void (*count)(server_counter&) = nullptr;
  // Globs of the topologies that have followers, and whether a server of one leads now. `leads`
  // returns nothing if the server does not reply.
  std::string_view with_followers{};
  std::optional<bool> (*leads)(const cluster_info&, const server_info&) = nullptr;
  // The topologies whose replicas can be promoted and cut off. `replicate` tells one server to stop
  // or resume replication, and returns whether it did.
  std::string_view replicated{};
  promotion (*fail_over)(const cluster_info&, std::string_view key) = nullptr;
  bool (*replicate)(const cluster_info&, const server_info&, bool flows) = nullptr;
  // For its topologies of several servers. See roles.hpp.
  bool elects_leader = false;
  bool can_partition = false;
  const setting_rules* settings = nullptr;  // null: its servers take no settings
};

// Empty if the topology belongs to no backend. drivers/local_servers.cpp defines this function and
// topologies().
server_kind servers_of(std::string_view topology);

// "127.0.0.1:6379,127.0.0.1:6380": where clients find them.
std::string addresses_of(std::span<const server_spec> servers);

// Letters and digits only, so that it needs no escaping in SQL or in a URL.
std::string random_password();

// Dirty pages left from creating a server's data directory must not be written back during a run.
command sync_data_directory(const site& where, const std::string& server);

}  // namespace lockmark::local
