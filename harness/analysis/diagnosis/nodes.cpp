#include "harness/analysis/diagnosis/nodes.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <span>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"
#include "harness/job/target/url.hpp"
#include "harness/measure/check/progress_thresholds.hpp"

namespace lockmark::run {
namespace {

// "h:710" is not in "h:7101".
bool has_address(const std::string& error, const std::string& address) {
  const std::size_t at = error.find(address);
  const auto continues = [&error](std::size_t i) {
    return i < error.size() && std::isalnum(static_cast<unsigned char>(error[i])) != 0;
  };
  return at != std::string::npos && !continues(at - 1) && !continues(at + address.size());
}

bool has_nearly_all_errors(const failing_server& s) {
  return reaches(s.errors, one_server_share, s.all_errors);
}

double mean_ns(std::int64_t ns, std::int64_t calls) {
  return quotient(std::max<std::int64_t>(0, ns), std::max<std::int64_t>(1, calls));
}

// The waiting beyond that of a usual interval, if it has only one peak.
struct episode {
  double excess_ns = 0;
  double until_s = 0;
};

std::optional<episode> only_episode(const std::vector<timeline_point>& timeline) {
  std::vector<double> waits;
  waits.reserve(timeline.size());
  for (const timeline_point& p : timeline) waits.push_back(p.waited_ns);
  if (waits.empty()) return std::nullopt;
  std::ranges::sort(waits);
  const double usual_ns = waits[waits.size() / 2];
  const auto is_high = [&](const timeline_point& p) {
    return p.waited_ns > clear_factor * usual_ns && !is_negligible(p.waited_ns, waits.back());
  };
  episode found;
  for (const timeline_point& p : timeline) {
    if (!is_high(p)) continue;
    if (found.excess_ns > 0 && p.at_s > found.until_s + to_seconds(duration{check::reconnect_ns}))
      return std::nullopt;
    found = {found.excess_ns + p.waited_ns - usual_ns, p.at_s + p.length_s};
  }
  return found.excess_ns > 0 ? std::optional(found) : std::nullopt;
}

// The errors of an external client can be told apart only by the addresses in their texts.
std::optional<failing_server> server_in_error_texts(const result& r) {
  const auto url = config::split_url(r.target);
  if (!url || url->hosts.size() < 2) return std::nullopt;
  std::optional<failing_server> found;
  for (const host_port& host : url->hosts) {
    failing_server each{lockmark::to_string(host), 0, r.totals.errors.total(), ""};
    for (const error_counts::entry& e : r.totals.errors.texts) {
      if (!has_address(e.text, each.address)) continue;
      if (each.errors == 0) each.example = e.text;
      each.errors += e.count;
    }
    if (each.errors == 0 || !has_nearly_all_errors(each)) continue;
    if (found) return std::nullopt;  // the errors list several servers
    found = std::move(each);
  }
  return found;
}

// Sessions that all move from one node to the next show nothing about the nodes that they had not
// tried yet.
bool uses_nodes_side_by_side(const result& r) {
  std::set<std::string> first;
  for (const auto& [start, visit] : r.totals.visits) {
    if (visit.since_ns == 0) first.insert(visit.server);
  }
  return first.empty() ? r.totals.nodes.size() > 1 : first.size() > 1;
}

std::optional<failing_server> node_with_errors(const result& r) {
  if (!uses_nodes_side_by_side(r) || r.totals.errors.texts.empty()) return std::nullopt;
  failing_server worst{.address = "", .example = r.totals.errors.texts.front().text};
  for (const auto& [address, node] : r.totals.nodes) {
    worst.all_errors += node.errors;
    if (node.errors <= worst.errors) continue;
    worst.address = address;
    worst.errors = node.errors;
  }
  return worst.errors > 0 && has_nearly_all_errors(worst) ? std::optional(worst) : std::nullopt;
}

struct node_speed {
  std::string address;
  double calls = 0;
  double mean_ns = 0;
};

// The slowest node comes first. An acquire also waits for its key, so it shows the node only if
// keys were seldom contended.
std::vector<node_speed> node_speeds(const result& r, bool counts_acquires) {
  std::map<std::string, call_totals> visited;
  for (const auto& [start, visit] : r.totals.visits) {
    if (visit.calls.releases > 0) visited[visit.server] += visit.calls;
  }
  std::vector<node_speed> all;
  for (const auto& [address, node] : r.totals.nodes) {
    if (node.latency.empty()) continue;
    const call_totals& c = visited[address];
    // One stall does not make a node slow. It may extend into two more intervals than were silent.
    const std::int64_t ns = static_cast<std::int64_t>(node.latency.sum_ns()) -
                            (3 * c.silent_ns * static_cast<std::int64_t>(r.job.clients));
    const std::int64_t calls = node.latency.count() + c.acquires;
    const double call_ns =
        counts_acquires ? mean_ns(ns + c.acquire_ns, calls) : mean_ns(ns, node.latency.count());
    // Subtracting a stall must not make the node look faster than its usual request.
    const auto median_ns = static_cast<double>(node.latency.value_at_quantile(0.5));
    all.push_back({address, static_cast<double>(calls), std::max(call_ns, median_ns)});
  }
  std::ranges::sort(all, std::greater{}, &node_speed::mean_ns);
  return all;
}

bool is_clearly_slower(double slow_ns, double other_ns) {
  return slow_ns >= std::max(clear_factor * other_ns, other_ns + usual_step_ns);
}

}  // namespace

std::optional<failing_server> find_failing_server(const result& r, std::uint64_t fewest_errors) {
  auto found = server_in_error_texts(r).or_else([&r] { return node_with_errors(r); });
  return found && found->errors >= fewest_errors ? found : std::nullopt;
}

std::optional<cause> find_server_errors(const result& r) {
  const std::optional<failing_server> server = find_failing_server(r);
  if (!server ||
      !reaches(std::min(server->errors, r.totals.errors.total()), max_failed_share, r.attempts()))
    return std::nullopt;
  return cause{cause_kind::errors,
               msg<"bottleneck_failing_server">(server->address, server->errors, server->all_errors,
                                                server->example),
               resource::outage};
}

std::optional<cause> find_slow_server(const result& r, const wait_analysis& waits) {
  const std::vector<node_speed> all = node_speeds(r, waits.key_share() < negligible_share);
  const auto last_slow = std::ranges::adjacent_find(all, is_clearly_slower, &node_speed::mean_ns);
  if (last_slow == all.end()) return std::nullopt;
  const double next_ns = std::next(last_slow)->mean_ns;
  const auto median_ns =
      static_cast<double>(r.totals.nodes.at(last_slow->address).latency.value_at_quantile(0.5));
  if (!is_clearly_slower(median_ns, next_ns) && find_paused_server(r)) return std::nullopt;
  const std::span slow(all.begin(), std::next(last_slow));
  double excess_ns = 0;
  for (const node_speed& node : slow) excess_ns += node.calls * (node.mean_ns - next_ns);
  const auto finding =
      slow.size() == 1 ? msg<"bottleneck_slow_server"> : msg<"bottleneck_slow_servers">;
  const std::string names = joined(slow, &node_speed::address);
  return cause{cause_kind::server, finding(names, arg::ns(last_slow->mean_ns), arg::ns(next_ns)),
               resource::server, excess_ns};
}

std::optional<paused_server> find_paused_server(const result& r) {
  // A release through a healthy member also waits if the cluster's leader pauses.
  if (!r.totals.visits.empty() || r.totals.nodes.size() < 2) return std::nullopt;
  paused_server worst;
  for (const auto& [address, node] : r.totals.nodes) {
    const auto ns = static_cast<double>(std::max(node.latency.max_ns(), node.longest_failure_ns));
    worst.others_ns = std::max(worst.others_ns, std::min(ns, worst.longest_ns));
    if (ns <= worst.longest_ns) continue;
    worst.address = address;
    worst.longest_ns = ns;
  }
  const double noise_ns = std::max(worst.others_ns, static_cast<double>(r.hiccup.max_ns()));
  return is_clearly_slower(worst.longest_ns, noise_ns) ? std::optional(worst) : std::nullopt;
}

std::optional<cause> find_cluster_stall(const result& r) {
  std::map<std::string, std::int64_t> silent_ns;
  for (const auto& [start, visit] : r.totals.visits)
    silent_ns[visit.server] = std::max(silent_ns[visit.server], visit.calls.silent_ns);
  const std::optional<episode> stall = only_episode(r.timeline);
  if (silent_ns.size() < 2) return std::nullopt;
  const auto worst =
      *std::ranges::max_element(silent_ns, {}, [](const auto& s) { return s.second; });
  const waits::split tail = r.found.waits.slowest();
  if (worst.second == 0 || tail.in_calls_ns() < tail[waits::part::held]) return std::nullopt;
  const auto is_alike = [&worst](const auto& s) { return is_most(s.second, worst.second); };
  if (std::ranges::count_if(silent_ns, is_alike) > 1) {
    if (!stall) return std::nullopt;
    return cause{cause_kind::unknown,
                 msg<"bottleneck_stalled_period">(arg::seconds(stall->until_s)), resource::stalls,
                 stall->excess_ns};
  }
  return cause{
      cause_kind::server, msg<"bottleneck_stalled_server">(worst.first, arg::ns(worst.second)),
      resource::stalls, stall ? stall->excess_ns : tail.in_calls_ns() + tail[waits::part::held]};
}

std::string server_of(const result& r, std::uint32_t client, std::int64_t at_ns) {
  std::map<std::uint32_t, std::string> by_instance;
  for (const auto& [start, visit] : r.totals.visits) {
    if (visit.since_ns <= at_ns) by_instance[visit.instance] = visit.server;
  }
  const auto own = by_instance.find(client / static_cast<std::uint32_t>(r.job.clients));
  const auto is_other = [&own](const auto& each) { return each.second != own->second; };
  return own != by_instance.end() && std::ranges::any_of(by_instance, is_other) ? own->second : "";
}

}  // namespace lockmark::run
