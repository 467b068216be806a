// Promotes and cuts off the replicas of Sentinel and Redis Cluster.
#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "deploy/local/ask.hpp"
#include "deploy/local/error.hpp"
#include "deploy/local/roles.hpp"
#include "deploy/local/versions.hpp"
#include "drivers/redis/local/redis.hpp"

namespace lockmark::local {
namespace {

using namespace std::chrono_literals;

constexpr duration order_again = 2s;

// Without the line end; "nothing" if there was no answer.
std::string spoken(const std::string& answer) {
  return answer.empty() ? "empty" : answer.substr(0, answer.find_first_of("\r\n"));
}

// Waits until another server leads.
promotion see_another(const std::string& from, time_point ordered,
                      const std::function<std::string()>& leader) {
  promotion done{from, {}, ordered};
  const bool replaced = eventually(
      [&] {
        done.to = leader();
        return !done.to.empty() && done.to != from;
      },
      fail_over_limit);
  if (!replaced) {
    throw start_error(fmt::format("the failover did not finish within 10 s (current master: {})",
                                  done.to.empty() ? "none" : done.to));
  }
  return done;
}

// The old master keeps granting until a sentinel demotes it.
void see_it_follow(const cluster_info& cluster, const std::string& old) {
  const server_info* const server = find_server(cluster, old);
  if (server == nullptr) return;
  const bool follows = eventually(
      [server] {
        const auto info = answer_of({"INFO replication\r\n", judge_info}, server->port, patience);
        return info.find("role:master") == info.npos;
      },
      fail_over_limit);
  if (!follows) throw start_error(fmt::format("{} is still a master 10 s after the failover", old));
}

bool is_under_way(const std::string& said) {
  // A failover may be in progress, because the master is dead.
  return said.starts_with("+OK") || said.starts_with("-INPROG");
}

// The answer of the first sentinel that starts a failover, or else of the last one.
std::string order_failover(const cluster_info& cluster) {
  std::string said;
  for (const server_info& server : cluster.servers) {
    if (serves(server)) continue;
    said = answer_of({"SENTINEL FAILOVER lockmark\r\n", judge_line}, server.port, patience);
    if (is_under_way(said)) break;
  }
  return said;
}

// Sentinels that have briefly not heard from a replica, on a busy machine or just after their
// start, do not consider it good enough yet.
promotion by_sentinel(const cluster_info& cluster) {
  const std::string from = first_of(leaders(cluster));
  time_point ordered;
  std::string said;
  eventually(
      [&] {
        ordered = real_clock{}.now();
        said = order_failover(cluster);
        return !said.starts_with("-NOGOODSLAVE");
      },
      fail_over_limit);
  if (!is_under_way(said)) {
    throw start_error(
        fmt::format("no sentinel started the failover; the last reply was {}", spoken(said)));
  }
  const promotion done =
      see_another(from, ordered, [&cluster] { return first_of(leaders(cluster)); });
  see_it_follow(cluster, from);
  return done;
}

// The port of a replica of the master at that port, as this node knows it; 0: none.
int replica_of(const server_info& asked, int master_port) {
  const auto nodes = nodes_told_by(asked);
  const auto master = std::ranges::find(nodes, master_port, &cluster_node::port);
  if (master == nodes.end()) return 0;
  const auto replica = std::ranges::find_if(
      nodes, [&](const auto& node) { return node.master == master->id && !node.is("fail"); });
  return replica == nodes.end() ? 0 : replica->port;
}

// The same, from any node; a master that has just been replaced takes a moment to know.
int some_replica_of(const cluster_info& cluster, int master_port) {
  int port = 0;
  eventually(
      [&] {
        for (const server_info& server : cluster.servers) {
          if (port == 0) port = replica_of(server, master_port);
        }
        return port != 0;
      },
      fail_over_limit);
  return port;
}

promotion in_cluster(const cluster_info& cluster, std::string_view key) {
  const std::string from = owner_of(cluster, key);
  const server_info* const master = find_server(cluster, from);
  if (master == nullptr)
    throw start_error("no cluster node reported which master owns the key's slot");
  const int port = some_replica_of(cluster, master->port);
  if (port == 0) throw start_error(fmt::format("{} has no replica to promote", from));
  const std::string info = answer_of({"INFO replication\r\n", judge_info}, port, patience);
  const bool hears = info.find("master_link_status:up") != info.npos;
  const bool asks = hears && answers(redis_probe(), master->port, patience);
  const std::string command = asks ? "CLUSTER FAILOVER\r\n" : "CLUSTER FAILOVER TAKEOVER\r\n";
  const auto order = [&] { return answer_of({command, judge_line}, port, patience); };
  const real_clock clock;
  const time_point ordered = clock.now();
  const std::string said = order();
  if (!said.starts_with("+OK")) {
    throw start_error(
        fmt::format("the replica of {} did not take over; its reply was {}", from, spoken(said)));
  }
  time_point last = ordered;
  return see_another(from, ordered, [&] {
    const std::string leads = owner_of(cluster, key);
    // A master that does not know its replica yet ignores the request.
    if (leads == from && clock.now() - last > order_again) {
      order();
      last = clock.now();
    }
    return leads;
  });
}

verdict judge_two_lines(std::string_view answer) {
  const auto first = answer.find("\r\n");
  if (first == answer.npos) return verdict::more;
  return answer.find("\r\n", first + 2) == answer.npos ? verdict::more : verdict::ready;
}

}  // namespace

// Sentinel: SENTINEL FAILOVER, which needs no agreement and does not stop the old master first.
// Cluster: CLUSTER FAILOVER at a replica, which hands over at one point of the stream of writes,
// and TAKEOVER if the master does not answer or the replica hears nothing from it.
promotion redis_fail_over(const cluster_info& cluster, std::string_view key) {
  if (kind_of(cluster.topology) == "redis-sentinel") return by_sentinel(cluster);
  return in_cluster(cluster, key);
}

// The replicas' connections are ended, and the ACL forbids new ones. This needs no proxies and
// applies to any future master.
bool redis_replicate(const cluster_info&, const server_info& server, bool flows) {
  const char* const commands =
      flows ? "ACL SETUSER default +psync +sync\r\nPING\r\n"
            : "ACL SETUSER default -psync -sync\r\nCLIENT KILL TYPE replica\r\n";
  return answer_of({commands, judge_two_lines}, server.port, patience).starts_with("+OK");
}

}  // namespace lockmark::local
