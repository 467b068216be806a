// Gives deploy/local the local servers of every backend.
#include "deploy/local/servers.hpp"
#include "deploy/local/versions.hpp"
#include "drivers/backends.hpp"

namespace lockmark::local {

std::vector<topology> topologies() {
  std::vector<topology> all;
  for (const auto servers : backends::each<&backend::local_servers>) {
    for (const topology& t : servers().topologies) all.push_back(t);
  }
  return all;
}

server_kind servers_of(std::string_view topology) {
  const auto servers = backends::of<&backend::local_servers>(kind_of(topology));
  return servers ? servers() : server_kind{};
}

}  // namespace lockmark::local
