#include "deploy/local/state_counts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "deploy/local/ask.hpp"
#include "deploy/local/error.hpp"
#include "deploy/local/roles.hpp"
#include "deploy/local/servers.hpp"

namespace lockmark::local {
namespace {

// The number in the complete line "NAME NUMBER", which is not the first line. Prometheus writes a
// million as 1e+06.
std::optional<std::uint64_t> count_in_line(std::string_view text, std::string_view name) {
  for (const char separator : {' ', '\t'}) {
    const std::string start = fmt::format("\n{}{}", name, separator);
    const auto at = text.find(start);
    if (at == text.npos || text.find('\n', at + 1) == text.npos) continue;
    double value = 0;
    const auto read = std::from_chars(&text[at + start.size()], text.data() + text.size(), value);
    if (read.ec == std::errc{}) return static_cast<std::uint64_t>(std::max(value, 0.0));
  }
  return std::nullopt;
}

}  // namespace

verdict judge_last_count(std::string_view reply, std::string_view name) {
  return count_in_line(reply, name) ? verdict::ready : verdict::more;
}

void server_counter::add_sql_counts(const std::string& reply) {
  add("open transactions", reply);
  if (!has_data) return;
  add("tables", reply);
  add("rows", reply);
}

void server_counter::refuse(const std::string& noun) const {
  throw start_error(fmt::format("{} did not report the number of its {}", server.name, noun));
}

void server_counter::add(const std::string& noun, std::string_view reply, std::string_view name) {
  const auto count = count_in_line(reply, name.empty() ? noun : name);
  if (!count) refuse(noun);
  sums[noun] += *count;
}

std::string server_counter::ask(const probe& request) const {
  return ask_server(cluster, server, request);
}

state_counts count_state(const cluster_info& cluster) {
  // leaders() cannot ask a server that requires TLS.
  const std::vector<std::string> leading =
      cluster.servers.size() == 1 ? std::vector{cluster.servers.front().name} : leaders(cluster);
  if (leading.empty()) throw start_error(fmt::format("{} has no leader", cluster.topology));
  const auto count = servers_of(cluster.topology).count;
  state_counts sums;
  for (const server_info& server : cluster.servers) {
    server_counter counter{cluster, server, server.name == leading.front(), sums};
    if (count != nullptr && serves(server)) count(counter);
  }
  return sums;
}

}  // namespace lockmark::local
