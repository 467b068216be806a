#include "drivers/redis/inspection/preflight.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/base/durability.hpp"
#include "harness/base/process/descriptors.hpp"

namespace lockmark::redis {
namespace {

constexpr std::uint64_t mebibyte = std::uint64_t{1} << 20;
// Estimates: a connection's query and reply buffers, a counter with its name, and the scripts and
// per-command statistics of a run.
constexpr std::uint64_t bytes_per_connection = 40'000;
constexpr std::uint64_t bytes_per_key = 160;
constexpr std::uint64_t bytes_per_run = 250'000;
// For the run's marker, its quota checks, its cluster inspection and its counters, and at least one
// for other clients.
constexpr std::uint64_t spare_connections = 6;

std::string in_mebibytes(std::uint64_t bytes) {
  return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / mebibyte);
}

finding unchecked_limit(std::string_view server, std::string_view settings) {
  return {.sentence = fmt::format("{} does not report {}; allow INFO to enable this check", server,
                                  settings),
          .unchecked = true};
}

std::optional<finding> judge_connections(std::string_view server, const crowd& c) {
  if (c.limit == 0) return unchecked_limit(server, "maxclients");
  if (auto too_many = judge_crowd(server, c)) return too_many;
  const std::uint64_t unused = c.limit - c.there;
  const bool exhausts = c.wanted + spare_connections > unused;
  if (!exhausts && 3 * c.wanted < unused) return std::nullopt;
  return finding{.fatal = exhausts,
                 .sentence = fmt::format(
                     "the run needs {} of the {} free connections on {} (maxclients {}), so other "
                     "clients may be refused: raise maxclients or use fewer clients",
                     c.wanted, unused, server, c.limit)};
}

std::optional<finding> judge_footprint(std::string_view server, const memory_usage& memory,
                                       const footprint& run) {
  if (memory.used == 0)
    return unchecked_limit(server, "its memory use and eviction settings (maxmemory)");
  const std::uint64_t least = bytes_per_run + run.connections * bytes_per_connection;
  const std::uint64_t most = least + run.lasting_keys * bytes_per_key;
  if (memory.limit == 0 || most <= memory.available()) return std::nullopt;
  const bool fatal = least > memory.available();
  return finding{
      .fatal = fatal,
      .sentence = fmt::format(
          "{} uses {} of its maxmemory of {}, and the run needs up to {} more, so it {}: raise "
          "maxmemory, or use fewer clients or keys",
          server, in_mebibytes(memory.used), in_mebibytes(memory.limit), in_mebibytes(most),
          fatal ? "could cause evictions or failed writes for other clients" : "may stop early")};
}

std::optional<finding> judge_idle_timeout(std::string_view server, std::uint64_t timeout_s,
                                          duration longest_idle) {
  const auto idle_s = std::chrono::ceil<std::chrono::seconds>(longest_idle).count();
  if (timeout_s == 0 || static_cast<std::uint64_t>(idle_s) <= timeout_s) return std::nullopt;
  return finding{.sentence = fmt::format(
                     "{} closes connections that are idle for {} s, so latencies include the time "
                     "to reconnect. To avoid this, raise the server's timeout setting",
                     server, timeout_s)};
}

}  // namespace

memory_usage memory_usage::from_info(std::string_view info) {
  const std::uint64_t all = number_in(info_field(info, "used_memory"));
  const std::uint64_t exempt = number_in(info_field(info, "mem_not_counted_for_evict"));
  return {.used = all - std::min(all, exempt), .limit = number_in(info_field(info, "maxmemory"))};
}

std::uint64_t memory_usage::available() const {
  const std::uint64_t ceiling = limit - std::min(limit / 10, 64 * mebibyte);
  return ceiling - std::min(ceiling, used);
}

quota_status judge_memory(std::string_view server, const memory_usage& memory) {
  if (memory.limit == 0) return {.recheck_after = std::chrono::seconds{10}};
  if (memory.available() == 0) {
    return {.stop_reason = fmt::format(
                "{} uses {} of its maxmemory of {}, and more load could cause evictions or failed "
                "writes for other clients: raise maxmemory, or use fewer clients or keys",
                server, in_mebibytes(memory.used), in_mebibytes(memory.limit))};
  }
  // More than one server can create with a script call for each key.
  constexpr std::uint64_t keys_per_ms = 200;
  const std::uint64_t ms = memory.available() / (keys_per_ms * bytes_per_key);
  return {.recheck_after = std::chrono::milliseconds{std::clamp<std::uint64_t>(ms, 10, 1000)}};
}

std::vector<finding> judge_limits(std::string_view server, const server_limits& limits,
                                  const footprint& run) {
  const crowd connections{run.connections, limits.max_clients, limits.connected_clients};
  std::vector<finding> found;
  for (const auto& f : {judge_connections(server, connections),
                        judge_eviction(server, limits.eviction_policy, limits.memory.limit),
                        judge_footprint(server, limits.memory, run),
                        judge_idle_timeout(server, limits.idle_timeout_s, run.longest_idle)}) {
    if (f) found.push_back(*f);
  }
  return found;
}

std::optional<finding> judge_crowd(std::string_view server, const crowd& c) {
  if (c.limit == 0 || c.there + c.wanted <= c.limit) return std::nullopt;
  return finding{.fatal = true,
                 .sentence = fmt::format("{} allows {} connections and has {} open, but the run "
                                         "needs {} more: raise maxclients or use fewer clients",
                                         server, c.limit, c.there, c.wanted),
                 .exceeds = client_limit::of_server};
}

std::optional<finding> judge_descriptors(std::uint64_t wanted, std::uint64_t limit) {
  const auto shortage = descriptor_shortage("the run needs", wanted, limit);
  if (!shortage) return std::nullopt;
  return finding{.fatal = true, .sentence = *shortage, .exceeds = client_limit::of_this_machine};
}

std::optional<finding> judge_eviction(std::string_view server, std::string_view policy,
                                      std::uint64_t limit) {
  const bool evicts = policy.starts_with("allkeys-") || policy.starts_with("volatile-");
  if (!evicts) return std::nullopt;
  // A managed service may enforce a limit that it does not report.
  if (limit == 0) {
    return finding{.sentence =
                       fmt::format("{} reports no memory limit, but if a limit is enforced, the "
                                   "policy {} can evict locks: set maxmemory-policy to noeviction",
                                   server, policy)};
  }
  return finding{.fatal = false,
                 .sentence = fmt::format("{} can evict locks (policy {}) when its memory use "
                                         "reaches {} bytes: set maxmemory-policy to noeviction",
                                         server, policy, limit)};
}

std::optional<finding> judge_permission(std::string_view server, std::string_view command,
                                        const reply& said) {
  if (!said.is(reply::kind::error)) return std::nullopt;
  return finding{
      .fatal = true,
      .sentence = fmt::format("{} does not allow this user to run {}, which the lock needs: {}",
                              server, command, excerpt(said.text))};
}

std::string_view durability_of(std::string_view appendonly, std::string_view appendfsync) {
  if (appendonly == "no") return "none";
  if (appendonly != "yes" || appendfsync.empty()) return "";
  if (appendfsync == "always") return "each change";
  return appendfsync == "everysec" ? durability::all_but_a_second : durability::left_to_kernel;
}

}  // namespace lockmark::redis
