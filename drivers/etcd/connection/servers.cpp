#include "drivers/etcd/connection/servers.hpp"

#include <fmt/format.h>

#include "drivers/target_tls.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/whole_number.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::etcd {
namespace {

[[noreturn]] void refuse(std::string_view why) {
  throw usage_error("the etcd URL {}; expected etcd://[user:password@]host[:port],...", why);
}

// `protocol`: of ALPN; an etcd behind TLS speaks HTTP/1 to those who do not ask for HTTP/2.
std::shared_ptr<const tls_context> certificates_of(const config::target& t, const char* protocol) {
  return load_tls(t.tls, config::proxied_servers(t), protocol);
}

}  // namespace

std::string servers::name() const {
  const auto each = [](const host_port& h) { return lockmark::to_string(h); };
  return fmt::format("etcd://{}", joined(hosts, each, ","));
}

servers servers_at(std::string_view url) {
  const auto parsed = config::parse_target(url);
  if (!parsed) refuse(parsed.error().sentence);
  const config::target& where = *parsed;
  if (where.scheme != "etcd") refuse("has the wrong scheme");
  if (where.user.empty() != where.password.empty()) {
    refuse("has a user without a password, or a password without a user");
  }
  if (where.tls.preferred && !where.tls.on) {
    refuse("has sslmode=prefer, but etcd cannot negotiate TLS (use tls=yes or tls=no)");
  }
  servers found;
  if (const auto given = where.query.find("quota-percent"); given != where.query.end()) {
    const unsigned percent = whole_number<unsigned>(given->second).value_or(0);
    if (percent < 1 || percent > 100) refuse("needs a number from 1 to 100 for quota-percent");
    found.quota_share = static_cast<double>(percent) / 100;
  }
  found.nat = where.nat;
  for (const host_port& host : where.hosts) found.hosts.push_back(where.reached_at(host));
  found.user = where.user;
  found.password = where.password;
  found.password_from = where.password_from;
  found.secure = certificates_of(where, "h2");
  found.secure_http1 = certificates_of(where, "http/1.1");
  return found;
}

servers one_server_at(std::string_view url, std::size_t host, const std::string& address) {
  servers one = servers_at(url);
  host_port at = one.hosts[host];
  if (!address.empty()) {
    config::target named = config::parse_target(url).value();
    named.tls.server_name = config::certificate_name(named, at);
    one.secure = certificates_of(named, "h2");
    at.host = address;
  }
  one.hosts = {at};
  return one;
}

std::string authority_of(const host_port& at) {
  return at.is_unix_socket() ? "localhost" : lockmark::to_string(at);
}

}  // namespace lockmark::etcd
