#include "harness/measure/server_cpu.hpp"

#include <algorithm>

#include "harness/base/invariant.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"

namespace lockmark::run {
namespace {

// Other clients change the cost of a request, so their work cannot be subtracted. Up to this share
// of the whole, it is tolerated.
constexpr double most_of_others = 0.1;
// The idle cost varies by a part of itself, so it must not be most of the whole.
constexpr double most_idle_share = 0.5;
// With fewer cycles, those at the two ends of the period matter.
constexpr std::uint64_t fewest_cycles = 30;
// One of two equal threads has half of the work, and is no main thread.
constexpr double main_thread_part = 0.6;

std::optional<message> obstacle(const cpu_evidence& seen, const server_cpu& cost) {
  if (seen.others_share > most_of_others)
    return msg<"cpu_other_clients">(arg::share(seen.others_share));
  if (seen.has_costly_requests) return msg<"cpu_other_requests">();
  if (!is_quiet(seen.idle, seen.idle_error) && cost.idle_cores > most_of_others * cost.cores)
    return msg<"cpu_busy_before">(arg::share(cost.idle_cores));
  if (seen.cycles < fewest_cycles || cost.idle_cores >= most_idle_share * cost.cores)
    return msg<"cpu_light_load">();
  return std::nullopt;
}

}  // namespace

idle_cores cores_of(const cpu_period& idle) {
  idle_cores all;
  for (const node_cpu& node : idle.nodes) all[node.name] = node.cpu_s / idle.seconds;
  return all;
}

bool is_quiet(const idle_cores& idle, double error) {
  const auto is_below = [error](const auto& node) { return node.second <= quiet_cores + error; };
  return std::ranges::all_of(idle, is_below);
}

server_cpu cost_of_cycle(const cpu_evidence& seen) {
  const auto& [seconds, nodes] = seen.load;
  invariant(seconds > 0 && !nodes.empty(), "some CPU time was measured");
  server_cpu cost{.nodes = nodes.size() + seen.unread_nodes,
                  .cycles_per_s = static_cast<double>(seen.cycles) / seconds};
  double waiting_cores = 0;
  for (const node_cpu& node : nodes) {
    cost.cores += node.cpu_s / seconds;
    cost.idle_cores += std::min(node.cpu_s / seconds, found_in(seen.idle, node.name));
    waiting_cores += node.core_wait_s / seconds;
    if (node.busiest_thread_s > main_thread_part * node.cpu_s)
      cost.main_thread_share = std::max(cost.main_thread_share, node.busiest_thread_s / seconds);
  }
  if (waiting_cores > 0) cost.core_wait_share = waiting_cores / (waiting_cores + cost.cores);
  cost.why_unknown = obstacle(seen, cost);
  if (cost.why_unknown) return cost;

  const auto ns_per_cycle = [&](const node_cpu& node) {
    return 1e9 * ((node.cpu_s / seen.load.seconds) - found_in(seen.idle, node.name)) /
           cost.cycles_per_s;
  };
  const node_cpu& busiest = *std::ranges::max_element(nodes, {}, ns_per_cycle);
  cost.busiest_node = busiest.name;
  cost.busiest_ns_per_cycle = ns_per_cycle(busiest);
  if (seen.unread_nodes > 0) {
    cost.why_unknown = msg<"cpu_unread_nodes">(nodes.size(), cost.nodes);
  } else {
    cost.ns_per_cycle = 1e9 * (cost.cores - cost.idle_cores) / cost.cycles_per_s;
  }
  return cost;
}

}  // namespace lockmark::run
