#include "deploy/local/leader_crash.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "deploy/local/ask.hpp"
#include "deploy/local/roles.hpp"
#include "deploy/local/versions.hpp"

namespace lockmark::local {
namespace {

// Sentinels that split their votes try again after 10 s.
constexpr std::chrono::seconds takeover_limit{60};

// The number of replicas for which a sentinel reports this value of a field.
std::size_t replicas_with(const server_info& sentinel, std::string_view name,
                          std::string_view value) {
  const auto judge = [](std::string_view reply) {
    return reply.ends_with("+PONG\r\n") ? verdict::ready : verdict::more;
  };
  const std::string reply =
      answer_of({"SENTINEL REPLICAS lockmark\r\nPING\r\n", judge}, sentinel.port, patience);
  const std::string pair = fmt::format("\n{}\r\n${}\r\n{}\r\n", name, value.size(), value);
  std::size_t count = 0;
  for (auto at = reply.find(pair); at != reply.npos; at = reply.find(pair, at + 1)) ++count;
  return count;
}

// A Redis master comes back as a master. Every sentinel or node must know its successor by then,
// or it would send clients to the wrong server.
bool knows_successor(const cluster_info& cluster, const server_info& asked,
                     const server_info& killed) {
  if (asked.name == killed.name) return true;
  if (!serves(asked)) {
    return replicas_with(asked, "port", std::to_string(killed.port)) == 1;
  }
  if (kind_of(cluster.topology) != "redis-cluster") return true;
  return std::ranges::any_of(nodes_told_by(asked), [&killed](const cluster_node& node) {
    return node.port == killed.port && node.slots.empty();
  });
}

bool is_replaced(const cluster_info& cluster, const server_info& killed) {
  return !leaders(cluster).empty() &&
         std::ranges::all_of(cluster.servers, [&](const server_info& asked) {
           return knows_successor(cluster, asked, killed);
         });
}

// Only a replica that is in sync, and that the voters know to be healthy, can be promoted.
bool is_ready_to_promote(const cluster_info& cluster, const server_info& asked,
                         std::size_t replicas) {
  if (!serves(asked)) {
    return replicas_with(asked, "flags", "slave") == replicas &&
           replicas_with(asked, "master-link-status", "ok") == replicas;
  }
  if (!answers({"INFO replication\r\n", judge_replication}, asked.port, patience)) return false;
  if (kind_of(cluster.topology) != "redis-cluster") return true;
  const std::vector<cluster_node> nodes = nodes_told_by(asked);
  const auto is_replica = [](const cluster_node& node) { return node.is("slave"); };
  return std::ranges::none_of(nodes, [](const cluster_node& node) { return node.is("fail"); }) &&
         static_cast<std::size_t>(std::ranges::count_if(nodes, is_replica)) == replicas;
}

bool has_full_strength(const cluster_info& cluster) {
  const std::size_t leading = kind_of(cluster.topology) == "redis-cluster" ? 3 : 1;
  const auto following =
      static_cast<std::size_t>(std::ranges::count_if(cluster.servers, serves)) - leading;
  if (leaders(cluster).size() != leading || followers(cluster).size() != following) return false;
  return elects_leader(cluster.topology) ||
         std::ranges::all_of(cluster.servers, [&](const server_info& asked) {
           return is_ready_to_promote(cluster, asked, following);
         });
}

void wait_for_full_strength(const cluster_info& cluster) {
  if (eventually([&cluster] { return has_full_strength(cluster); }, takeover_limit)) return;
  throw start_error(fmt::format("the servers of {} did not all follow a leader within {} s",
                                cluster.topology, takeover_limit.count()));
}

}  // namespace

bool survives_leader_crash(std::string_view topology) {
  const std::string kind = kind_of(topology);
  return kind == "redis-sentinel" || kind == "redis-cluster" || elects_leader(topology);
}

void crash_leader(cluster& servers) {
  const cluster_info layout = servers.info();  // kill() and restart() replace the original
  wait_for_full_strength(layout);
  const std::vector<std::string> leading = leaders(layout);
  if (leading.empty()) throw start_error(fmt::format("{} has no leader", layout.topology));
  for (const std::string& name : leading) {
    const server_info& killed = *std::ranges::find(layout.servers, name, &server_info::name);
    servers.kill(name, SIGKILL);
    const bool has_successor =
        eventually([&] { return is_replaced(layout, killed); }, takeover_limit);
    servers.revive(name);
    if (!has_successor) {
      throw start_error(
          fmt::format("no server took over from {} within {} s", name, takeover_limit.count()));
    }
    wait_for_full_strength(layout);
  }
}

}  // namespace lockmark::local
