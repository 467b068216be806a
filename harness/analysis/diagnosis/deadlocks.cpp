#include "harness/analysis/diagnosis/deadlocks.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/analysis/diagnosis/wait_analysis.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"
#include "harness/base/strings.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

std::string cycle_text(const result& r, const waits::deadlock& cycle) {
  constexpr std::size_t most_shown = 4;
  std::vector<std::string> steps;
  for (const waits::deadlock::member& m : cycle.members) {
    if (steps.size() == most_shown) {
      steps.push_back(fmt::format("and so on, through {} clients", cycle.members.size()));
      break;
    }
    steps.push_back(fmt::format("client {} held {} and waited for {}", m.client,
                                key_name(r, m.holds), key_name(r, m.awaits)));
  }
  return joined(steps, {}, "; ");
}

// "key_order: sorted", or the settings of the operations that override it.
std::string orders_to_change(const config::job& job) {
  std::vector<std::string> keys;
  for (const config::operation& o : config::operations_of(job)) {
    if (o.keys_per_attempt == 1 || o.key_order == config::key_ordering::sorted) continue;
    const std::string own = o.name + ".key_order";
    keys.push_back((job.operations.contains(own) ? "operations." + own : "key_order") + ": sorted");
  }
  return keys.empty() ? "key_order: sorted" : joined(distinct(keys));
}

// A server that does not detect deadlocks lets the inserts time out.
std::optional<cause> blocked_inserts(const result& r) {
  const bool may_lock_gaps =
      found_in(r.job.options, "rows") == "on_demand" && !r.isolation().starts_with("read_");
  const std::uint64_t timed_out = r.totals.counts[counter::refused_deadline];
  if (!may_lock_gaps || timed_out == 0 || !reaches_tail(timed_out, r.attempts()))
    return std::nullopt;
  if (has_harmful_faults(r.job) || r.found.waits.all().share(waits::part::free) < most_share)
    return std::nullopt;
  const arg::share share(quotient(timed_out, r.attempts()));
  return cause{cause_kind::deadlock, msg<"bottleneck_gap_locks">(share)};
}

// A shared server also counts the deadlocks of other programs, so the run must show an effect.
std::optional<cause> counted_by_server(const result& r) {
  std::uint64_t deadlocks = 0;
  for (const auto& [name, count] : r.server) deadlocks += name.ends_with("deadlocks") ? count : 0;
  const auto names_one = [](const error_counts::entry& e) {
    return lower_case(e.text).contains("deadlock");
  };
  const bool was_noticed = std::ranges::any_of(r.totals.errors.texts, names_one) ||
                           std::ranges::any_of(r.logged_errors.texts, names_one);
  const bool are_frequent =
      deadlocks >= fewest_failures && reaches_tail(deadlocks, r.grants_in_all);
  if (!are_frequent && (deadlocks == 0 || !was_noticed)) return std::nullopt;
  return cause{cause_kind::deadlock, msg<"bottleneck_deadlocks">(deadlocks)};
}

}  // namespace

std::uint64_t deadlocks_of(const result& r) {
  return std::max(r.found.deadlocks.cycles, r.totals.deadlock_victims);
}

std::string describe_deadlocks(const result& r) {
  const waits::deadlocks& found = r.found.deadlocks;
  const std::string aborted =
      fmt::format("the server aborted {}", counted(r.totals.deadlock_victims, "attempt"));
  if (found.cycles > 0) {
    return fmt::format("{}{}. For example, {}. Take the keys in sorted order ({})",
                       counted(found.cycles, "cycle"),
                       r.totals.deadlock_victims > 0 ? ", and " + aborted : "",
                       cycle_text(r, found.shortest), orders_to_change(r.job));
  }
  if (found_in(r.job.options, "rows") != "on_demand") {
    return aborted +
           ", although no clients waited for each other's keys, so it locks more than those";
  }
  if (r.isolation().starts_with("read_")) {
    return aborted +
           " while clients inserted the same missing row. Create the rows first "
           "(options.rows: existing)";
  }
  return aborted +
         ". Reading a missing row locks the gap around it, which blocks other inserts. "
         "Use options.isolation: read_committed, or create the rows first";
}

// A cycle keeps at least two clients waiting until one of them gives up.
std::optional<cause> find_deadlocks(const result& r, double busy_ns) {
  const std::uint64_t deadlocks = deadlocks_of(r);
  if (deadlocks == 0) return counted_by_server(r).or_else([&r] { return blocked_inserts(r); });
  const std::uint64_t timed_out = std::min(deadlocks, r.totals.counts[counter::refused_deadline]);
  const double lost_ns =
      2 * static_cast<double>(timed_out) * static_cast<double>(r.job.shortest_wait().count());
  if (!reaches_tail(deadlocks, r.attempts()) && is_negligible(lost_ns, busy_ns))
    return std::nullopt;
  return cause{cause_kind::deadlock, msg<"bottleneck_deadlocked">(deadlocks)};
}

// The wait for the second connection matters once it outweighs the time that the job means to hold
// its keys.
std::optional<cause> find_starved_holders(const result& r) {
  const auto waited_ns = static_cast<double>(r.totals.work_pool_wait_ns);
  const double held_ns = r.sum_ns(series::hold);
  const bool is_notable = waited_ns > held_ns && !is_negligible(waited_ns, r.window_ns);
  if (r.job.work != work_pool::same || !is_notable) return std::nullopt;
  return cause{cause_kind::pool,
               msg<"bottleneck_second_connection">(arg::share(waited_ns / (waited_ns + held_ns)),
                                                   r.job.connections.pool_size),
               resource::pool};
}

}  // namespace lockmark::run
