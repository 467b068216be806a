#include "harness/analysis/diagnosis/wait_analysis.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "harness/analysis/diagnosis/nodes.hpp"
#include "harness/api/external_session.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

using waits::part;

constexpr auto slow_call_ns = static_cast<double>(run::slow_call.count());

// A single client is always alone. Otherwise the lock probe has timed the call.
std::optional<double> lone_ns(const result& r, series s,
                              std::optional<duration> probe_finding::* probed) {
  if (r.job.clients_in_all() == 1 && !r.totals[s].empty()) return r.median_ns(s);
  const std::optional<duration> time = r.probe ? (*r.probe).*probed : std::nullopt;
  if (!time) return std::nullopt;
  // The probe may have timed a client that was still cold. Load does not make a call faster.
  const std::int64_t loaded_ns =
      r.totals[s].empty() ? INT64_MAX : r.totals[s].value_at_quantile(0.25);
  return static_cast<double>(std::min(time->count(), loaded_ns));
}

// A key also stays free after a crash, a release that had no effect, or if its waiter's node
// stalls.
bool releases_free_their_keys(const result& r) {
  const auto has_stalled = [](const auto& visit) { return visit.second.calls.silent_ns > 0; };
  const bool has_stalled_node =
      r.totals.nodes.size() > 1 && std::ranges::any_of(r.totals.visits, has_stalled);
  return !has_harmful_faults(r.job) && !has_stalled_node && r.found.orphaned == 0 &&
         r.progress.state() == progress_state::ok && r.totals.counts.failed_releases() == 0;
}

// An operation of a mix that keeps other operations waiting, far more than its share of the
// attempts explains.
std::optional<message> long_operation(const result& r) {
  const std::vector<double>& held_ns = r.found.waits.held_by_operation_ns;
  const double all_ns = std::accumulate(held_ns.begin(), held_ns.end(), 0.0);
  if (all_ns <= 0) return std::nullopt;
  const std::vector<config::operation> mix = config::operations_of(r.job);
  const std::vector<operation_totals>& totals = r.totals.operations;
  const auto waited_ns = [&](std::size_t n) {
    const auto timeouts = static_cast<double>(totals[n].counts[counter::refused_deadline]);
    return static_cast<double>(totals[n].response.sum_ns()) +
           (timeouts * static_cast<double>(mix[n].wait.count()));
  };
  for (std::size_t n = 0; n < std::min(totals.size(), mix.size()); ++n) {
    const double of_waits = held_ns[n] / all_ns;
    const double of_attempts = quotient(totals[n].counts.attempts(), r.attempts());
    if (of_waits < long_operation_share || of_waits < clear_factor * of_attempts) continue;
    double others_ns = 0;
    for (std::size_t other = 0; other < std::min(totals.size(), mix.size()); ++other) {
      if (other != n && mix[other].first_key == mix[n].first_key) others_ns += waited_ns(other);
    }
    if (!is_most(others_ns, waited_ns(n))) continue;
    return msg<"bottleneck_long_operation">(mix[n].name, arg::share(of_attempts),
                                            arg::share(of_waits));
  }
  return std::nullopt;
}

}  // namespace

std::string key_name(const result& r, std::uint32_t key) {
  if (r.trace) {
    const auto traced = std::ranges::find(r.trace->hottest, key, &trace::hot_key::number);
    if (traced != r.trace->hottest.end()) return traced->name;
  }
  return fmt::format("k{}", key);
}

bool has_one_stall(const result& r) {
  const std::int64_t longest_ns = r.found.longest_gap_ns;
  const auto is_alike = [longest_ns](const gap& g) { return is_most(g.length_ns, longest_ns); };
  return static_cast<double>(longest_ns) >= shortest_outage_ns &&
         std::ranges::count_if(r.found.gaps, is_alike) == 1;
}

double busiest_key_share(const result& r, double turn_ns) {
  if (r.holders == 0 || r.window_ns <= 0 ||
      (r.found.waits.contended <= 0 && r.rows.place != row_place::only_rows))
    return 0;
  double attempts = quotient(r.totals.counts.due(), r.job.key_count());
  for (const waits::key_wait& key : r.found.waits.keys)
    attempts = std::max(attempts, static_cast<double>(key.attempts));
  return attempts * turn_ns / r.holders / static_cast<double>(r.window_ns);
}

wait_analysis::wait_analysis(const result& r)
    : r_(r), profile_(r.found.waits), sums_(profile_.all()) {
  constexpr double enough_attempts = 5;
  const bool is_sampled = r.found.coverage.is_partial() && sums_.attempts > 0;
  scale_ = is_sampled ? static_cast<double>(r.attempts()) / sums_.attempts : 1;
  wait_ns_ = sums_[part::held] + sums_[part::releasing] + sums_[part::free];
  const double backlog_ns = r.sum_ns(series::queue_lag) + r.sum_ns(series::timer_lag);
  const double acquires_ns =
      std::max((scale_ * sums_.total_ns()) - backlog_ns, r.sum_ns(series::service));
  busy_ns_ = std::max(1.0, acquires_ns + r.sum_ns(series::hold) + r.sum_ns(series::release));

  const double uncontended = sums_.attempts + profile_.further_keys - profile_.contended;
  loaded_acquire_ns_ =
      uncontended >= enough_attempts || (uncontended > 0 && profile_.contended == 0)
          ? (sums_[part::free] - profile_.handoff_ns) / uncontended
          : r.median_ns(series::release);
  if (r.lock_has.has(feature::optimistic) && profile_.contended > 0) return;
  lone_acquire_ns_ = lone_ns(r, series::service, &probe_finding::lone_acquire);
  lone_release_ns_ = lone_ns(r, series::release, &probe_finding::lone_release);
}

double wait_analysis::idle_handoff_ns() const {
  const double acquire_ns = std::max(loaded_acquire_ns_, lone_acquire_ns_.value_or(0));
  return std::max(0.0, profile_.handoff_ns - (profile_.contended * acquire_ns));
}

waited_times wait_analysis::times() const {
  waited_times t{
      scale_ * (sums_[part::held] + profile_.blocked_in_pool_ns), scale_ * sums_[part::releasing],
      scale_ * idle_handoff_ns(),
      std::max(0.0, r_.sum_ns(series::pool_wait) - (scale_ * profile_.blocked_in_pool_ns))};
  t.in_calls = std::max(0.0, busy_ns_ - r_.sum_ns(series::hold) - t.total());
  return t;
}

waits::split wait_analysis::slower_than(double ns) const {
  waits::split slow;
  for (const waits::split& alike : profile_.by_length) {
    if (alike.total_ns() >= ns * alike.attempts) slow.add(alike, scale_);
  }
  return slow;
}

// Most calls are fast, but some take far longer, although nobody has their key.
std::optional<cause> wait_analysis::stalled_calls() const {
  const double usual_ns = std::max(lone_acquire_ns_.value_or(0), r_.median_ns(series::release));
  const double acquire_ns = contended_share() < most_share ? r_.median_ns(series::service) : 0;
  const double threshold_ns =
      std::max(slow_tail_ns / most_share, slow_tail_factor * std::max(usual_ns, acquire_ns));
  const waits::split slow = slower_than(threshold_ns);
  double stalled_ns = std::max(0.0, slow[part::free] - (scale_ * profile_.handoff_ns));
  // Most of a slow acquire may have been spent behind a holder.
  const bool were_acquires_slow = stalled_ns > most_share * (slow[part::free] + slow[part::held]);
  auto longest_ns =
      static_cast<double>(were_acquires_slow ? r_.totals[series::service].max_ns() : 0);
  r_.totals[series::release].for_each_bucket(
      [&](std::int64_t from_ns, std::int64_t, std::int64_t count) {
        if (static_cast<double>(from_ns) < threshold_ns) return;
        stalled_ns += static_cast<double>(from_ns * count);
        longest_ns = std::max(longest_ns, static_cast<double>(from_ns));
      });
  if (stalled_ns <= 0 || longest_ns < threshold_ns || !r_.faults.empty()) return std::nullopt;
  if (is_most(r_.hiccup.max_ns(), longest_ns)) return std::nullopt;
  if (const auto node = find_paused_server(r_); node && is_most(node->longest_ns, longest_ns)) {
    return cause{cause_kind::server,
                 msg<"bottleneck_paused_server">(node->address, arg::ns(node->longest_ns),
                                                 arg::ns(node->others_ns)),
                 resource::stalls, stalled_ns};
  }
  return cause{
      cause_kind::unknown,
      msg<"bottleneck_stalled_calls">(arg::ns(std::max(usual_ns, acquire_ns)), arg::ns(longest_ns)),
      resource::stalls, stalled_ns};
}

double wait_analysis::blocked_ns() const {
  return sums_[part::held] + sums_[part::releasing] + profile_.blocked_in_pool_ns;
}

double wait_analysis::key_share() const {
  return std::min(1.0, scale_ * (blocked_ns() + idle_handoff_ns()) / busy_ns_);
}

double wait_analysis::contended_share() const {
  return profile_.contended / std::max(1.0, sums_.attempts);
}

double wait_analysis::profile_share_behind_holders() const {
  return sums_.share(part::held) + sums_.share(part::releasing);
}

cause wait_analysis::small_pool() const {
  const double ns =
      (scale_ * sums_[part::queued]) - r_.sum_ns(series::queue_lag) - r_.sum_ns(series::timer_lag);
  const arg::share share(std::max(0.0, ns) / std::max(1.0, scale_ * sums_.total_ns()));
  return {cause_kind::pool, msg<"bottleneck_pool">(share, r_.job.connections.pool_size),
          resource::pool};
}

double wait_analysis::pool_share() const {
  return std::min(1.0, r_.sum_ns(series::pool_wait) / busy_ns_);
}

double wait_analysis::call_share() const {
  return 1 - (r_.sum_ns(series::hold) / busy_ns_);
}

std::optional<cause> wait_analysis::hidden_pool() const {
  // lockmark measures the pools of its own locks.
  const bool is_external =
      r_.client || !r_.totals[series::pipe].empty() || declared_in(r_.server_is).runs_cycles;
  if (!is_external) return std::nullopt;
  const auto coupled = profile_.coupling.found();
  if (!coupled || coupled->wait_ns < hidden_pool_share * wait_ns_) return std::nullopt;
  // A client that a release lets in still needs the time of an acquire. A grant that follows much
  // sooner only has the same rhythm.
  const double acquire_ns = lone_acquire_ns_.value_or(0);
  if (acquire_ns >= slow_call_ns &&
      clear_factor * static_cast<double>(coupled->lag_ns) < acquire_ns) {
    return std::nullopt;
  }
  return cause{cause_kind::hidden_pool, msg<"bottleneck_hidden_pool">(), resource::server,
               scale_ * coupled->wait_ns};
}

std::optional<cause> wait_analysis::late_wake_up() const {
  if (profile_.handoffs <= 0 || r_.lock_has.has(feature::optimistic) ||
      !releases_free_their_keys(r_))
    return std::nullopt;
  // A single stall delays every waiter, and says nothing about the other hand-offs.
  const double stalled_ns =
      has_one_stall(r_) ? static_cast<double>(r_.found.longest_gap_ns) * r_.job.active_clients()
                        : 0;
  const double gap_ns = std::max(0.0, profile_.handoff_ns - stalled_ns) / profile_.handoffs;
  // Not the mean of uncontended acquires, because they wait too if a release takes effect late. If
  // no lone call was timed, even the fastest acquire may have waited.
  const auto fastest_ns = static_cast<double>(r_.totals[series::service].min_ns());
  const double call_ns = std::max(lone_acquire_ns_ ? std::max(*lone_acquire_ns_, fastest_ns) : 0,
                                  r_.median_ns(series::release));
  // Whether lockmark retries the lock, with pauses that are long enough to leave such gaps.
  const double first_tries = static_cast<double>(r_.attempts()) + (scale_ * profile_.further_keys);
  const double retries = static_cast<double>(r_.totals.counts[counter::tries]) - first_tries;
  const double pause_ns = scale_ * wait_ns_ / std::max(1.0, retries);
  const bool retries_explain = r_.job.retry.kind != config::retry_policy::shape::none &&
                               r_.job.max_retries != 0U && reaches_tail(retries, first_tries) &&
                               is_most(pause_ns, gap_ns);

  // Ten times as many retries would fill a pool that the present ones use noticeably.
  const auto connections = static_cast<double>(r_.job.connections.pool_size * r_.job.instances);
  if (retries_explain && r_.job.connections.is_pool() &&
      !is_negligible(retries * call_ns, connections * static_cast<double>(r_.window_ns)))
    return std::nullopt;
  if (gap_ns >= std::max(usual_step_ns, clear_factor * call_ns)) {
    const auto advice =
        retries_explain ? msg<"bottleneck_late_retry"> : msg<"bottleneck_late_wake">;
    return cause{cause_kind::late_wake, advice(arg::ns(gap_ns)), resource::keys};
  }
  // A client that takes the key again at once hides the gaps from the mean.
  const auto wanted_ns = static_cast<double>(r_.found.idle_while_wanted_ns + r_.found.held_ns);
  const double idle_ns = static_cast<double>(r_.found.idle_while_wanted_ns) -
                         (2 * call_ns * static_cast<double>(r_.found.grants)) -
                         (stalled_ns / r_.job.active_clients());
  // A waiter that lacks a connection, or waits for a slow release, is not asleep.
  const bool is_blocked =
      pool_share() >= negligible_share || sums_[part::releasing] >= notable_queue_share * wait_ns_;
  if (!retries_explain || is_blocked || pause_ns < slow_tail_factor * call_ns ||
      idle_ns < named_wait_share * wanted_ns || wanted_ns <= 0)
    return std::nullopt;
  return cause{cause_kind::late_wake,
               msg<"bottleneck_sleeping_waiters">(
                   arg::share(static_cast<double>(r_.found.idle_while_wanted_ns) / wanted_ns),
                   arg::ns(pause_ns)),
               resource::keys, scale_ * wait_ns_ * idle_ns / wanted_ns};
}

// The time of a lone call explains a wait only if calls under load take about as long.
std::optional<cause> wait_analysis::slow_call() const {
  if (!lone_acquire_ns_ || !lone_release_ns_ || sums_.attempts <= 0) return std::nullopt;
  const auto explains = [](double lone, double loaded) {
    return lone >= slow_call_ns && loaded <= clear_factor * lone && lone <= clear_factor * loaded;
  };
  const double free_ns = sums_[part::free] / (sums_.attempts + profile_.further_keys -
                                              profile_.contended + profile_.handoffs);
  const double release_ns = r_.median_ns(series::release);
  const arg::ns acquire(*lone_acquire_ns_), release(*lone_release_ns_);
  // A waiter's acquire overlaps the holder's release, so little of it may be `free`.
  const double acquire_ns =
      std::max(free_ns, std::min(*lone_acquire_ns_, r_.median_ns(series::service)));
  if (explains(*lone_acquire_ns_, acquire_ns) &&
      clear_factor * *lone_acquire_ns_ >= *lone_release_ns_) {
    return cause{cause_kind::slow_acquire, msg<"bottleneck_slow_acquire">(acquire, release),
                 resource::clients};
  }
  if (explains(*lone_release_ns_, release_ns) && release_ns >= r_.median_ns(series::hold) &&
      release_ns >= free_ns) {
    return cause{cause_kind::slow_release, msg<"bottleneck_slow_release">(release, acquire),
                 resource::clients};
  }
  return std::nullopt;
}

// "k7", or "k7 (checkout)" if only one operation of a mix uses it.
std::string wait_analysis::hottest_key() const {
  const auto hottest = std::ranges::max_element(profile_.keys, {}, &waits::key_wait::blocked_ns);
  if (profile_.further_keys > 0 || hottest == profile_.keys.end() ||
      !is_most(hottest->blocked_ns, blocked_ns()))
    return "";  // attempts with several keys queue for the first one, however popular it is
  std::vector<config::operation> users = config::operations_of(r_.job);
  std::erase_if(users, [key = hottest->key](const config::operation& o) {
    return o.name.empty() || key < o.first_key || key >= o.first_key + o.key_count;
  });
  return key_name(r_, hottest->key) + (users.size() == 1 ? " (" + users[0].name + ")" : "");
}

// If no client with a connection had to wait, further keys would find no connection to use them.
std::optional<cause> wait_analysis::key_and_pool() const {
  if (!r_.job.connections.is_pool() ||
      !is_negligible(sums_[part::held], profile_.blocked_in_pool_ns) ||
      !is_negligible(scale_ * sums_[part::held], r_.sum_ns(series::hold)))
    return std::nullopt;
  const std::uint64_t connections = r_.job.connections.pool_size * r_.job.instances;
  return key_cause(msg<"bottleneck_key_and_pool">(connections));
}

cause wait_analysis::hot_key() const {
  if (auto both = key_and_pool()) return *both;
  // Shorter holds cannot help if there are hardly any.
  if (is_negligible(blocked_ns(), wait_ns_))
    return {cause_kind::unknown,
            msg<"bottleneck_unheld_keys">(arg::share(sums_.share(part::free)))};
  if (reaches_tail(r_.totals.counts[counter::refused_deadline], r_.attempts()) &&
      !has_harmful_faults(r_.job) && is_most(sums_[part::free], wait_ns_) &&
      r_.progress.suspects > 0 && !is_most(blocked_ns(), sums_[part::free])) {
    return {cause_kind::unknown, msg<"bottleneck_timed_out_on_free_keys">()};
  }
  if (auto blamed = long_operation(r_)) return key_cause(std::move(*blamed));
  const std::string key = hottest_key();
  const stats::histogram& holds = r_.totals[series::hold];
  const auto& writes = r_.totals.writes.calls;
  const double turn_ns = (holds.empty() ? 0 : holds.mean_ns()) + r_.median_ns(series::release);
  const double own_ns = turn_ns - r_.median_ns(series::release) - (writes ? writes->mean_ns() : 0);
  // Waiters with a fixed delay come back in step, however early the key is free.
  const bool is_in_step = !r_.lock_has.has(feature::server_wait) && r_.job.burst > 0 &&
                          r_.job.retry.kind == config::retry_policy::shape::fixed &&
                          is_most(r_.job.retry.least.count(), turn_ns);
  if (own_ns < notable_queue_share * turn_ns || is_in_step) {
    return key_cause(msg<"bottleneck_hot_key_calls">(arg::share(profile_share_behind_holders()),
                                                     key.empty() ? "busy keys" : key));
  }
  const arg::share held(sums_.share(part::held));
  return key_cause(key.empty() ? msg<"bottleneck_hot_keys">(held)
                               : msg<"bottleneck_hot_key">(held, key));
}

}  // namespace lockmark::run
