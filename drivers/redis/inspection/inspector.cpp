#include "drivers/redis/inspection/inspector.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "harness/base/durability.hpp"

namespace lockmark::redis {
namespace {

std::string_view or_unknown(std::string_view fact) {
  return fact.empty() ? "unknown" : fact;
}

}  // namespace

task<reply> inspector::send(std::vector<std::string> words, time_point deadline) {
  const std::vector<argument> command(words.begin(), words.end());
  deadline = std::min(deadline, loop_.now() + housekeeping_timeout);
  const auto known = known_.find(words.front());
  if (known != known_.end()) {
    if (known->second.is(reply::kind::error)) co_return known->second;
    co_return co_await connection_.demand(deadline, command);
  }
  // Leaves time for the following commands, even if those are ignored as well.
  const duration patience = (deadline - loop_.now()) / 3;
  reply r = co_await connection_.probe(deadline, patience, command);
  if (is_denied(r)) known_.emplace(words.front(), r);
  if (!r.is(reply::kind::error)) known_.try_emplace(words.front());
  co_return r;
}

task<std::string> inspector::info(time_point deadline, const char* section) {
  reply r = co_await ask(deadline, "INFO", section);
  if (!r.is(reply::kind::text)) r.text.clear();
  co_return std::move(r.text);
}

// From INFO if it has the setting, otherwise from CONFIG GET; empty if neither has.
task<std::string> inspector::setting(std::string_view info_text, const char* setting_name,
                                     time_point deadline) {
  std::string field = setting_name;
  std::ranges::replace(field, '-', '_');
  const std::string_view value = info_field(info_text, field);
  if (!value.empty()) co_return std::string{value};
  const reply r = co_await ask(deadline, "CONFIG", "GET", setting_name);
  co_return std::string{setting_in(r)};
}

task<void> inspector::reject_sentinel(bool is_certain, time_point deadline) {
  const reply masters = co_await ask(deadline, "SENTINEL", "MASTERS");
  // Other servers do not know the command, so they do not check the permission for it.
  if (!is_certain && !masters.is(reply::kind::array) && !masters.is_error("NOPERM")) co_return;
  std::vector<std::string> urls;
  for (const reply& master : masters.parts) {
    if (master.parts.size() < 2 || master.parts[0].text != "name") continue;
    urls.push_back(master_.url_as("+sentinel", excerpt(master.parts[1].text)));
  }
  if (urls.empty()) urls.push_back(master_.url_as("+sentinel", "MASTER_NAME"));
  throw usage_error(
      "{} is a Sentinel; use {}{}", name(), fmt::format("{}", fmt::join(urls, " or ")),
      master_.password.empty()
          ? ""
          : " and pass the Sentinel's password with the parameter sentinel-password-env");
}

task<void> inspector::check_mode(const target& deployment, std::string_view info_text,
                                 std::string own_key, time_point deadline) {
  const std::string_view mode = mode_in(info_text);
  const bool wants_cluster = deployment.how == target::form::cluster;
  // Without INFO, a write reveals the mode. These keys do not exist and are in different slots.
  reply write;
  if (mode.empty() && !wants_cluster) {
    const std::string first = own_key + ":a";
    const std::string second = own_key + ":b";
    write = co_await ask(deadline, "DEL", first, second);
  }
  if (mode == "sentinel" || (is_denied(write) && !write.is_error("NOPERM"))) {
    co_await reject_sentinel(mode == "sentinel", deadline);
  }
  if (!wants_cluster &&
      (mode == "cluster" || write.is_error("CROSSSLOT") || write.is_error("MOVED"))) {
    throw usage_error("{} is a node of a Redis Cluster; use {}", name(),
                      master_.url_as("+cluster"));
  }
  if (wants_cluster && mode == "standalone") {
    throw usage_error("{} is not a Redis Cluster; use {}", deployment.name(), master_.url_as(""));
  }
}

task<description> inspector::describe(std::string_view info_text, time_point deadline) {
  const product server = product_in(info_text);
  description about;
  about.emplace_back("server.name", info_text.empty() ? "unknown" : server.name);
  about.emplace_back("server.version", or_unknown(server.version));
  about.emplace_back("server.mode", or_unknown(mode_in(info_text)));
  about.emplace_back("server.role", or_unknown(info_field(info_text, "role")));
  std::string appendonly = co_await setting(info_text, "appendonly", deadline);
  const std::string_view aof = info_field(info_text, "aof_enabled");
  if (appendonly.empty() && !aof.empty()) appendonly.append(aof == "1" ? "yes" : "no");
  const std::string appendfsync = co_await setting(info_text, "appendfsync", deadline);
  const reply save = co_await ask(deadline, "CONFIG", "GET", "save");  // may be set and empty
  const std::string policy = co_await setting(info_text, "maxmemory-policy", deadline);
  about.emplace_back("server.appendonly", or_unknown(appendonly));
  about.emplace_back("server.appendfsync", or_unknown(appendfsync));
  about.emplace_back("server.save", save.parts.empty() ? "unknown" : setting_in(save));
  about.emplace_back("server.maxmemory-policy", or_unknown(policy));
  std::string_view survives = durability_of(appendonly, appendfsync);
  if (survives == durability::each_change) {
    const std::string pauses = co_await setting(info_text, "no-appendfsync-on-rewrite", deadline);
    if (pauses == "yes") survives = durability::except_while_saving;
  }
  if (!survives.empty()) about.emplace_back("server.durability", survives);
  co_return about;
}

task<server_limits> inspector::limits(time_point deadline) {
  const std::string text = co_await info(deadline);
  const std::string max_clients = co_await setting(text, "maxclients", deadline);
  const std::string max_memory = co_await setting(text, "maxmemory", deadline);
  const std::string timeout = co_await setting(text, "timeout", deadline);
  server_limits found;
  found.max_clients = number_in(max_clients);
  found.connected_clients = number_in(info_field(text, "connected_clients")) +
                            number_in(info_field(text, "connected_slaves")) +
                            number_in(info_field(text, "cluster_connections"));
  found.memory = {.used = memory_usage::from_info(text).used, .limit = number_in(max_memory)};
  found.eviction_policy = co_await setting(text, "maxmemory-policy", deadline);
  found.idle_timeout_s = number_in(timeout);
  co_return found;
}

}  // namespace lockmark::redis
