#include "harness/analysis/time_account.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "harness/analysis/diagnosis/client_queue.hpp"
#include "harness/analysis/diagnosis/deadlocks.hpp"
#include "harness/analysis/diagnosis/failure_causes.hpp"
#include "harness/analysis/diagnosis/freezes.hpp"
#include "harness/analysis/diagnosis/load_causes.hpp"
#include "harness/analysis/diagnosis/nodes.hpp"
#include "harness/analysis/diagnosis/outages.hpp"
#include "harness/analysis/diagnosis/server_causes.hpp"
#include "harness/analysis/diagnosis/writes.hpp"
#include "harness/base/invariant.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"
#include "harness/job/key_load.hpp"

namespace lockmark::run {
namespace {

using time_parts = std::initializer_list<double*>;

// Takes up to `ns` from the parts, in proportion to their sizes.
double take_from(time_parts parts, double ns = HUGE_VAL) {
  double all_ns = 0;
  for (const double* part : parts) all_ns += *part;
  if (all_ns <= 0) return 0;
  const double taken_ns = std::clamp(ns, 0.0, all_ns);
  for (double* part : parts) *part *= 1 - (taken_ns / all_ns);
  return taken_ns;
}

constexpr std::size_t most_named = 2;

bool is_failure(const cause& c) {
  return c.kind >= cause_kind::deadlock;
}

// A defect matters more than the ordinary queuing beside it, so it is named first.
bool is_defect(const cause& c) {
  return is_failure(c) || c.kind == cause_kind::late_wake;
}

class accountant {
 public:
  explicit accountant(const result& r) : r_(r), waits_(r), left_(waits_.times()) {}

  time_account settle() && {
    book_stop();
    book_stalls();
    book_failures();
    book_handoffs();
    book_calls();
    book_writes();
    book_pool();
    book_queues();
    std::vector<cause>& all = account_.causes;
    account_.waited_ns += left_.total();
    std::ranges::stable_sort(all, std::greater{}, &cause::ns);
    std::vector<cause>& named = account_.named;
    for (const cause& c : all) {
      if (named.size() == most_named || c.ns < named_wait_share * account_.waited_ns) break;
      if (named.empty() || is_defect(c) || is_most(c.ns, named.front().ns)) named.push_back(c);
    }
    const bool was_interrupted = account_.begins_with_interruption();
    if (!was_interrupted) std::ranges::stable_partition(named, is_defect);
    // It limits the load whatever else does.
    if (const auto key = find_overloaded_key(r_);
        key && r_.job.key_count() > 1 && std::ranges::none_of(named, is_failure)) {
      std::erase_if(named, [](const cause& c) { return c.advice.is(finding_type::key_queue); });
      const bool was_felt =
          named.empty() || (waits_.key_share() >= negligible_share && !was_interrupted);
      named.insert(named.begin() + (was_felt ? 0 : 1), *key);
      named.resize(std::min(named.size(), most_named));
    }
    if (named.empty()) named.push_back(without_saturation(r_, waits_));
    return std::move(account_);
  }

 private:
  bool has(finding_type t) const { return has_finding(r_.verdict.reasons, t); }

  void book(cause c, double ns) {
    invariant(ns >= 0 && ns < HUGE_VAL, "a cause has a part of the measured time");
    if (ns <= 0) return;
    c.ns = ns;
    account_.waited_ns += ns;
    account_.causes.push_back(std::move(c));
  }

  // Behind a queue for keys, whatever slows the calls down leaves the keys as the limit.
  void book_on_keys(cause c, double ns) {
    if (queues_for_keys_ && (c.limit == resource::clients || c.limit == resource::server))
      c.limit = resource::keys;
    book(std::move(c), ns);
  }

  double take_any(double ns = HUGE_VAL) {
    return take_from({&left_.behind_holders, &left_.behind_releases, &left_.in_handoffs,
                      &left_.in_pool, &left_.in_calls},
                     ns);
  }

  // The clients' own calls, and those of others that they waited behind.
  double take_calls(double ns = HUGE_VAL) {
    return take_from({&left_.behind_releases, &left_.in_handoffs, &left_.in_calls}, ns);
  }

  // A stall of the servers also keeps the pool's connections busy.
  double take_calls_and_pool(double ns) {
    return take_from({&left_.behind_releases, &left_.in_handoffs, &left_.in_calls, &left_.in_pool},
                     ns);
  }

  // A stalled attempt also seems to wait behind the clients that hold its key meanwhile.
  double take_held_in_stall(double stall_ns) {
    const double share = waits_.slower_than(shortest_outage_ns).share(waits::part::held);
    return take_from({&left_.behind_holders}, share * stall_ns);
  }

  double all_calls_ns() const { return left_.behind_releases + left_.in_handoffs + left_.in_calls; }
  double own_calls_ns() const { return std::max(1.0, waits_.times().in_calls); }

  // A stop of lockmark costs every client its length, or else every arrival its time in the
  // backlog.
  void book_stop() {
    if (!was_stopped(r_)) return;
    const freezing& frozen = r_.self.frozen;
    const auto window_ns = static_cast<double>(r_.window_ns);
    double ns = take_any(frozen.share * left_.total());
    if (r_.job.arrives_by_rate()) {
      double squares = 0;
      for (const double length_ns : frozen.lengths_ns) squares += length_ns * length_ns;
      const double arrivals_per_ns = r_.self.offered_per_s / 1e9 / std::max(1U, r_.workers);
      ns += arrivals_per_ns * squares / 2;
    } else if (frozen.share >= negligible_share) {
      ns = std::max(ns, frozen.share * window_ns * r_.job.active_clients());
    }
    book(stop_of(r_), ns);
  }

  void book_stalls() {
    const double stalled =
        std::max(r_.self.frozen.share, noise::delays(r_.hiccup).share_above(noise::time_slice_ns));
    if (const noise::range& range = r_.verdict.range; stalled > 0 && !was_stopped(r_) &&
                                                      !has(finding_type::starved) &&
                                                      !has(finding_type::generator_cpu)) {
      const double late_ns = has_harmful_faults(r_.job) ? 0 : r_.sum_ns(series::timer_lag);
      const double backlog_ns = late_ns * range.backlog_ns / std::max(1.0, range.stalls_ns);
      // Clients that hardly wait are limited by their own holds, on a quiet host too.
      const bool mostly_holds =
          !r_.job.arrives_by_rate() &&
          late_ns + left_.total() < negligible_share * r_.sum_ns(series::hold);
      const double ns = late_ns + take_any((stalled * left_.total()) + backlog_ns);
      // Otherwise the stalls reached only the tail, and the rest of the time shows the lock.
      if ((range.changes_answer && !mostly_holds) || r_.verdict.saturated) {
        book({cause_kind::load_generator, msg<"bottleneck_host_stalls">(), resource::host}, ns);
      }
    }
    if (const auto stall = find_server_stall(r_, waits_)) {
      book(stall->why, take_calls_and_pool(stall->why.ns));
      is_gap_explained_ =
          clear_factor * stall->each_ns >= static_cast<double>(r_.found.longest_gap_ns);
    }
    for (const cause& step : steps_) {
      is_gap_explained_ =
          is_gap_explained_ ||
          (is_most(step.ns, left_.in_calls) && !has_harmful_faults(r_.job) &&
           r_.totals.counts.not_granted() == 0) ||
          (step.limit == resource::stalls && step.ns >= named_wait_share * left_.in_calls);
    }
  }

  // The claims of dead processes explain an outage that lies within their time. Returns whether
  // they were booked.
  bool book_dead_processes(std::optional<cause>& outage, double& unused_wait_ns) {
    const std::size_t before = account_.causes.size();
    const double all_ns = left_.total();
    for (const auto& [why, covers_gap] : find_dead_processes(r_, waits_)) {
      const bool is_outage = outage && covers_gap;
      if (!is_outage && is_negligible(why.ns, all_ns)) continue;
      double ns = take_calls(why.ns);
      ns += take_from({&left_.in_pool}, why.ns - ns);
      // A client that waits for the dead also sees live holders come and go.
      const bool is_largest = account_.causes.size() == before;
      if (const auto fault = find_blocking_fault(r_, waits_); fault && is_largest && !is_outage) {
        ns += take_from({&left_.behind_holders, &left_.behind_releases}, fault->ns - ns);
      }
      if (is_outage) {
        ns = std::max(1.0, ns + std::exchange(unused_wait_ns, 0) + take_any(outage->ns - ns));
        outage.reset();
      }
      book(why, ns);
    }
    return account_.causes.size() > before;
  }

  // An outage has a length. The other failures leave no sign on the attempts that they delayed, so
  // the one with the most specific evidence gets all the remaining time.
  void book_failures() {
    const tally& n = r_.totals.counts;
    const auto failed_early = static_cast<double>(n[counter::refused_busy] +
                                                  n[counter::unavailable] + n[counter::doubt_lost]);
    double unused_wait_ns = failed_early * static_cast<double>(r_.job.shortest_wait().count());
    bool is_explained = false;
    const auto book_rest = [&](const std::optional<cause>& failure) {
      if (!failure || std::exchange(is_explained, true)) return;
      book_on_keys(*failure, std::max(1.0, unused_wait_ns + take_any()));
    };
    for (const auto& failure :
         {find_starved_holders(r_), find_deadlocks(r_, waits_.busy_ns()), find_leak(r_)})
      book_rest(failure);
    std::optional<cause> outage = is_gap_explained_ ? std::nullopt : find_outage(r_, waits_);
    const bool is_behind_dead = !is_explained && book_dead_processes(outage, unused_wait_ns);
    if (outage && !is_explained) {
      book(*outage, std::max(1.0, std::exchange(unused_wait_ns, 0) + take_any(outage->ns)));
    } else if (const auto fault = find_blocking_fault(r_, waits_);
               fault && !is_explained && !is_behind_dead) {
      const double share = fault->ns / own_calls_ns();
      const double held_ns = take_held_in_stall(fault->ns);
      book(*fault, held_ns + take_calls(fault->ns - held_ns) +
                       take_from({&left_.in_pool}, share * left_.in_pool));
    } else if (const auto stall = find_cluster_stall(r_);
               stall && !is_explained && !is_gap_explained_ && !is_behind_dead) {
      double ns = take_held_in_stall(stall->ns);
      ns += take_calls_and_pool(stall->ns - ns);
      book(*stall, ns + take_any(stall->ns - ns));
    }
    const bool may_starve = waits_.pool_share() < notable_queue_share && !is_behind_dead;
    for (const auto& failure :
         {find_server_errors(r_), may_starve ? find_starved_role(r_) : std::nullopt,
          find_logged_errors(r_), refused_further_keys(r_), unindexed_rows(r_), oversized_burst(r_),
          find_refusals(r_)})
      book_rest(failure);
    if (const auto slow = find_slow_server(r_, waits_)) {
      const double share = slow->ns / (own_calls_ns() + left_.in_pool);
      book_on_keys(*slow, take_calls(share * all_calls_ns()) +
                              take_from({&left_.in_pool}, share * left_.in_pool));
    }
    if (find_paused_server(r_)) book_pauses();
    if (const auto pool = waits_.hidden_pool()) book_on_keys(*pool, take_calls(pool->ns));
  }

  void book_handoffs() {
    const std::optional<cause> late = waits_.late_wake_up();
    if (!late) return;
    // A waiter that lacks a core also wakes late.
    const waits::profile& p = r_.found.waits;
    if (has(finding_type::starved) && r_.lock_has.has(feature::server_wait) &&
        is_most(noise::time_slice_ns * p.handoffs, p.handoff_ns))
      return;
    double ns = take_from({&left_.in_handoffs});
    ns += take_from({&left_.behind_holders}, late->ns - ns);
    if (queues_for_keys_) return book(*late, ns);
    account_.waited_ns += ns;
  }

  void book_pauses() {
    if (std::exchange(are_pauses_booked_, true)) return;
    if (const auto stalled = waits_.stalled_calls()) {
      double known_ns = 0;
      for (const cause& c : account_.causes)
        known_ns += c.kind == cause_kind::server || c.kind == cause_kind::outage ? c.ns : 0;
      if (!is_most(known_ns, stalled->ns)) book(*stalled, take_calls(stalled->ns - known_ns));
    }
  }

  void book_calls() {
    if (const auto hot = find_hot_row(r_)) return book(*hot, take_calls());
    const double all_ns = all_calls_ns();
    double explained_ns = 0;
    for (const cause& step : steps_) {
      const double ns = take_calls(step.ns / own_calls_ns() * all_ns);
      explained_ns += ns;
      book_on_keys(step, ns);
    }
    if (explained_ns > most_share * all_ns) return;
    std::optional<cause> slow = waits_.slow_call();
    const auto& writes = r_.totals.writes.calls;
    if (!slow && !queues_for_keys_ && r_.rows.place != row_place::second_target && writes &&
        static_cast<double>(writes->min_ns()) > slow_tail_ns)
      slow = find_slow_writes(r_, waits_.busy_ns());
    const bool has_kept_up =
        r_.job.arrives_by_rate() && !r_.verdict.saturated && r_.totals.counts.not_granted() == 0;
    if (is_limited_by_cores(r_) && !slow && !has_kept_up) return book_starvation();
    std::optional<cause> cpu = saturated_server(r_);
    if (!cpu && has(finding_type::generator_cpu)) {
      cpu = cause{cause_kind::load_generator, msg<"bottleneck_generator">(),
                  resource::load_generator};
    }
    if (cpu)
      return book(*cpu,
                  r_.sum_ns(series::timer_lag) + take_from({&left_.in_calls, &left_.in_pool}));
    book_pauses();
    if (!slow) return;
    if (queues_for_keys_) {
      slow->advice =
          msg<"bottleneck_slow_on_hot_key">(arg::share(waits_.profile_share_behind_holders()),
                                            arg::ns(waits_.lone_acquire_ns().value_or(0)),
                                            arg::ns(waits_.lone_release_ns().value_or(0)));
    }
    book_on_keys(*slow, take_calls());
  }

  // Threads that wait for a core look like a slow server, and keep their keys and connections
  // longer. The job's own hold time and network delay are the same on any machine.
  void book_starvation() {
    if (static_cast<double>(r_.self.reported_p99_ns) >
            most_slices_for_a_core * noise::time_slice_ns ||
        r_.found.longest_gap_ns >= check::least_unserved_ns)
      book_pauses();
    if (!is_most(r_.sum_ns(series::release), r_.sum_ns(series::hold)) || mostly_thinks(r_, waits_))
      return;
    book(starved_machine(r_), r_.job.rtt == duration{} ? take_any() : take_calls());
  }

  void book_writes() {
    const std::optional<cause> slow = find_slow_writes(r_, waits_.busy_ns());
    if (!slow || r_.rows.place != row_place::second_target) return;
    const write_totals& w = r_.totals.writes;
    const bool writes_queue =
        slow->kind == cause_kind::pool || w.endings[write_ending::timed_out] > 0 ||
        (w.calls &&
         w.calls->mean_ns() >
             std::max(slow_tail_ns, slow_tail_factor * static_cast<double>(w.calls->min_ns())));
    if (!r_.job.arrives_by_rate() || r_.verdict.saturated || writes_queue)
      book_on_keys(*slow, slow->ns);
  }

  // A larger pool does not help if the waiters for busy keys would fill that one too, or if the
  // requests already queue at the server.
  void book_pool() {
    if (waits_.pool_share() < notable_queue_share) return;
    const std::uint64_t size = r_.job.connections.pool_size;
    const waits::split all = r_.found.waits.all();
    const double with_connection_ns = all[waits::part::held] + all[waits::part::releasing];
    const double turn_ns = (r_.sum_ns(series::hold) + r_.sum_ns(series::release)) /
                           static_cast<double>(std::max<std::uint64_t>(1, r_.totals.counts.due()));
    const std::vector<config::key_load> keys = config::key_loads_of(r_.job);
    const double planned = keys.empty() || !r_.job.trace_file.empty()
                               ? 0
                               : r_.tps() * keys[0].held_s / std::max(1U, r_.holders);
    const bool is_key_full = with_connection_ns > notable_queue_share * r_.sum_ns(series::hold) &&
                             key_utilization(r_) > 0 &&
                             std::max(planned, busiest_key_share(r_, turn_ns)) >= full_key_share;
    const bool is_full_of_waiters =
        r_.lock_has.has(feature::server_wait) &&
        (with_connection_ns > r_.sum_ns(series::hold) + all[waits::part::free] || is_key_full);
    if (!is_full_of_waiters && calls_queue(r_, waits_)) return;
    const std::string key = waits_.hottest_key();
    book(is_full_of_waiters
             ? key_cause(msg<"bottleneck_waiters_in_pool">(key.empty() ? "busy keys" : key, size))
             : waits_.small_pool(),
         take_from({&left_.in_pool}));
  }

  void book_queues() {
    const time_parts for_keys{&left_.behind_holders, &left_.behind_releases, &left_.in_handoffs};
    const bool are_keys_full = key_utilization(r_) >= full_key_share;
    if (queues_for_keys_ || (!are_keys_full && key_occupancy(r_) >= full_key_share &&
                             r_.found.waits.all().share(waits::part::held) >= negligible_share)) {
      book_on_keys(waits_.hot_key(), take_from(for_keys));
    } else if (are_keys_full) {
      book(key_cause(msg<"bottleneck_full_keys">(arg::share(key_utilization(r_)))),
           r_.sum_ns(series::hold) + take_from(for_keys));
    }
    // Any other backlog is a consequence of the causes above.
    const auto interrupts = [this](const cause& c) {
      return is_failure(c) || (c.limit >= resource::load_generator && !lacks_clients(r_));
    };
    if (are_keys_full || std::ranges::any_of(account_.causes, interrupts)) return;
    if (const auto clients = find_client_limit(r_, waits_)) book(*clients, clients->ns);
  }

  const result& r_;
  const wait_analysis waits_;
  const std::vector<cause> steps_ = find_server_steps(r_, waits_);
  const bool queues_for_keys_ =
      waits_.key_share() >= notable_queue_share && !mostly_thinks(r_, waits_);
  waited_times left_;
  time_account account_;
  bool is_gap_explained_ = false;
  bool are_pauses_booked_ = false;
};

// No wait was measured, so only the job's arithmetic can name a limit.
std::vector<cause> causes_of_warmup_backlog(const result& r) {
  const std::optional<cause> key = find_overloaded_key(r);
  std::vector<cause> found;
  if (key) found.push_back(*key);
  if (lacks_clients(r) && !(key && r.job.key_count() == 1)) {
    if (const auto clients = find_client_limit(r, wait_analysis(r))) found.push_back(*clients);
  } else if (const auto deadlocks = find_deadlocks(r, 0)) {
    found.insert(found.begin(), *deadlocks);
  }
  return found;
}

}  // namespace

std::string_view name_of(cause_kind kind) {
  constexpr std::array names{"none",        "unknown",      "clients",        "hot_key",
                             "late_wake",   "slow_acquire", "slow_release",   "pool",
                             "hidden_pool", "server",       "load_generator", "deadlock",
                             "starvation",  "errors",       "outage",         "hang"};
  return names.at(static_cast<std::size_t>(kind));
}

time_account account_for_time(const result& r) {
  time_account account;
  if (r.window_ns <= 0) return account;
  if (client_hangs(r)) {
    account.named.push_back({cause_kind::hang, msg<"bottleneck_hang">(), resource::outage});
  } else if (const std::optional<cause> sold_out = find_sell_out(r)) {
    account.named.push_back(*sold_out);
  } else if (r.job.is_standby()) {
    return account;
  } else if (r.totals.counts.answered() > 0 && (r.job.burst == 0 || r.faults.empty())) {
    account = accountant(r).settle();
  } else if (was_stopped(r) && is_most(r.self.frozen.share, 1)) {
    account.named.push_back(stop_of(r));
  } else if (served_only_warmup(r)) {
    account.named = causes_of_warmup_backlog(r);
  } else if (const std::optional<cause> deadlocks = find_deadlocks(r, 0)) {
    account.named.push_back(*deadlocks);
  } else if (r.totals.counts.answered() > 0) {
    // A burst with a fault has no steady state whose time could be divided.
    account.named.push_back({cause_kind::unknown, msg<"bottleneck_burst_with_fault">()});
  }
  return account;
}

}  // namespace lockmark::run
