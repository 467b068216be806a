#include "drivers/zookeeper/connection/servers.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "drivers/target_tls.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/lists.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::zookeeper {
namespace {

[[noreturn]] void refuse(std::string_view why) {
  throw usage_error(
      "the ZooKeeper URL {}; expected zookeeper://[user:password@]host[:port],.../chroot", why);
}

std::string parameter_or(const config::target& where, const char* name, const std::string& preset) {
  const auto found = where.client_parameters.find(name);
  if (found == where.client_parameters.end()) return preset;
  if (found->second.empty()) throw usage_error("the ZooKeeper URL has no value for {}", name);
  return found->second;
}

sasl_mechanism mechanism_of(const config::target& where) {
  const std::string name = parameter_or(where, "sasl", "");
  if (name == "digest-md5") {
    if (where.user.empty())
      throw usage_error("the ZooKeeper URL has sasl=digest-md5, which needs a user and a password");
    return sasl_mechanism::digest_md5;
  }
  if (name == "gssapi") {
    if (where.user.empty() && where.password.empty()) return sasl_mechanism::gssapi;
    throw usage_error(
        "the ZooKeeper URL has sasl=gssapi, which logs in with your Kerberos ticket; remove the "
        "user and the password");
  }
  if (!name.empty()) {
    throw usage_error(
        "the ZooKeeper URL has an unknown SASL mechanism; use sasl=digest-md5, or sasl=gssapi for "
        "Kerberos");
  }
  if (where.client_parameters.empty()) return sasl_mechanism::none;
  throw usage_error("the ZooKeeper URL has {} but no SASL mechanism; add sasl=gssapi",
                    where.client_parameters.begin()->first);
}

// A server keeps the name that `nat` translates, whichever address is listed.
std::string own_name(const config::target& where, const host_port& listed) {
  for (const auto& [server, reached] : where.nat) {
    if (reached == listed) return server.host;
  }
  return config::server_behind(where, listed).host;
}

}  // namespace

const char* name_of(sasl_mechanism mechanism) {
  return mechanism == sasl_mechanism::gssapi ? "GSSAPI" : "DIGEST-MD5";
}

std::string servers::host_list() const {
  return joined(hosts, [](const host_port& h) { return to_string(h); }, ",");
}

std::string servers::name() const {
  return fmt::format("zookeeper://{}", host_list());
}

servers servers_at(std::string_view url) {
  const auto parsed = config::parse_target(url);
  if (!parsed) refuse(parsed.error().sentence);
  const config::target& where = *parsed;
  if (where.scheme != "zookeeper") refuse("has the wrong scheme");
  if (std::ranges::any_of(where.hosts, &host_port::is_unix_socket))
    refuse("names a Unix socket, but ZooKeeper listens only on TCP");
  servers found;
  found.sasl = mechanism_of(where);
  if (where.user.empty() != where.password.empty())
    refuse("has a user without a password, or a password without a user");
  for (const host_port& host : where.hosts) {
    const std::string name = own_name(where, host);
    // ZooKeeper servers expect this constant in place of their name.
    const std::string sasl_host = found.sasl == sasl_mechanism::digest_md5 ? "zk-sasl-md5" : name;
    config::tls_access tls = where.tls;
    if (tls.server_name.empty()) tls.server_name = name;
    found.hosts.push_back(
        {where.reached_at(host), load_tls(tls), parameter_or(where, "sasl-host", sasl_host)});
  }
  found.chroot = where.path;
  found.user = where.user;
  found.password = where.password;
  found.password_from = where.password_from;
  found.sasl_service = parameter_or(where, "sasl-service", "zookeeper");
  return found;
}

}  // namespace lockmark::zookeeper
