#include "drivers/redis/connection/target.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "drivers/redis/protocol/resp.hpp"
#include "drivers/target_tls.hpp"
#include "harness/api/driver.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::redis {

std::string target::name() const {
  std::string text = tls.on ? "rediss" : "redis";
  if (how == form::sentinel) text += "+sentinel";
  if (how == form::cluster) text += "+cluster";
  std::string_view separator = "://";
  for (const auto& h : hosts) {
    text += fmt::format("{}{}", separator, to_string(h));
    separator = ",";
  }
  if (how == form::sentinel) text += fmt::format("/{}", path);
  if (db != 0) text += fmt::format("/{}", db);
  return text;
}

std::string target::url_as(std::string_view topology, std::string_view master_name) const {
  config::target other = static_cast<const config::target&>(*this);
  other.scheme = scheme.substr(0, scheme.find('+')).append(topology);
  other.path = master_name;
  if (db != 0) other.path += fmt::format("{}{}", master_name.empty() ? "" : "/", db);
  return other.redacted();
}

std::vector<target> parse_targets(std::string_view url) {
  const auto read = config::parse_target(url);
  if (!read) throw usage_error("the Redis URL {}", read.error().sentence);
  if (!read->scheme.starts_with("redis")) {
    throw usage_error("this lock needs a Redis target, but the URL scheme is {}", read->scheme);
  }
  if (!read->user.empty() && read->password.empty()) {
    throw usage_error("the Redis URL has a user without a password");
  }
  if (read->tls.preferred && !read->tls.on) {
    throw usage_error("Redis cannot negotiate TLS (sslmode=prefer); use rediss:// or redis://");
  }
  if (!read->client_parameters.empty()) {
    throw usage_error("the Redis driver does not support the URL parameter '{}'",
                      read->client_parameters.begin()->first);
  }
  target one{*read};
  one.secure = load_tls(one.tls, config::proxied_servers(one));
  std::string database = one.path;
  if (one.scheme.ends_with("+sentinel")) {
    one.how = target::form::sentinel;
    one.path.resize(std::min(one.path.find('/'), one.path.size()));  // the master's name
    database.erase(0, one.path.size() + 1);
  } else if (one.scheme.ends_with("+cluster") || one.scheme.ends_with("+clusters")) {
    one.how = target::form::cluster;
  }
  one.db = whole_number<int>(database).value_or(0);
  const bool many = one.scheme.ends_with("+independent") || one.scheme.ends_with("+clusters");
  if (!many) return {one};
  one.one_of_several = read->hosts.size() > 1;
  std::vector<target> each;
  for (const auto& h : read->hosts) {
    one.hosts = {h};
    each.push_back(one);
  }
  return each;
}

}  // namespace lockmark::redis
