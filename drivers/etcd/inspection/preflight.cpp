#include "drivers/etcd/inspection/preflight.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdio>

#include "harness/base/lists.hpp"

namespace lockmark::etcd {
namespace {

// Pages are dated to the second, and fetched one after the other.
constexpr std::int64_t clocks_agree_s = 3;

long long in_ms(duration d) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(d).count();
}

bool is_too_old(const std::string& version) {
  int major = 0, minor = 0;
  if (std::sscanf(version.c_str(), "%d.%d", &major, &minor) != 2) return false;
  return major < 3 || (major == 3 && minor < 4);
}

std::optional<finding> judge_silence(const std::vector<member_report>& members) {
  std::vector<std::string> silent;
  for (const member_report& m : members) {
    if (!m.failure.empty()) silent.push_back(m.address);
  }
  if (silent.empty()) return std::nullopt;
  return finding{false, fmt::format("{} of {} servers could not be reached: {}", silent.size(),
                                    members.size(), joined(silent))};
}

std::optional<finding> judge_space(const member_report& m) {
  if (m.raised.out_of_space) {
    return finding{
        true,
        fmt::format("{} has raised the NOSPACE alarm and rejects writes. Compact and defragment "
                    "it, or raise --quota-backend-bytes, and then run etcdctl alarm disarm",
                    m.address)};
  }
  return std::nullopt;
}

std::optional<finding> judge_clocks(const std::vector<member_report>& members) {
  std::vector<std::int64_t> clocks;
  for (const member_report& m : members) {
    if (m.clock_s) clocks.push_back(*m.clock_s);
  }
  if (clocks.empty()) return std::nullopt;
  const auto [least, most] = std::ranges::minmax(clocks);
  if (most - least < clocks_agree_s) return std::nullopt;
  return finding{false, fmt::format("the servers' clocks differ by {} s. This does not affect "
                                    "leases, but it can make logins and certificate checks fail",
                                    most - least)};
}

}  // namespace

std::optional<finding> judge_ttl(duration asked, duration granted) {
  if (in_ms(asked) == in_ms(granted)) return std::nullopt;
  return finding{
      false,
      fmt::format(
          "the job requests a session timeout of {} ms, but the servers grant leases of {} ms: use "
          "a whole number of seconds that is at least 1.5 times the servers' --election-timeout",
          in_ms(asked), in_ms(granted))};
}

std::optional<finding> judge_streams(std::uint32_t limit, std::uint32_t clients, waiting waits) {
  const std::uint64_t permanent = waits == waiting::on_a_watch ? 2 : 1;  // keep-alive and watch
  if (limit >= permanent + clients) return std::nullopt;
  const bool can_block = limit <= permanent || waits == waiting::in_a_call;
  return finding{
      can_block,
      fmt::format("the server allows {} concurrent streams per connection and an instance needs "
                  "{}, so {}: raise --max-concurrent-streams or the proxy's limit{}",
                  limit, permanent + clients,
                  can_block ? "waiters would block releases and lease renewals"
                            : "requests will queue in the client",
                  limit > permanent ? fmt::format(", or set load.clients={} and use more instances",
                                                  limit - permanent)
                                    : "")};
}

std::optional<std::string> lock_service_jwt_defect(std::string_view version) {
  constexpr std::array<std::string_view, 4> affected{"3.4.22", "3.4.23", "3.4.24", "3.5.6"};
  if (std::ranges::find(affected, version) == affected.end()) return std::nullopt;
  return fmt::format(
      "the lock service of etcd {} hangs and leaks memory once a JWT has expired, so a contended "
      "run stops at that point: upgrade etcd, use etcd/mutex, or keep the run shorter than the ttl "
      "in --auth-token",
      version);
}

std::optional<finding> judge_tokens(const std::vector<member_report>& members, waiting waits) {
  for (const member_report& m : members) {
    const auto defect = lock_service_jwt_defect(m.status.version);
    if (defect && m.issues_jwts && waits == waiting::in_a_call) return finding{false, *defect};
  }
  const auto proxy = std::ranges::find_if(members, &member_report::is_grpc_proxy);
  if (proxy == members.end()) return std::nullopt;
  return finding{false,
                 fmt::format("{} is an etcd grpc-proxy, which does not pass valid auth tokens for "
                             "all watches and lease renewals. Waiters can stall and leases can "
                             "expire. If you use authentication, connect to the members directly",
                             proxy->address)};
}

std::optional<finding> judge_descriptors(std::uint64_t limit, std::uint64_t in_use,
                                         std::uint64_t connections) {
  constexpr std::uint64_t spare = 32;
  const std::uint64_t needed = connections + in_use + spare;
  if (needed <= limit) return std::nullopt;
  return finding{true,
                 fmt::format("the run's {} connections and the files already open need {} file "
                             "descriptors, but the limit is {}: raise it with ulimit -n {}",
                             connections, needed, limit, needed)};
}

std::vector<finding> judge_members(std::string_view server,
                                   const std::vector<member_report>& members) {
  std::vector<finding> all;
  const auto note = [&all](std::optional<finding> f) {
    if (f) all.push_back(std::move(*f));
  };
  note(judge_silence(members));
  bool may_have_leader = false;
  for (const member_report& m : members) {
    if (!m.failure.empty()) continue;
    may_have_leader = may_have_leader || !m.has_status() || m.status.leader != 0;
    if (!m.has_status()) {
      all.push_back(
          {.sentence = fmt::format(
               "could not check the version and leader of {}: allow the Status call or /metrics",
               m.address),
           .unchecked = true});
    }
    if (is_too_old(m.status.version)) {
      all.push_back({true, fmt::format("{} runs etcd {}; these locks need 3.4 or newer", m.address,
                                       m.status.version)});
    }
    if (m.raised.corrupt) {
      all.push_back(
          {true,
           fmt::format(
               "{} has raised the CORRUPT alarm: the cluster's members store inconsistent data",
               m.address)});
    }
    note(judge_space(m));
  }
  if (!may_have_leader) {
    all.push_back({true, fmt::format("{} has no leader: a majority of its members must be up and "
                                     "reach each other",
                                     server)});
  }
  note(judge_clocks(members));
  return all;
}

}  // namespace lockmark::etcd
