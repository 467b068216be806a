#include "drivers/zookeeper/connection/relay_cost.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "harness/base/async/tls.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::zookeeper {
namespace {

constexpr std::size_t min_relay_samples = 5;
constexpr std::size_t max_relay_samples = 200;
constexpr duration relay_sampling_time = std::chrono::milliseconds(250);

std::string security_of(const servers& where) {
  std::vector<std::string> parts;
  if (where.uses_tls())
    parts.emplace_back(where.hosts.front().tls->settings().cert.empty() ? "TLS" : "mutual TLS");
  if (where.uses_sasl()) parts.push_back(fmt::format("SASL {}", name_of(where.sasl)));
  return joined(parts, {}, " and ");
}

}  // namespace

// A sample is the time of a request minus the time that the relay waited for the server. It leaves
// out encryption, which every TLS client pays for, and includes the C client's own work.
task<description> describe_relay(loop& l, servers where, std::shared_ptr<handle> zk,
                                 time_point deadline) {
  description is;
  if (!where.needs_relay()) co_return is;
  is.emplace_back("zookeeper.security", security_of(where));
  std::vector<duration> added;
  const time_point enough = l.now() + relay_sampling_time;
  while (added.size() < min_relay_samples ||
         (added.size() < max_relay_samples && l.now() < enough)) {
    const time_point began = l.now();
    const reply r = co_await zk->exists(zk->root(), nullptr, deadline);
    const std::optional<duration> at_server = zk->last_server_time();
    if (!at_server || (!r.ok() && r.ended != status::no_node && r.ended != status::no_rights))
      break;
    added.push_back(l.now() - began - *at_server);
  }
  if (added.empty()) co_return is;
  std::ranges::sort(added);
  const std::chrono::duration<double, std::micro> median = added[added.size() / 2];
  is.emplace_back("relay", fmt::format("{:.0f} us per request for {} (median of {} requests before "
                                       "the load), included in all latencies",
                                       median.count(), security_of(where), added.size()));
  co_return is;
}

}  // namespace lockmark::zookeeper
