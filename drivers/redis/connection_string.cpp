// Redis and Valkey connection strings: redis-py, go-redis, Lettuce, ioredis, Predis, Celery and
// StackExchange.Redis.
#include <fmt/core.h>

#include <utility>

#include "drivers/connection_dialect.hpp"
#include "drivers/redis/backend.hpp"
#include "harness/base/errors.hpp"
#include "harness/base/process/password_command.hpp"
#include "harness/base/url_text.hpp"

namespace lockmark::connection_string {
namespace {

constexpr std::string_view redis_schemes =
    "redis rediss valkey valkeys sentinel redis[+-]* rediss[+-]* valkey[+-]* valkeys[+-]*";
constexpr std::string_view redis_harmless_keys =
    "protocol name lib*name lib*version decoderesponses encodingerrors maxactiveconns maxconnage "
    "maxconcurrentdials maxredirects readonly routebylatency routerandomly disableidentity "
    "identitysuffix family nodelay lazyconnect enablereadycheck enableofflinequeue "
    "enableautopipelining autoresubscribe autoresendunfulfilledcommands showfriendlyerrorstack "
    "stringnumbers abortconnect allowadmin configchannel configcheckseconds resolvedns tiebreaker "
    "version setlib highintegrity persistent alias";

// StackExchange.Redis: h1:6379,h2:6379,password=secret,ssl=true
std::optional<parts> split_option_list(std::string_view text) {
  const std::string_view head = text.substr(0, text.find('='));
  if (head == text || head.find(',') == head.npos || !all_of(head, "-._:,[] $"))
    return std::nullopt;
  if (text.find("@tcp(") != text.npos || text.find("@unix(") != text.npos)
    return std::nullopt;  // a Go DSN
  const auto comma = head.rfind(',');
  parts given{.parameters = split_pairs(text.substr(comma + 1), ',')};
  given.hosts = split_hosts(head.substr(0, comma));
  for (parameter& p : given.parameters) {
    if (p.name.starts_with('$') && p.value.empty()) p = {"disabled commands", ""};
  }
  return given;
}

std::optional<parts> split_redis_syntax(std::string_view text) {
  const std::string scheme = url_scheme(text);
  if (scheme.empty()) return split_option_list(text);
  const auto hash = text.rfind('#');
  if (!matches_any(redis_schemes, scheme) || hash == text.npos) return std::nullopt;
  // The fragment is Lettuce's master name, or redis-rs's switch for verification.
  const std::string_view fragment = text.substr(hash + 1);
  const bool names_master = scheme.ends_with("-sentinel") && all_of(fragment, unreserved);
  if (!names_master && fragment != "insecure") return std::nullopt;
  parts given = read_urls(text.substr(0, hash));
  if (!given.parameters.empty() && given.parameters.back().is("*password")) return std::nullopt;
  given.parameters.push_back(names_master ? parameter("sentinelMasterId", fragment)
                                          : parameter("verify", "no"));
  return given;
}

// Applies the scheme, and returns the master's name if the path has one.
std::string read_redis_scheme(draft& d, const std::string& scheme) {
  const auto mark = scheme.find_first_of("+-");
  const std::string variant = mark == scheme.npos ? "" : scheme.substr(mark + 1);
  if (matches_any("rediss* valkeys* *+ssl *+tls", scheme))
    d.tls.at_least(tls_level::require, scheme + "://");
  if (scheme == "sentinel" || variant == "sentinel") {
    d.scheme += "+sentinel";
    if (!scheme.ends_with("+sentinel") && d.path.find_first_not_of("0123456789") == d.path.npos)
      return {};
    const std::string path = d.path;
    std::string_view master = path;
    d.path = cut_at(master, '/').value_or("");
    return std::string(master);
  }
  if (matches_any("cluster clusters independent", variant)) {
    d.scheme += "+" + variant;
  } else if (!variant.empty() && !matches_any("socket unix ssl tls", variant)) {
    throw usage_error(
        "has an unknown scheme; use redis, redis+sentinel, redis+cluster, redis+clusters or "
        "redis+independent, or rediss... for TLS");
  } else if (d.hosts.empty() && d.path.find_first_not_of("0123456789") != d.path.npos) {
    d.socket = "/" + d.path;
    d.path.clear();
  }
  return {};
}

void read_redis_login(draft& d, const parts& given) {
  if (d.scheme == "redis" && given.has("mastername")) {
    // In a failover URL of go-redis, the login before the '@' is for the sentinels.
    if (!d.user.empty())
      d.query[given.login_has_colon ? "sentinel-user" : "sentinel-password"] =
          std::exchange(d.user, "");
    if (!d.password.empty()) d.query["sentinel-password"] = std::exchange(d.password, "");
  } else if (!d.user.empty() && d.user != "default" && !given.login_has_colon &&
             !given.has("password* pwd auth") && !has_password_command()) {
    d.password = std::exchange(d.user, "");
    d.notes.emplace_back("using the text before '@' as the password, as redis-cli and Lettuce do");
  }
}

void settle_redis_topology(draft& d, const parts& given, const std::string& master) {
  const auto servers = d.servers();
  if (d.scheme == "redis") {
    const bool guessed_sentinel =
        given.scheme.empty() && !servers.empty() && servers[0].port == 26379;
    if (!master.empty() || guessed_sentinel) {
      d.scheme += "+sentinel";
    } else if (given.has("addr")) {
      d.scheme += "+cluster";
    }
  }
  if (d.query.erase("tls") > 0) d.scheme.replace(0, 5, "rediss");
  if (matches_any("redis rediss", d.scheme) && servers.size() > 1) {
    d.path.clear();
    const std::string rest = d.suggestion().substr(d.scheme.size());
    throw usage_error(
        "has several hosts; use {0}+cluster{1} for a Redis Cluster or {0}+independent{1} for "
        "independent servers, or list only the primary",
        d.scheme, rest);
  }
  if (!d.scheme.ends_with("+sentinel")) {
    if (d.scheme.find('+') != d.scheme.npos && d.path == "0") d.path.clear();
    return;
  }
  const std::string database = std::exchange(d.path, master);
  if (master.empty()) {
    d.path = "MASTER";
    throw usage_error("does not name the Sentinel master; use {}", d.suggestion());
  }
  if (!database.empty() && database != "0") d.path += "/" + database;
}

draft interpret_redis(const parts& given) {
  draft d("redis", given);
  if (d.path.ends_with('/')) d.path.pop_back();
  std::string master = read_redis_scheme(d, given.scheme);
  read_redis_login(d, given);
  for (const parameter& p : given.parameters) {
    if (p.is("sentinelmasterid mastername servicename")) {
      assign(master, p);
    } else if (p.is("addr")) {
      for (const host_port& h : split_hosts(p.value)) d.hosts.push_back(h);
    } else if (p.is("db database virtualhost")) {
      d.path = p.value;  // overrides the path in redis-py, go-redis and Lettuce
    } else if (p.is("auth")) {
      assign(d.password, p);
    } else if (p.is("disabledcommands") ||
               (p.is("proxy") && p.value_is("none twemproxy envoyproxy"))) {
      d.ignored.push_back(p.name);
    } else if (p.is("sslprotocols") && p.value_is("*tls12*")) {
      d.notes.push_back(p.name + ": lockmark uses TLS 1.2 or later");
    } else {
      d.read(p, redis_harmless_keys);
    }
  }
  if (!d.user.empty() && d.password.empty() && !d.query.contains("password-env") &&
      !d.query.contains("password-file") && !has_password_command()) {
    if (d.user != "default") throw usage_error("has a user without a password");
    d.user.clear();
  }
  d.settle_tls();
  // StackExchange.Redis has another default port for TLS.
  if (!given.is_url && d.query.contains("tls") && master.empty() && d.ports.empty())
    d.ports = "6380";
  settle_redis_topology(d, given, master);
  return d;
}

// A cluster client takes the URL of one node. The TLS parameters are those of redis-py, because the
// other libraries have none.
void adapt_redis_url(const config::target& server, config::url& url) {
  const config::tls_access& tls = server.tls;
  if (url.scheme.ends_with("+cluster")) {
    url.scheme.erase(url.scheme.find('+'));
    url.hosts.resize(1);
  }
  if (tls.on && !url.scheme.starts_with("rediss")) url.scheme.replace(0, 5, "rediss");
  replace_tls_parameters(url,
                         {{"ssl_ca_certs", tls.ca},
                          {"ssl_certfile", tls.cert},
                          {"ssl_keyfile", tls.key},
                          {"ssl_password", tls.key_password},
                          {"ssl_cert_reqs", tls.verify ? "" : "none"},
                          {"ssl_check_hostname", tls.verify && tls.verify_name ? "" : "false"}});
  if (url.scheme != "redis" || !url.hosts.front().is_unix_socket()) return;
  if (!url.path.empty()) url.query.emplace_back("db", url.path);
  url.scheme = "unix";
  url.path = std::exchange(url.hosts, {}).front().host.substr(1);
}

}  // namespace

dialect redis_dialect() {
  return {.schemes = redis_schemes,
          .ports = "6379 26379",
          .socket_paths = "*redis* *valkey*",
          .split_own_syntax = split_redis_syntax,
          .interpret = interpret_redis,
          .adapt_url = adapt_redis_url};
}

}  // namespace lockmark::connection_string
