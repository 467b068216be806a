#include "deploy/local/roles.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <sstream>

#include "deploy/local/ask.hpp"
#include "deploy/local/error.hpp"
#include "deploy/local/probe.hpp"
#include "deploy/local/servers.hpp"
#include "deploy/local/versions.hpp"
#include "harness/base/glob.hpp"

namespace lockmark::local {
namespace {

enum class role { none, leads, follows };

// "*2\r\n$9\r\n127.0.0.1\r\n$4\r\n6379\r\n", or "*-1\r\n"
verdict judge_address(std::string_view answer) {
  if (answer.starts_with("*-1") || answer.starts_with("-")) return verdict::not_yet;
  return std::count(answer.begin(), answer.end(), '\n') == 5 ? verdict::ready : verdict::more;
}

bool is(const cluster_info& cluster, std::string_view kind) {
  return kind_of(cluster.topology).starts_with(kind);
}

// "etcd-3" is an ensemble, but "etcd-tls" is a single server.
bool is_ensemble(std::string_view topology) {
  const std::string kind = kind_of(topology);
  const auto dash = kind.find('-');
  return dash != kind.npos && kind.substr(dash) != "-tls";
}

role role_of(const cluster_info& cluster, const server_info& server) {
  const server_kind kind = servers_of(cluster.topology);
  if (!matches_any(kind.with_followers, kind_of(cluster.topology))) return role::leads;
  const std::optional<bool> leads = kind.leads(cluster, server);
  return !leads ? role::none : *leads ? role::leads : role::follows;
}

// The port of the master according to a sentinel; 0: none. A master that was cut off or is paused
// may still consider itself one.
int agreed_master(const cluster_info& cluster) {
  for (const server_info& server : cluster.servers) {
    if (serves(server)) continue;
    const std::string said = answer_of(
        {"SENTINEL GET-MASTER-ADDR-BY-NAME lockmark\r\n", judge_address}, server.port, patience);
    if (said.size() < 4) continue;
    const auto begin = said.rfind('\n', said.size() - 3) + 1;
    int port = 0;
    std::from_chars(said.data() + begin, said.data() + said.size(), port);
    if (port != 0) return port;
  }
  return 0;
}

std::vector<std::string> with_role(const cluster_info& cluster, role wanted) {
  std::vector<std::string> names;
  for (const server_info& server : cluster.servers) {
    if (serves(server) && role_of(cluster, server) == wanted) names.push_back(server.name);
  }
  return names;
}

const server_info* at_port(const cluster_info& cluster, int port) {
  const auto found = std::ranges::find(cluster.servers, port, &server_info::port);
  return found == cluster.servers.end() ? nullptr : &*found;
}

// "SLOT", "FIRST-LAST" or, for a slot that is migrating, "[...]".
bool covers(const std::string& range, int slot) {
  int first = -1;
  const char* const end = range.data() + range.size();
  const auto [rest, error] = std::from_chars(range.data(), end, first);
  if (error != std::errc{}) return false;
  int last = first;
  if (rest != end && *rest == '-') std::from_chars(rest + 1, end, last);
  return first <= slot && slot <= last;
}

// True if at least one server accepted it.
bool set_replication(const cluster_info& cluster, bool flows) {
  const auto replicate = servers_of(cluster.topology).replicate;
  bool any = false;
  for (const server_info& server : cluster.servers) {
    if (replicate != nullptr && serves(server)) any = replicate(cluster, server, flows) || any;
  }
  return any;
}

}  // namespace

bool serves(const server_info& server) {
  return !server.name.starts_with("sentinel");
}

bool is_follower(const cluster_info& cluster, const server_info& server) {
  return role_of(cluster, server) == role::follows;
}

const server_info* find_server(const cluster_info& cluster, const std::string& name) {
  const auto found = std::ranges::find(cluster.servers, name, &server_info::name);
  return found == cluster.servers.end() ? nullptr : &*found;
}

std::string first_of(const std::vector<std::string>& names) {
  return names.empty() ? std::string{} : names.front();
}

std::vector<std::string> leaders(const cluster_info& cluster) {
  if (is(cluster, "redis-sentinel")) {
    const server_info* agreed = at_port(cluster, agreed_master(cluster));
    if (agreed != nullptr) return {agreed->name};
  }
  return with_role(cluster, role::leads);
}

std::vector<std::string> followers(const cluster_info& cluster) {
  return with_role(cluster, role::follows);
}

std::string owner_of(const cluster_info& cluster, std::string_view key) {
  for (const server_info& server : cluster.servers) {
    const std::string slot_line =
        answer_of({fmt::format("CLUSTER KEYSLOT {}\r\n", key), judge_line}, server.port, patience);
    if (!slot_line.starts_with(":")) continue;
    const int slot = std::stoi(slot_line.substr(1));
    for (const cluster_node& node : nodes_told_by(server)) {
      const bool serves_it = node.is("master") && !node.is("fail") &&
                             std::ranges::any_of(node.slots, [slot](const auto& range) {
                               return covers(range, slot);
                             });
      const server_info* owner = serves_it ? at_port(cluster, node.port) : nullptr;
      if (owner != nullptr) return owner->name;
    }
  }
  return {};
}

bool can_partition(std::string_view topology) {
  return servers_of(topology).can_partition && is_ensemble(topology);
}

bool elects_leader(std::string_view topology) {
  return servers_of(topology).elects_leader && is_ensemble(topology);
}

bool has_replicas(std::string_view topology) {
  return matches_any(servers_of(topology).replicated, kind_of(topology));
}

promotion fail_over(const cluster_info& cluster, std::string_view key) {
  if (!has_replicas(cluster.topology)) {
    throw start_error(fmt::format("{} has no replica to promote", cluster.topology));
  }
  return servers_of(cluster.topology).fail_over(cluster, key);
}

void cut_replication(const cluster_info& cluster) {
  if (!set_replication(cluster, false))
    throw start_error(fmt::format("could not stop replication in {}", cluster.topology));
}

void mend_replication(const cluster_info& cluster) {
  if (!set_replication(cluster, true))
    throw start_error(fmt::format("could not resume replication in {}", cluster.topology));
}

}  // namespace lockmark::local
