#include "drivers/connection_dialect.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/base/redact.hpp"
#include "harness/job/target/scheme.hpp"

namespace lockmark::connection_string {
namespace {

// lockmark's query parameters, and the keys that mean the same.
constexpr std::pair<const char*, std::string_view> query_aliases[] = {
    {"ca",
     "ca cacert cafile sslca sslcacert sslcacerts sslcafile sslrootcert serversslcert "
     "rootcertificate cacertificatefile tlsca tlscacert tlscafile"},
    {"cert", "cert certfile sslcert sslcertfile sslcertificate tlscert tlscertfile"},
    {"key", "key keyfile sslkey sslkeyfile tlskey tlskeyfile"},
    {"server-name", "servername sslhost tlsservername"},
    {"key-password", "keypassword sslkeypassword tlskeypassword"},
    {"key-password-env", "keypasswordenv"},
    {"key-password-file", "keypasswordfile"},
    {"password-command", "passwordcommand"},
    {"password-env", "passwordenv"},
    {"password-file", "passwordfile"},
    {"sentinel-user", "sentineluser sentinelusername"},
    {"sentinel-password", "sentinelpassword"},
    {"sentinel-password-env", "sentinelpasswordenv"},
    {"sentinel-password-file", "sentinelpasswordfile"},
    {"nat", "nat"},
    {"writers", "writers"},
};
constexpr const char* certificate_parameters[] = {
    "ca", "cert", "key", "server-name", "key-password", "key-password-env", "key-password-file"};

constexpr std::string_view security_keys =
    "*ssl* *tls* *cert* *auth* *password* *credential* *secur* *crypt* *cipher* *keystore* "
    "*truststore* *publickey* *pubkey* *verify* *token* *sasl* gss* krb* kerberos* jaas* "
    "*socketfactory* *proxy* tunnel ssh* *plugins";
// Checks and login methods that lockmark does not use, so turning them off changes nothing.
constexpr std::string_view unused_security_switches =
    "integratedsecurity checkcertificaterevocation sslvalidateocsp allowcleartextpasswords "
    "allowoldpasswords allowfallbacktoplaintext";
// lockmark manages its own pools, timeouts, retries, buffers and encoding.
constexpr std::string_view tuning_keys =
    "*timeout* *pool* *keepalive* *retry* *retries* *reconnect* *idle* *lifetime* *buffer* *cache* "
    "*encoding *timezone* *healthcheck* applicationname appname clientname connectionname "
    "connectionlimit maxconnections maxsize initialsize maxacquiretime maxoverflow validationquery "
    "reapingfrequency connmaxage tcpnodelay charset serverversion preparedstatements enlist "
    "autoenlist driver";

[[noreturn]] void refuse_unknown(const parameter& p) {
  if (p.follows_password) {
    throw usage_error(
        "has an unknown parameter right after a password; remove it, or quote or percent-encode "
        "the password if it is part of it");
  }
  if (p.key.empty()) throw usage_error("has a parameter with an invalid name");
  throw usage_error("has the unknown parameter '{}'; remove it or check its spelling", p.name);
}

std::string* field_for(draft& d, const parameter& p) {
  if (p.is("user username userid uid")) return &d.user;
  if (p.is("password passwd pwd psw")) return &d.password;
  if (p.is("database databasename dbname db initialcatalog defaultdatabase")) return &d.path;
  if (p.is("socket unixsocket unixsock socketpath localsocket")) return &d.socket;
  if (p.is("port")) return &d.ports;
  for (const auto& [name, keys] : query_aliases) {
    if (p.is(keys)) return &d.query[name];
  }
  return nullptr;
}

// A misplaced separator leaves a password inside another value, which would be shown and stored.
void refuse_embedded_password(const std::string& value) {
  if (find_secret_value(value) == value.npos) return;
  throw usage_error(
      "has a password inside another value; check the separators between its parameters");
}

}  // namespace

void replace_tls_parameters(config::url& url, const config::url_query& with) {
  std::erase_if(url.query, [](const auto& parameter) {
    return matches_any("tls sslmode verify server-name ca cert key key-password", parameter.first);
  });
  for (const auto& parameter : with) {
    if (!parameter.second.empty()) url.query.push_back(parameter);
  }
}

void assign(std::string& field, const parameter& p) {
  if (p.value.empty()) return;
  if (!field.empty() && field != p.value) {
    throw usage_error("has two different values for {}; remove one of them", p.name);
  }
  field = p.value;
}

draft::draft(std::string_view target_scheme, const parts& given)
    : scheme(target_scheme),
      user(given.user),
      password(given.password),
      hosts(given.hosts),
      path(given.path) {
  if (given.scheme.starts_with("r2dbcs:")) tls.at_least(tls_level::require, "r2dbcs:");
  if (matches_any("tls ssl https unixs", given.scheme))
    tls.at_least(tls_level::require, given.scheme + "://");
}

void draft::read(const parameter& p, std::string_view harmless) {
  if (tls.read(p)) return;
  if (std::string* const field = field_for(*this, p)) {
    assign(*field, p);
    std::erase_if(query, [](const auto& entry) { return entry.second.empty(); });
  } else if (p.is("host hostname server datasource address networkaddress")) {
    for (const host_port& h : split_hosts(p.value)) host_parameters.push_back(h);
  } else if (p.is("prefix keyprefix channelprefix namespace")) {
    throw usage_error("has the parameter '{}'; remove it and use --set prefix=PREFIX", p.name);
  } else if (p.is("persistsecurityinfo") || (p.is(unused_security_switches) && !p.enabled()) ||
             (!p.is(security_keys) && (p.is(harmless) || p.is(tuning_keys)))) {
    if (p.value_is("*ssl*=* *tls*=*")) {
      throw usage_error("has a TLS parameter inside the value of {}; check the separator before it",
                        p.name);
    }
    ignored.push_back(p.name);
  } else if (p.is(security_keys) || p.is(unused_security_switches)) {
    throw usage_error(
        "has the unsupported security parameter '{}'; lockmark supports only passwords and TLS "
        "(sslmode=MODE, with PEM files in ca=, cert= and key=)",
        p.name);
  } else {
    refuse_unknown(p);
  }
}

std::vector<host_port> draft::servers() const {
  std::vector<host_port> all = host_parameters.empty() ? hosts : host_parameters;
  if (!socket.empty()) {
    if (!socket.starts_with('/')) throw usage_error("has a socket path that is not absolute");
    all = {{socket, 0}};
  }
  const std::vector<std::string_view> numbers = split(ports, ',');
  const auto count = static_cast<std::size_t>(std::ranges::count(ports, ',')) + 1;
  if (count > 1 && count != all.size())
    throw usage_error("has {} ports for {} hosts", count, all.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::size_t index = count == 1 ? 0 : i;
    if (all[i].port == 0 && index < numbers.size())
      all[i].port = port_number(trimmed(numbers[index]));
    if (all[i].port == 0 && hosts.size() == 1) all[i].port = hosts[0].port;
  }
  return all;
}

bool draft::has_certificates() const {
  return std::ranges::any_of(certificate_parameters,
                             [this](const char* name) { return query.contains(name); });
}

void draft::settle_tls(std::optional<tls_level> by_default) {
  const bool negotiates = config::find_scheme(scheme)->negotiates_tls;
  if (!tls.is_decided() && has_certificates()) {
    tls.at_least(tls_level::require, "a certificate");
    if (negotiates) tls.verify_only_on_request();
    notes.emplace_back("requiring TLS, because the target has certificate parameters");
  }
  if (!tls.is_decided() && !tls.limited_by().empty() && !by_default) {
    throw usage_error("has {} but does not turn TLS on; add tls=yes or remove it",
                      tls.limited_by());
  }
  const std::optional<tls_level> level =
      tls.is_decided() ? tls.level(query.contains("ca")) : by_default;
  if (!level) return;
  if (*level == tls_level::disable && has_certificates()) {
    for (const char* name : certificate_parameters) query.erase(name);
    notes.push_back(fmt::format("ignoring the certificate parameters, because {} turns TLS off",
                                tls.limited_by()));
  }
  if (negotiates || *level == tls_level::prefer || *level == tls_level::verify_ca)
    query["sslmode"] = sslmode_name(*level);
  if (negotiates || *level < tls_level::require) return;
  query["tls"] = "yes";
  if (*level == tls_level::require) query["verify"] = "no";
}

config::url draft::to_url() const {
  refuse_embedded_password(user);
  config::url url{.scheme = scheme,
                  .user = user,
                  .password = password,
                  .hosts = servers(),
                  .path = path,
                  .query = {query.begin(), query.end()}};
  for (const host_port& h : url.hosts) refuse_embedded_password(h.host);
  refuse_embedded_password(path);
  for (const auto& [name, value] : query) {
    if (!names_a_secret(name)) refuse_embedded_password(value);
  }
  return url;
}

}  // namespace lockmark::connection_string
