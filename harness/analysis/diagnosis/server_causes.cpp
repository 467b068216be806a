#include "harness/analysis/diagnosis/server_causes.hpp"

#include <algorithm>
#include <map>
#include <ranges>

#include "harness/base/durability.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"

namespace lockmark::run {
namespace {

// A driver for sharded servers counts the commands that a lock could have sent to each, as
// "lock_calls.SERVER". Work on a shard without the run's keys delays nothing.
bool is_unused_shard(const result& r, const std::string& source) {
  const std::string prefix = "lock_calls.";
  const auto own = r.server.find(prefix + source.substr(0, source.find(' ')));
  return own != r.server.end() && std::ranges::any_of(r.server, [&](const auto& other) {
           return other.first.starts_with(prefix) && other.second >= r.grants_in_all &&
                  !reaches_tail(own->second / 2, r.grants_in_all);
         });
}

std::optional<double> busiest_server_share(const result& r, std::string_view counter) {
  std::optional<double> share;
  for (const auto& [name, busy_us] : r.server) {
    if (!name.starts_with(counter) || r.server_counted_s <= 0) continue;
    if (is_unused_shard(r, name.substr(counter.size()))) continue;
    share = std::max(share.value_or(0),
                     std::min(1.0, static_cast<double>(busy_us) / 1e6 / r.server_counted_s));
  }
  return share;
}

// The work's time per second of load.
double time_share_of(const server_work& work, const result& r) {
  return static_cast<double>(work.total_us) / 1e6 / std::max(1e-3, r.server_counted_s);
}

// A library may send any command.
pattern<arg::text, arg::ns, arg::share> stall_sentence(const server_work& work, const result& r) {
  if (work.kind != work_kind::other_clients) return msg<"bottleneck_server_stall">;
  return r.client ? msg<"bottleneck_some_client"> : msg<"bottleneck_other_client">;
}

// A server that waits for a core in the middle of a step reports that time as part of the step.
// That cannot explain a step which even the fastest release has waited for.
double shortest_step_ns(const result& r) {
  const bool is_always_slow =
      static_cast<double>(r.totals[series::release].min_ns() - r.job.rtt.count()) >= usual_step_ns;
  return has_finding(r.verdict.reasons, finding_type::starved) && !is_always_slow
             ? noise::time_slice_ns / most_share
             : usual_step_ns;
}

std::optional<cause> sampled_wait(const server_work& work, const result& r,
                                  const waited_times& times) {
  const double waited_ns = time_share_of(work, r) * static_cast<double>(r.window_ns);
  const bool is_of_others = work.kind == work_kind::other_clients;
  // Far more than the clients waited in all is the time of another program with the same login.
  if (waited_ns < (is_of_others ? usual_stall_ns : shortest_step_ns(r)) *
                      static_cast<double>(r.attempts()) ||
      !is_most(times.total(), waited_ns))
    return std::nullopt;
  const double share = std::min(1.0, waited_ns / std::max(1.0, times.in_calls));
  return cause{cause_kind::server,
               (is_of_others ? msg<"bottleneck_server_blocked">
                             : msg<"bottleneck_server_wait">)(work.name, arg::share(share)),
               is_of_others ? resource::stalls : resource::clients, share * times.in_calls};
}

std::optional<cause> write_step(const server_work& work, const result& r,
                                const wait_analysis& waits) {
  constexpr double most_writes_per_call = 3;
  constexpr double least_fit = 0.7;  // the two means are over different periods
  const double step_ns = 1e3 * static_cast<double>(work.each_us);
  const stats::histogram& releases = r.totals[series::release];
  // One step can serve a write of every client at once.
  const bool are_enough = is_most(work.events * r.job.clients_in_all(), r.grants_in_all);
  if (step_ns < shortest_step_ns(r) || releases.empty() || !are_enough) return std::nullopt;
  const double calls_ns = waits.times().in_calls;
  const double busy = std::min(1.0, time_share_of(work, r));
  // A call may make several writes, and each also waits for the step that is in progress.
  const double writes =
      std::clamp(quotient(work.events, r.grants_in_all + 1) - 1, 1.0, most_writes_per_call);
  const double with_queue_ns = writes * step_ns * (r.job.clients_in_all() > 1 ? 1 + busy : 1);
  double explained_ns = 0, slow_calls_ns = 0, slow_calls = 0;
  for (const double call_ns : {waits.loaded_acquire_ns(), releases.mean_ns()}) {
    const double at_server_ns = call_ns - static_cast<double>(r.job.rtt.count());
    if (at_server_ns < least_fit * step_ns) continue;
    explained_ns += std::min(at_server_ns, with_queue_ns);
    slow_calls_ns += call_ns;
    ++slow_calls;
  }
  if (slow_calls == 0) return std::nullopt;
  const double call_ns = slow_calls_ns / slow_calls;
  const bool is_saturated = work.kind == work_kind::log_sync && busy >= saturated_fsync_share;
  const double share =
      is_saturated ? 1 : explained_ns / (waits.loaded_acquire_ns() + releases.mean_ns());
  const auto finding = is_most(step_ns, share * call_ns) ? msg<"bottleneck_server_step">
                                                         : msg<"bottleneck_server_steps">;
  return cause{cause_kind::server,
               finding(work.name, arg::ns(std::min(step_ns, call_ns)), arg::ns(call_ns)),
               is_saturated ? resource::server : resource::clients, share * calls_ns};
}

}  // namespace

double server_commands(const result& r) {
  return static_cast<double>(found_in(r.server, "commands"));
}

std::optional<double> server_cpu_share(const result& r) {
  return busiest_server_share(r, "cpu_us.");
}

std::optional<double> server_fsync_share(const result& r) {
  return busiest_server_share(r, "fsync_us.");
}

std::optional<cause> saturated_server(const result& r) {
  constexpr double most_commands_per_request = 25;  // a server also counts those inside a script
  const double cpu = server_cpu_share(r).value_or(0), disk = server_fsync_share(r).value_or(0);
  if (cpu < saturated_cpu_share && disk < saturated_fsync_share) return std::nullopt;
  if (const auto own = static_cast<double>(r.sent.commands);
      !r.client && own > 0 && server_commands(r) > most_commands_per_request * own) {
    return cause{cause_kind::server,
                 msg<"bottleneck_server_shared">(arg::share(std::max(cpu, disk)),
                                                 arg::number(server_commands(r) / own))};
  }
  if (cpu >= saturated_cpu_share)
    return cause{cause_kind::server, msg<"bottleneck_server_cpu">(arg::share(cpu))};
  return cause{cause_kind::server, msg<"bottleneck_server_disk">(arg::share(disk))};
}

std::optional<server_stall> find_server_stall(const result& r, const wait_analysis& waits) {
  const auto longest_ns = static_cast<double>(
      std::max({r.totals[series::service].max_ns(), r.totals[series::release].max_ns(),
                r.totals.failed_service.times.both().max_ns()}));
  const auto window_ns = static_cast<double>(r.window_ns);
  const auto attempts = static_cast<double>(r.attempts());
  std::optional<server_stall> worst;
  double highest_rank = 0;
  for (const server_work& work : r.server_did.work) {
    const double each_ns = 1e3 * static_cast<double>(work.each_us);
    if (work.effect != work_effect::stalls_server || !is_most(longest_ns, each_ns)) continue;
    if (is_unused_shard(r, work.server)) continue;
    const double share = std::min(1 - tail_share, time_share_of(work, r));
    const double waiting = std::min(static_cast<double>(r.job.clients_in_all()),
                                    attempts / window_ns * each_ns / (1 - share));
    const waits::split slow = waits.slower_than(each_ns / slow_tail_factor);
    const double seen_ns = slow.in_calls_ns() + r.sum_ns(series::release);
    const double cost_ns = std::min(share * window_ns * waiting, seen_ns);
    const bool is_notable = each_ns >= slow_tail_ns ||
                            (each_ns >= usual_step_ns && share >= named_wait_share) ||
                            cost_ns >= usual_stall_ns * attempts;
    // Two reports may describe the same work. The one that names its sender is more useful.
    const double rank =
        work.kind == work_kind::other_clients ? (1 + most_share) * cost_ns : cost_ns;
    if (!is_notable || rank <= highest_rank) continue;
    highest_rank = rank;
    const message what = stall_sentence(work, r)(work.name, arg::ns(each_ns), arg::share(share));
    worst = server_stall{{cause_kind::server, what, resource::stalls, cost_ns}, each_ns};
  }
  return worst;
}

std::vector<cause> find_server_steps(const result& r, const wait_analysis& waits) {
  std::map<work_kind, cause> largest;
  for (const server_work& work : r.server_did.work) {
    if (work.effect == work_effect::stalls_server) continue;
    const std::optional<cause> found = work.effect == work_effect::sampled_wait
                                           ? sampled_wait(work, r, waits.times())
                                           : write_step(work, r, waits);
    if (found && found->ns > largest[work.kind].ns) largest[work.kind] = *found;
  }
  return std::ranges::to<std::vector>(std::views::values(largest));
}

std::optional<double> items_per_grant(const result& r) {
  constexpr std::uint64_t fewest_items = 30;
  if (r.server_did.items < fewest_items + r.job.clients_in_all() || r.grants_in_all == 0)
    return std::nullopt;
  const double each = quotient(r.server_did.items, r.grants_in_all);
  return each >= many_items_per_grant ? std::optional(each) : std::nullopt;
}

std::vector<message> server_costs(const result& r) {
  std::vector<message> costs;
  const auto grants = static_cast<double>(std::max<std::uint64_t>(1, r.grants_in_all));
  const double commands = r.client ? server_commands(r) : static_cast<double>(r.sent.commands);
  if (r.grants_in_all > 0 && commands >= many_commands_per_grant * grants &&
      !has_harmful_faults(r.job)) {
    const bool polls = !is_most(r.attempts(), r.totals.counts[counter::tries]);
    const auto finding = polls ? msg<"cost_polling"> : msg<"cost_commands">;
    const arg::rate rate(commands / std::max(r.window_s(), r.server_counted_s));
    costs.push_back(finding(arg::number(commands / grants), rate));
  }
  if (const auto items = items_per_grant(r); items && !r.server_did.is_trimmed) {
    costs.push_back(
        msg<"cost_items">(arg::number(*items), r.server_did.item_unit, r.server_did.items));
  }
  const bool has_slow_calls =
      std::ranges::contains(r.account.named, cause_kind::slow_acquire, &cause::kind);
  const auto syncs_each_change = [](const description::value_type& fact) {
    return fact.first == "server.durability" && durability::syncs_changes(fact.second);
  };
  const bool syncs_unseen =
      std::ranges::any_of(r.server_is, syncs_each_change) &&
      !std::ranges::contains(r.server_did.work, work_kind::log_sync, &server_work::kind);
  if (has_slow_calls && syncs_unseen && r.job.rtt == duration{})
    costs.push_back(msg<"cost_unseen_sync">());
  return costs;
}

}  // namespace lockmark::run
