#include "harness/result/nodes.hpp"

#include <algorithm>
#include <cctype>
#include <map>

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
  return static_cast<double>(ns) / static_cast<double>(std::max<std::int64_t>(1, calls));
}

}  // namespace

std::optional<failing_server> find_failing_server(const result& r) {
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
    if (each.errors < fewest_failures || static_cast<double>(each.errors) < one_server_share * all)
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
  const auto call_ns = [counts_acquires](const auto& server) {
    const call_totals& c = server.second;
    return counts_acquires ? mean_ns(c.acquire_ns + c.release_ns, c.acquires + c.releases)
                           : mean_ns(c.release_ns, c.releases);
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
