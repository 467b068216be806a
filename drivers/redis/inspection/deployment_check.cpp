#include "drivers/redis/inspection/deployment_check.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "drivers/redis/protocol/replies.hpp"
#include "harness/base/async/lanes.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::redis {
namespace {

// Sentinels and nodes may disagree this long after a failover. Sentinels exchange their
// configuration every two seconds.
constexpr duration time_to_agree = std::chrono::seconds{3};
// Connections to each sentinel, seed node and announced primary, any of which may be a balancer.
constexpr unsigned small_sample = 4;

// Empty if the server is a writable primary.
std::string state_of(const found_server& server) {
  const bool is_replica = server.id.is_replica && !server.id.primary.empty();
  const std::string of_primary = is_replica ? " of " + server.id.primary : "";
  if (server.id.is_writable_replica) return "is a writable replica" + of_primary;
  if (server.accepts_writes()) return "";
  return std::string{server.refusal->state} + (server.refusal->remedy.empty() ? of_primary : "");
}

std::string_view remedy_for_replica(const target& where) {
  if (where.one_of_several) return "list only independent primaries";
  if (where.how != target::form::single) return "wait for the failover to end, or repair it";
  return "use an address that leads only to the primary";
}

// "A and B", or "2 servers" if they cannot be told apart by name.
std::string list_of(const std::vector<const found_server*>& servers) {
  std::set<std::string> names;
  for (const found_server* server : servers) names.insert(server->name);
  if (names.size() < servers.size()) return "several servers (allow INFO to see which)";
  return fmt::format("{}", fmt::join(names, " and "));
}

// A key for each primary that can hold the run's keys. A prefix with a hash tag leaves only one.
std::map<host_port, std::string> keys_by_primary(const topology_report& report,
                                                 const std::string& stem) {
  constexpr unsigned most_attempts = 50'000;
  std::map<host_port, std::string> keys;
  for (unsigned n = 0; n < most_attempts && keys.size() < report.primaries.size(); ++n) {
    const std::string key = fmt::format("{}:{}", stem, n);
    if (const host_port* const primary = report.primary_of(key)) keys.try_emplace(*primary, key);
  }
  return keys;
}

bool mentions_other_name(std::string_view text) {
  return text.find(other_name_advice) != text.npos;
}

// Checks that the deployments of redis+independent or redis+clusters do not share their keys.
// Otherwise one server has several votes in a Redlock.
class independence_test {
 public:
  independence_test(loop& l, std::vector<connection*> all, std::string stem)
      : loop_(l), all_(std::move(all)), stem_(std::move(stem)) {}

  task<cluster_status> run(time_point deadline) {
    constexpr duration replication_delay = std::chrono::milliseconds{20};
    const duration third = (deadline - loop_.now()) / 3;
    co_await on_all(&independence_test::write, deadline - 2 * third);
    co_await loop_.sleep_for(replication_delay);
    co_await on_all(&independence_test::look_for_others, deadline - third);
    co_await on_all(&independence_test::erase, deadline);
    if (shared_.empty()) co_return status_;
    co_return not_independent(all_[shared_.begin()->first]->name(),
                              all_[shared_.begin()->second]->name());
  }

 private:
  using step = task<void> (independence_test::*)(std::size_t, time_point);
  static constexpr int lifetime_ms = 10'000;

  task<void> on_all(step what, time_point deadline) {
    return in_lanes(loop_, all_.size(), all_.size(),
                    [=, this](std::size_t i) { return on_one(what, i, deadline); });
  }

  task<void> on_one(step what, std::size_t i, time_point deadline) {
    try {
      co_await (this->*what)(i, deadline);
    } catch (const no_server& e) {
      status_.unproven = fmt::format("could not check that the servers are distinct: {}", e.what());
    }
  }

  std::string key_of(std::size_t i) const { return fmt::format("{}:server{}", stem_, i + 1); }

  task<void> write(std::size_t i, time_point deadline) {
    const std::string key = key_of(i);
    const reply r = co_await all_[i]->demand(deadline, "SET", key, "1", "PX", lifetime_ms);
    if (r.is(reply::kind::error)) throw no_server(answered_with_error(all_[i]->name(), "SET", r));
  }

  // Nobody writes key_of(all_.size()), so it exposes a server that replies OK to everything.
  task<void> look_for_others(std::size_t i, time_point deadline) {
    for (std::size_t other = all_.size() + 1; other-- > 0;) {
      if (other == i) continue;
      const std::string key = key_of(other);
      const reply r = co_await all_[i]->demand(deadline, "SET", key, "1", "XX", "PX", lifetime_ms);
      if (r.is(reply::kind::nil)) continue;
      if (other == all_.size() || !r.is(reply::kind::status)) {
        throw no_server(answered_wrongly(all_[i]->name(), "SET", r));
      }
      shared_.emplace(std::min(i, other), std::max(i, other));
    }
  }

  task<void> erase(std::size_t i, time_point deadline) {
    const std::string key = key_of(i);
    co_await all_[i]->demand(deadline, "DEL", key);
  }

  loop& loop_;
  const std::vector<connection*> all_;
  const std::string stem_;
  std::set<std::pair<std::size_t, std::size_t>> shared_;
  cluster_status status_;
};

}  // namespace

void merge_into(cluster_status& all, const cluster_status& part) {
  if (all.unproven.empty() || mentions_other_name(part.unproven)) all.unproven = part.unproven;
  if (all.is != cluster_status::defect::none) return;
  all.is = part.is;
  all.reason = part.reason;
}

cluster_status not_independent(const std::string& one, const std::string& other) {
  cluster_status status;
  status.is = cluster_status::defect::split;
  status.reason = fmt::format(
      "{} and {} are not independent: they share their keys, so they are the same server or "
      "Cluster, or one replicates the other; list each independent deployment only once",
      one, other);
  return status;
}

task<cluster_status> check_independence(loop& l, std::vector<connection*> deployments,
                                        std::string stem, time_point deadline) {
  if (deployments.size() < 2) co_return cluster_status{};
  independence_test test{l, std::move(deployments), std::move(stem)};
  co_return co_await test.run(deadline);
}

task<cluster_status> deployment_check::inspect(inspection depth, time_point deadline) {
  task<cluster_status> checks = where_.how == target::form::single
                                    ? inspect_address(depth, deadline)
                                    : inspect_announced(depth, deadline);
  cluster_status status = co_await std::move(checks);
  // Other hosts may have answered, but a client could still choose this one.
  if (mentions_other_name(dial_.failure())) status.unproven = dial_.failure();
  co_return status;
}

task<std::string> deployment_check::obstacle_to_cleaning(time_point deadline) {
  const cluster_status status = co_await inspect(inspection::thorough, deadline);
  if (status.is == cluster_status::defect::split) {
    co_return status.reason + ", and clean each primary separately";
  }
  // A primary that is out of memory, for example, still allows DEL.
  const auto is_replica = [](const found_server& s) {
    return s.id.is_writable_replica || (!s.accepts_writes() && s.refusal->remedy.empty());
  };
  const bool is_blocked =
      census_.servers().size() > 1 || std::ranges::any_of(census_.servers(), is_replica);
  co_return is_blocked ? status.reason : std::string{};
}

std::string deployment_check::run_id() const {
  const bool is_clear = census_.servers().size() == 1 && !census_.run_ids_vary();
  return is_clear ? census_.servers().front().id.run_id : "";
}

task<cluster_status> deployment_check::inspect_address(inspection depth, time_point deadline) {
  const std::vector<host_port> names(1, where_.reached_at(where_.hosts.front()));
  const std::vector<endpoint> endpoints = co_await dial_.endpoints_of(names, deadline);
  if (depth == inspection::thorough) {
    co_await census_.take(endpoints, server_census::full_sample, deadline);
  } else {
    co_await census_.update(endpoints, deadline);
  }
  cluster_status status = judge(census_, where_.name());
  std::set<std::string> primaries;
  for (const found_server& server : census_.servers()) {
    const bool is_primary = !server.id.is_replica && server.accepts_writes();
    if (is_primary && server.misses < server_census::full_sample) primaries.insert(server.name);
  }
  if (primaries.empty()) co_return status;
  // Without a stable identity, a change of the name would not be a failover.
  const bool is_anonymous = census_.servers().back().id.run_id.empty() || census_.run_ids_vary();
  if (primary_.empty() || (!is_anonymous && !primaries.contains(primary_))) {
    primary_ = *primaries.begin();
  }
  status.primaries[""] = primary_;
  co_return status;
}

task<cluster_status> deployment_check::inspect_announced(inspection depth, time_point deadline) {
  cluster_status status;
  const time_point since = loop_.now();
  if (depth == inspection::quick) {
    co_await poll_.update(deadline);
    if (poll_.is_unanimous() || agreed_at_ == time_point{}) agreed_at_ = since;
    if (since - agreed_at_ > time_to_agree) status = co_await compare_reports(deadline);
  } else {
    const time_point settled_by = since + std::min(time_to_agree, (deadline - since) / 2);
    co_await poll_.ask_all(small_sample, deadline);
    while (!poll_.is_unanimous() && loop_.now() < settled_by) {
      co_await loop_.sleep_for(std::chrono::milliseconds{250});
      co_await poll_.ask_all(small_sample, deadline);
    }
    status = co_await compare_reports(deadline);
    const auto keys = keys_by_primary(poll_.accepted(), key_);
    const std::vector<std::pair<host_port, std::string>> shards(keys.begin(), keys.end());
    const auto one = [&](std::size_t i) {
      return inspect_primary(shards[i].first, shards[i].second, deadline);
    };
    const auto each = co_await gather(loop_, shards.size(), one, logins_in_all);
    for (const cluster_status& part : each) merge_into(status, part);
  }
  for (const auto& [part, primary] : poll_.accepted().primaries) {
    status.primaries[part] = to_string(primary);
  }
  co_return status;
}

// Reports that differ are a defect only if the servers that they name for one key are distinct
// and both accept it. One server can have several names, and a node with an outdated map is
// corrected by redirections.
task<cluster_status> deployment_check::compare_reports(time_point deadline) {
  cluster_status status;
  if (poll_.is_unanimous()) co_return status;
  std::set<host_port> primaries;
  std::set<std::string> claims;
  for (const topology_report& report : poll_.reports()) {
    const host_port* const primary = report.primary_of(key_);
    if (primary == nullptr) continue;
    primaries.insert(*primary);
    claims.insert(fmt::format("{} names {}", to_string(report.from), to_string(*primary)));
  }
  if (primaries.size() < 2) co_return status;
  const std::vector<host_port> names(primaries.begin(), primaries.end());
  const std::vector<endpoint> endpoints = co_await dial_.endpoints_of(names, deadline);
  server_census census{loop_, dial_, key_};
  co_await census.take(endpoints, 1, deadline);
  const std::string evidence = fmt::format("{}", fmt::join(claims, ", "));
  if (std::ranges::count_if(census.servers(), &found_server::accepts_writes) < 2) {
    if (!census.gap().empty()) status.unproven = fmt::format("{}; {}", evidence, census.gap());
    co_return status;
  }
  const bool is_sentinel = where_.how == target::form::sentinel;
  status.is = cluster_status::defect::split;
  status.reason = fmt::format(
      "the {} of {} name different primaries, and each grants the same lock ({}); {}",
      is_sentinel ? "sentinels" : "nodes", where_.name(), evidence,
      is_sentinel ? "list only sentinels that monitor the same primary"
                  : "list nodes of only one Cluster, or use redis+clusters:// for several");
  co_return status;
}

task<cluster_status> deployment_check::inspect_primary(host_port primary, std::string key,
                                                       time_point deadline) {
  cluster_status status;
  try {
    const std::vector<host_port> names(1, primary);
    const std::vector<endpoint> endpoints = co_await dial_.endpoints_of(names, deadline);
    server_census census{loop_, dial_, key};
    co_await census.take(endpoints, small_sample, deadline);
    status = judge(census, fmt::format("the primary {} of {}", to_string(primary), where_.name()));
  } catch (const no_server& e) {
    status.unproven = fmt::format("could not inspect {}: {}", to_string(primary), e.what());
  }
  co_return status;
}

cluster_status deployment_check::judge(const server_census& census,
                                       const std::string& subject) const {
  std::vector<const found_server*> servers;
  for (const found_server& server : census.servers()) servers.push_back(&server);
  std::ranges::sort(servers, {}, &found_server::name);
  cluster_status status;
  const auto faulty =
      std::ranges::find_if(servers, [](const found_server* s) { return !state_of(*s).empty(); });
  if (faulty != servers.end()) {
    const found_server& server = **faulty;
    std::string who = subject;
    if (servers.size() > 1) {
      const bool has_name = std::ranges::count(servers, server.name, &found_server::name) == 1;
      who += fmt::format(" leads to {}, and {}", list_of(servers),
                         has_name ? server.name : "one of them");
    }
    const bool has_remedy = !server.accepts_writes() && !server.refusal->remedy.empty();
    const bool two_grant = std::ranges::count_if(servers, &found_server::accepts_writes) > 1;
    const bool is_split = two_grant || server.id.is_writable_replica;
    status.is = is_split ? cluster_status::defect::split : cluster_status::defect::read_only;
    status.reason = fmt::format("{} {}; {}", who, state_of(server),
                                has_remedy ? server.refusal->remedy : remedy_for_replica(where_));
  } else if (servers.size() > 1) {
    status.is = cluster_status::defect::split;
    status.reason = fmt::format(
        "{} leads to {}, which do not share their keys, so each grants the same lock; use an "
        "address that leads to only one primary",
        subject, list_of(servers));
  } else if (census.run_ids_vary()) {
    status.unproven = fmt::format(
        "{} reports several run ids, but its connections see each other's writes. That is safe "
        "for a sharding proxy, and unsafe for primaries that replicate to each other",
        subject);
  } else {
    status.unproven = census.gap();
  }
  return status;
}

}  // namespace lockmark::redis
