#include "harness/result/nodes.hpp"

#include <algorithm>
#include <cctype>
#include <map>

#include "harness/check/progress_thresholds.hpp"
#include "harness/config/url.hpp"
#include "harness/result/phrases.hpp"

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

double mean_ns(std::int64_t ns, std::int64_t calls) {
  return static_cast<double>(std::max<std::int64_t>(0, ns)) /
         static_cast<double>(std::max<std::int64_t>(1, calls));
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

}  // namespace

std::optional<failing_server> find_failing_server(const result& r, std::uint64_t fewest_errors) {
  const auto url = config::split_url(r.target);
  if (!url || url->hosts.size() < 2) return std::nullopt;
  std::optional<failing_server> found;
  for (const config::host_port& host : url->hosts) {
    failing_server each{config::to_string(host), 0, ""};
    for (const error_counts::entry& e : r.totals.errors.texts) {
      if (!has_address(e.text, each.address)) continue;
      if (each.errors == 0) each.example = e.text;
      each.errors += e.count;
    }
    const auto all = static_cast<double>(r.totals.errors.total());
    if (each.errors < fewest_errors || static_cast<double>(each.errors) < one_server_share * all)
      continue;
    if (found) return std::nullopt;  // the errors list several servers
    found = std::move(each);
  }
  return found;
}

std::optional<cause> find_server_errors(const result& r) {
  const std::optional<failing_server> server = find_failing_server(r);
  if (!server ||
      static_cast<double>(server->errors) < max_failed_share * static_cast<double>(r.attempts()))
    return std::nullopt;
  return cause{cause_kind::errors,
               {"bottleneck_failing_server",
                {server->address, fmt::to_string(server->errors),
                 fmt::to_string(r.totals.errors.total()), server->example}},
               resource::outage};
}

// An acquire also waits for its key, so it shows the server only if keys were seldom contended.
std::optional<cause> find_slow_server(const result& r, const wait_analysis& waits) {
  std::map<std::string, call_totals> servers;
  for (const auto& [start, visit] : r.totals.visits) {
    if (visit.calls.releases > 0) servers[visit.server] += visit.calls;
  }
  if (servers.size() < 2) return std::nullopt;
  const bool counts_acquires = waits.key_share() < negligible_share;
  // One stall does not make a server slow. It may extend into two more intervals than were silent.
  const auto call_ns = [counts_acquires, &r](const auto& server) {
    const call_totals& c = server.second;
    const std::int64_t stalled_ns = 3 * c.silent_ns * static_cast<std::int64_t>(r.job.clients);
    return counts_acquires
               ? mean_ns(c.acquire_ns + c.release_ns - stalled_ns, c.acquires + c.releases)
               : mean_ns(c.release_ns - stalled_ns, c.releases);
  };
  const auto slowest = *std::ranges::max_element(servers, {}, call_ns);
  servers.erase(slowest.first);
  const double slow_ns = call_ns(slowest);
  const double next_ns = call_ns(*std::ranges::max_element(servers, {}, call_ns));
  if (slow_ns < std::max(clear_factor * next_ns, next_ns + usual_step_ns)) return std::nullopt;
  const auto calls = static_cast<double>(slowest.second.acquires + slowest.second.releases);
  return cause{
      cause_kind::server,
      {"bottleneck_slow_server", {slowest.first, rough_time(slow_ns), rough_time(next_ns)}},
      resource::server,
      calls * (slow_ns - next_ns)};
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
  const double in_calls_ns = tail[waits::part::free] + tail[waits::part::releasing];
  if (worst.second == 0 || in_calls_ns < tail[waits::part::held]) return std::nullopt;
  const auto is_alike = [&worst](const auto& s) { return is_most(s.second, worst.second); };
  if (std::ranges::count_if(silent_ns, is_alike) > 1) {
    if (!stall) return std::nullopt;
    return cause{cause_kind::unknown,
                 {"bottleneck_stalled_period", {fmt::format("{:.1f}", stall->until_s)}},
                 resource::stalls,
                 stall->excess_ns};
  }
  return cause{cause_kind::server,
               {"bottleneck_stalled_server", {worst.first, tenths_of_seconds(worst.second)}},
               resource::stalls,
               stall ? stall->excess_ns : in_calls_ns + tail[waits::part::held]};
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
