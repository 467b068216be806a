// Common to the topologies of Redis.
#pragma once

#include "deploy/local/servers.hpp"

namespace lockmark::local {

plan redis_sentinel(site& where);  // redis_sentinel.cpp
plan redis_cluster(site& where);   // redis_cluster.cpp
plan redis_clusters(site& where);  // the same
plan redis_tls(site& where);       // redis_tls.cpp

// A Redis that listens on loopback and persists nothing; ready at PONG. The topology appends its
// own settings to `argv`.
server_spec redis_server(site& where, const std::string& name);

// A configuration file, which precedes the settings in `argv`.
void give_configuration(server_spec& server, const site& where, const std::string& text);

// The AUTH command for a local target, or nothing if it needs none.
std::string redis_login(const std::string& url);

// redis-cli, as a step of a plan.
command redis_command(site& where, std::string purpose, int port, std::vector<std::string> words);

promotion redis_fail_over(const cluster_info& cluster, std::string_view key);
bool redis_replicate(const cluster_info& cluster, const server_info& server, bool flows);

extern const setting_rules redis_setting_rules;  // redis_settings.cpp

}  // namespace lockmark::local
