#include "harness/job/faults/proxy/detour.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/base/url_text.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::faults {
namespace {

const host_port& way_to(const detours& ways, const host_port& server) {
  const auto other = ways.find(server);
  return other == ways.end() ? server : other->second;
}

// The servers' names for each other, and the addresses where they can be reached now.
detours translations(const config::target& t, const detours& ways) {
  // Only in these do servers announce other servers.
  const bool discovers =
      t.scheme.find("+sentinel") != std::string::npos || t.scheme.find("+cluster") != t.scheme.npos;
  detours all;
  for (const auto& [name, reached] : t.nat) all[name] = way_to(ways, reached);
  if (discovers) all.insert(ways.begin(), ways.end());
  return all;
}

// The server behind each proxy that has another host name. A proxy may lead to an earlier proxy.
detours hidden_servers(const config::target& t, const detours& ways) {
  detours all = config::proxied_servers(t);
  for (const auto& [address, proxy] : ways) {
    const host_port server = config::server_behind(t, address);
    if (server.host != proxy.host && !server.is_unix_socket()) all[proxy] = server;
  }
  return all;
}

std::string with_addresses(const std::string& url, const char* parameter, const detours& pairs) {
  const auto text = [](const auto& pair) {
    return fmt::format("{}>{}", to_string(pair.first), to_string(pair.second));
  };
  std::string rest = without_parameter(url, parameter);
  if (pairs.empty()) return rest;
  return fmt::format("{}{}{}={}", rest, rest.find('?') == rest.npos ? '?' : '&', parameter,
                     joined(pairs, text, ","));
}

}  // namespace

std::string url_by(const std::string& url, const detours& ways) {
  const config::target t = config::parse_target(url).value();
  const auto authority = url.find("://") + 3;
  const auto query = std::min(url.find('?'), url.size());
  const auto path = std::min(url.find('/', authority), query);
  const auto at = url.substr(0, path).rfind('@');
  const auto hosts = at == std::string::npos ? authority : at + 1;
  const auto way = [&](const host_port& h) { return to_string(way_to(ways, t.reached_at(h))); };
  std::string result = url.substr(0, hosts) + joined(t.hosts, way, ",") + url.substr(path);
  result = with_addresses(result, "nat", translations(t, ways));
  return with_addresses(result, config::proxy_parameter, hidden_servers(t, ways));
}

}  // namespace lockmark::faults
