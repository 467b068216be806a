#include "studies/capacity/answer/advice.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/engine/run/demand.hpp"
#include "harness/job/values/load_limits.hpp"
#include "studies/capacity/answer/diagnosis.hpp"
#include "studies/capacity/answer/words.hpp"

namespace lockmark::capacity {
namespace {

// The clients or connections that the rate needs, and in any case more than the search had.
std::uint64_t needed_for(const findings& f, double rate_per_s, std::uint64_t had) {
  const std::uint64_t needed =
      run::clients_with_headroom(rate_per_s / operating_share * cycle_s(f));
  return needed > had ? needed : 2 * had;
}

// The mean rate of a trace does not show how many clients its bursts need.
std::string clients_text(const findings& f, double rate_per_s) {
  if (f.trace) return "more";
  return fmt::format("at least {}", needed_for(f, rate_per_s, f.search.saturated.clients));
}

std::uint64_t needed_pool(const findings& f, double rate_per_s) {
  const full_load& full = f.search.saturated;
  return needed_for(f, rate_per_s / static_cast<double>(full.instances), full.pool_size);
}

std::string pool_fix(const findings& f, double rate_per_s) {
  const full_load& full = f.search.saturated;
  const std::uint64_t size = needed_pool(f, rate_per_s);
  const bool lacks_clients = full.clients_are_fixed && size * full.instances > full.clients;
  return fmt::format(
      "Use a larger pool, such as --connections 'pool({})'{}.", size,
      lacks_clients ? fmt::format(", and at least {} clients", size * full.instances) : "");
}

// Two digits, rounded down so that the value still fits. 0 if no hold time is short enough.
double advised_hold_s(const deployment& d) {
  if (d.fitting_hold_s < 1e-6) return 0;
  const double unit = std::pow(10, std::floor(std::log10(d.fitting_hold_s)) - 1);
  return unit * std::floor(d.fitting_hold_s / unit);
}

std::string fitting_hold_text(const deployment& d) {
  const double hold_s = advised_hold_s(d);
  return hold_s > 0 ? fmt::format(", or cut the hold time to {} or less", seconds_text(hold_s))
                    : "";
}

// The keys after the split, as one of `servers` gets them. A job can have only a few kinds of key,
// so keys of similar demand form one group, in which each is as busy as the busiest.
std::vector<key_group> split_groups(const deployment& d, std::uint64_t servers) {
  constexpr double similar_demand = 1.3;
  std::vector<key_group> parts;
  auto to_split = static_cast<double>(d.split_keys);
  const auto shards = static_cast<double>(d.shards);
  for (const key_group& group : d.keys->groups) {
    const double keys = std::min(to_split, group.keys);
    to_split -= keys;
    if (keys > 0) parts.push_back({keys * shards, group.share / shards});
    if (keys < group.keys) parts.push_back({group.keys - keys, group.share});
  }
  std::ranges::stable_sort(parts, std::greater{}, &key_group::share);
  std::vector<key_group> groups;
  for (const key_group& part : parts) {
    if (groups.empty() || (similar_demand * part.share < groups.back().share &&
                           groups.size() < config::max_operations))
      groups.push_back({0, part.share});
    groups.back().keys += part.keys * part.share / groups.back().share;
  }
  // This server has one of the busiest keys. The other groups make up for what that rounds up.
  double missing = 0;
  for (key_group& group : groups) {
    missing += group.keys * group.share / static_cast<double>(servers);
    const double keys = missing / group.share;
    group.keys = &group == groups.data() ? std::ceil(keys - 1e-6) : std::floor(keys + 1e-6);
    group.keys = std::max(0.0, group.keys);
    missing -= group.keys * group.share;
  }
  std::erase_if(groups, [](const key_group& group) { return group.keys == 0; });
  return groups;
}

double share_of(const std::vector<key_group>& groups) {
  double share = 0;
  for (const key_group& group : groups) share += group.keys * group.share;
  return share;
}

std::vector<std::string> key_settings(const std::vector<key_group>& groups) {
  const key_group& hot = groups.front();
  if (groups.size() == 1) return {fmt::format("keys=uniform({:.0f})", hot.keys)};
  if (groups.size() == 2) {
    return {fmt::format("keys=hotspot({:.0f}, {:.0f}, {:.4f}%)", hot.keys + groups.back().keys,
                        hot.keys, 100 * hot.keys * hot.share / share_of(groups))};
  }
  std::vector<std::string> settings;
  for (std::size_t n = 0; n < groups.size(); ++n) {
    const std::string name = fmt::format("keys{:02}", n + 1);
    settings.insert(
        settings.end(),
        {fmt::format("operations.{}.weight={:.6f}", name, 1000 * groups[n].keys * groups[n].share),
         fmt::format("operations.{}.keys=uniform({:.0f})", name, groups[n].keys),
         fmt::format("operations.{0}.key_set={0}", name)});
  }
  return settings;
}

std::optional<what_if::relief> client_change(const findings& f, const deployment& d) {
  const full_load& full = f.search.saturated;
  const auto clients_each = [](std::uint64_t all, std::uint64_t instances) {
    return fmt::format("load.clients={}", (all + instances - 1) / instances);
  };
  if (d.server_cause == limit_cause::pool) {
    const std::uint64_t size = needed_pool(f, d.wanted_per_s);
    what_if::relief pool{"pool", "the larger pool", {fmt::format("connections=pool({})", size)}};
    if (size * full.instances > full.clients) pool.settings.push_back(clients_each(size, 1));
    return pool;
  }
  if (d.server_cause == limit_cause::clients && !f.trace) {
    const std::uint64_t all = needed_for(f, d.wanted_per_s, full.clients);
    return {{"clients", "the added clients", {clients_each(all, full.instances)}}};
  }
  if (d.server_cause != limit_cause::external_client ||
      !full.has_shown(process_test::result::client_limits))
    return std::nullopt;
  const std::uint64_t processes = needed_processes(full, d.wanted_per_s);
  return {{"processes", "the added processes", {fmt::format("load.instances={}", processes)}}};
}

what_if::relief shorter_hold(const findings& f, const deployment& d, config::distribution hold) {
  const double factor = advised_hold_s(d) / (f.demand.mean_hold_s - f.write_s);
  for (duration* time : {&hold.first, &hold.second})
    *time = duration{std::llround(factor * static_cast<double>(time->count()))};
  return {"hold", "the shorter hold", {"hold=" + config::print_distribution(hold)}};
}

}  // namespace

std::string key_fix(const deployment& d) {
  if (d.shards <= 1) return "";
  if (d.split_missed) {
    return fmt::format(
        "More servers cannot help a busy key. Splitting {} into {} keys was not enough, so try "
        "more keys or more servers{}.",
        keys_text(*d.keys, d.split_keys), with_separators(d.shards), fitting_hold_text(d));
  }
  return fmt::format("More servers cannot help a busy key. Split {} into {}{} keys{}.",
                     keys_text(*d.keys, d.split_keys), d.shards_are_measured ? "" : "about ",
                     with_separators(d.shards), fitting_hold_text(d));
}

std::string fix_for(const findings& f, limit_cause cause, double wanted_per_s) {
  switch (cause) {
    case limit_cause::clients:
      return fmt::format("Use {} clients (--clients).", clients_text(f, wanted_per_s));
    case limit_cause::pool: return pool_fix(f, wanted_per_s);
    case limit_cause::external_client:
      return process_fix((f.server_search ? *f.server_search : f.search).saturated, wanted_per_s);
    case limit_cause::load_generator:
      return f.what.in_memory ? "Measure a real server." : quieter_host;
    case limit_cause::connections:
      return fmt::format("Allow {} connections on the server.", clients_text(f, wanted_per_s));
    case limit_cause::unknown:
    case limit_cause::key:
    case limit_cause::server: break;
  }
  return "";
}

std::string how_to_tighten(const findings& f, const deployment& d) {
  std::string fix = fix_for(f, d.server_cause, d.wanted_per_s);
  if (!fix.empty()) return fix;
  const search_findings& search = *d.server_search;
  const bool lacked_host = search.had_busy_host() || search.saturated.server_lacked_core();
  return lacked_host && !search.ended_as(search_ending::too_few_attempts)
             ? quieter_host
             : "Use a longer --budget.";
}

bool is_limit_of_client(limit_cause cause) {
  return cause == limit_cause::clients || cause == limit_cause::pool ||
         cause == limit_cause::external_client;
}

std::string unit_name(const findings& f) {
  return f.what.is_cluster ? "cluster" : "server";
}

std::string servers_text(const findings& f, const deployment& d) {
  return fmt::format("{} independent {}s like this one", with_separators(d.servers.value_or(0)),
                     unit_name(f));
}

testable_advice advice_to_test(const findings& f, const deployment& d, const config::job& job) {
  testable_advice advice{d.wanted_per_s};
  const bool is_confirmed = f.search.confirmed_per_s() >= d.wanted_per_s;
  const auto of_client = is_confirmed ? std::nullopt : client_change(f, d);
  if (d.shards <= 1 || d.keys->groups.empty()) {
    if (of_client) advice.changes = {*of_client};
    return advice;
  }
  // A number of servers that only the unsplit keys have bounded says nothing about the split ones.
  const bool is_one_server = of_client || (d.is_upper_bound && d.server_cause == limit_cause::key);
  const std::uint64_t servers = is_one_server ? 1 : d.servers.value_or(1);
  const std::vector<key_group> groups = split_groups(d, servers);
  if (servers > 1) advice.rate_per_s *= share_of(groups);
  advice.changes = {{"split", "the split", key_settings(groups)}};
  if (servers == 1 && advised_hold_s(d) > 0 && f.demand.mean_hold_s > f.write_s)
    advice.changes.push_back(shorter_hold(f, d, job.hold));
  if (!of_client) return advice;
  for (what_if::relief& change : advice.changes) {
    change.name += " with " + of_client->name;
    change.settings.insert(change.settings.end(), of_client->settings.begin(),
                           of_client->settings.end());
  }
  return advice;
}

std::string result_text(const advice_test& test) {
  switch (test.shows) {
    case advice_test::result::met: return "met the objective";
    case advice_test::result::missed: return "missed the objective";
    case advice_test::result::unclear: return "gave no clear result";
    case advice_test::result::not_run: break;
  }
  return "could not be tested";
}

std::string tested_rate_text(const advice_test& test) {
  return per_second_text(test.rate_per_s) + (test.is_share ? " (the share of one server)" : "");
}

std::string tests_text(const std::vector<advice_test>& tests) {
  if (tests.empty()) return "";
  const auto clause = [](const advice_test& test) {
    return fmt::format("{} {}{}", test.change.name, result_text(test),
                       test.shows == advice_test::result::met ? "" : " (" + test.detail + ")");
  };
  return fmt::format("At {}, {}.", tested_rate_text(tests.front()),
                     joined(tests, clause, ", and "));
}

}  // namespace lockmark::capacity
