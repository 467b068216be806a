#include "deploy/local/topology.hpp"

#include <fmt/format.h>

#include <random>

#include "deploy/local/error.hpp"
#include "deploy/local/server_settings.hpp"
#include "deploy/local/servers.hpp"
#include "deploy/local/versions.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::local {

topology find_topology(std::string_view name) {
  if (const auto plain = without_settings(name); plain != name) {
    return with_settings(find_topology(plain), name);
  }
  if (name.find('@') != name.npos) return topology_of_version(name, servers_folder());
  const std::vector<topology> all = topologies();
  const auto found = std::ranges::find(all, name, &topology::name);
  if (found != all.end()) return *found;
  throw start_error(
      fmt::format("unknown local topology '{}'; choose one of {} (other server versions: {})", name,
                  joined(all, &topology::name), joined(known_versions(), &server_version::name)));
}

std::vector<peer_way> peer_ways(const std::vector<server_spec>& servers) {
  std::vector<peer_way> all;
  for (const server_spec& from : servers) {
    for (const server_spec& to : servers) {
      if (from.name == to.name) continue;
      for (const int port : to.peer_ports) all.push_back({from.name, to.name, port});
    }
  }
  return all;
}

std::string addresses_of(std::span<const server_spec> servers) {
  return joined(servers, [](const auto& s) { return fmt::format("127.0.0.1:{}", s.port); }, ",");
}

// 24 of 62 characters: 142 bits.
std::string random_password() {
  constexpr std::string_view letters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  std::random_device random;
  std::uniform_int_distribution<std::size_t> any(0, letters.size() - 1);
  std::string password;
  while (password.size() < 24) password += letters[any(random)];
  return password;
}

command sync_data_directory(const site& where, const std::string& server) {
  const std::string data = (where.folder(server) / "data").string();
  return {fmt::format("sync the data directory of {}", server),
          {where.program("sync", "coreutils"), "--file-system", data}};
}

std::filesystem::path site::log(std::string_view server) const {
  return directory / fmt::format("{}.log", server);
}

}  // namespace lockmark::local
