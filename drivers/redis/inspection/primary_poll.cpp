#include "drivers/redis/inspection/primary_poll.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "drivers/redis/connection/topology_cache.hpp"
#include "drivers/redis/protocol/replies.hpp"
#include "drivers/redis/protocol/slot.hpp"
#include "harness/base/async/scope.hpp"

namespace lockmark::redis {
namespace {

// Names each shard by its first range of slots.
std::map<std::string, host_port> primaries_by_shard(const cluster_map& map) {
  std::map<host_port, std::string> names;
  for (std::uint16_t first = 0, last = 0; first < slot_count; first = ++last) {
    const host_port* const primary = map.master_of(first);
    while (last + 1 < slot_count && map.master_of(last + 1) == primary) ++last;
    if (primary == nullptr) continue;
    std::string& name = names[*primary];
    if (name.empty()) {
      name = fmt::format("slots {}-{}", first, last);
    } else if (!name.ends_with("others")) {
      name += " and others";
    }
  }
  std::map<std::string, host_port> shards;
  for (const auto& [primary, name] : names) shards[name] = primary;
  return shards;
}

}  // namespace

const host_port* topology_report::primary_of(std::string_view key) const {
  const auto only = primaries.find("");
  return only == primaries.end() ? slots.master_of(slot_of(key)) : &only->second;
}

task<void> primary_poll::ask_all(unsigned rounds, time_point deadline) {
  const std::vector<endpoint> all = co_await sources(deadline);
  co_await ask_each(all, rounds, deadline);
}

task<void> primary_poll::update(time_point deadline) {
  std::vector<endpoint> all = co_await sources(deadline);
  const auto is_silent = [this](const endpoint& e) { return dial_.was_silent(e); };
  if (!std::ranges::all_of(all, is_silent)) std::erase_if(all, is_silent);
  if (!all.empty() && is_unanimous()) {
    const auto report = co_await ask(all[++turn_ % all.size()], deadline);
    if (report && report->primaries == accepted_.primaries) co_return;
  }
  co_await ask_each(all, 1, deadline);
}

bool primary_poll::is_unanimous() const {
  const auto agrees = [this](const auto& r) { return r.primaries == accepted_.primaries; };
  return !reports_.empty() && std::ranges::all_of(reports_, agrees);
}

task<std::vector<endpoint>> primary_poll::sources(time_point deadline) {
  std::vector<host_port> names = where_.hosts;
  for (host_port& name : names) name = where_.reached_at(name);
  co_return co_await dial_.endpoints_of(names, deadline);
}

task<void> primary_poll::ask_each(std::vector<endpoint> all, unsigned rounds, time_point deadline) {
  reports_.clear();
  bad_reply_.clear();
  scope asking{loop_};
  for (const endpoint& source : all) asking.spawn(collect(source, rounds, deadline));
  co_await asking.join();
  // A Cluster outlives its seed nodes.
  for (const host_port& primary : accepted_.slots.masters()) {
    const endpoint source{primary, primary};
    if (reports_.empty() && !dial_.was_silent(source)) co_await collect(source, 1, deadline);
  }
  if (reports_.empty()) throw no_server(bad_reply_.empty() ? dial_.failure() : bad_reply_);
  std::ranges::stable_sort(reports_, {}, &topology_report::from);
  const auto votes = [this](const topology_report& r) {
    return std::ranges::count(reports_, r.primaries, &topology_report::primaries);
  };
  const topology_report& winner = *std::ranges::max_element(reports_, {}, votes);
  if (votes(winner) > votes(accepted_)) accepted_ = winner;
}

task<void> primary_poll::collect(endpoint source, unsigned rounds, time_point deadline) {
  for (unsigned round = 0; round < rounds; ++round) {
    std::optional<topology_report> report = co_await ask(source, deadline);
    if (!report) co_return;
    reports_.push_back(std::move(*report));
  }
}

task<std::optional<topology_report>> primary_poll::ask(endpoint source, time_point deadline) {
  deadline = std::min(deadline, loop_.now() + inspection_patience);
  const bool is_sentinel = where_.how == target::form::sentinel;
  const link::server what = is_sentinel ? link::server::sentinel : link::server::redis;
  const std::unique_ptr<link> asked = co_await dial_.open(source, what, deadline);
  if (!asked) co_return std::nullopt;
  const std::string question = topology_query(where_);
  reply said;
  const std::error_code error = co_await asked->ask(question, said, deadline);
  if (error) {
    bad_reply_ = sentence(where_, error);
    co_return std::nullopt;
  }
  topology_report report;
  report.from = source.address;
  if (!is_sentinel) {
    if (report.slots.read(said, source.name, where_.nat)) {
      report.primaries = primaries_by_shard(report.slots);
    }
  } else if (const std::optional<host_port> primary = parse_master_address(said)) {
    report.primaries[""] = where_.reached_at(*primary);
  }
  if (!report.primaries.empty()) co_return report;
  bad_reply_ = why_no_topology(where_, source.name, said);
  co_return std::nullopt;
}

}  // namespace lockmark::redis
