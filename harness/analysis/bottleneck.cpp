#include "harness/analysis/bottleneck.hpp"

#include <algorithm>

#include "harness/analysis/diagnosis/load_causes.hpp"
#include "harness/analysis/diagnosis/server_causes.hpp"
#include "harness/analysis/diagnosis/writes.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"

namespace lockmark::run {
namespace {

// A stall explains the slowest attempts if it is long enough, and delayed enough of them.
std::optional<cause> cause_of_tail(const result& r, const wait_analysis& analysis) {
  using waits::part;
  const waits::split slowest = r.found.waits.slowest();
  const auto p99_ns = static_cast<double>(r.self.reported_p99_ns);
  const double usual_ns = std::max(
      slow_tail_ns, most_share * slow_tail_factor * static_cast<double>(r.self.reported_p50_ns));
  if (p99_ns < usual_ns || (slowest.attempts <= 1 && r.job.burst == 0)) return std::nullopt;
  cause behind_holders{cause_kind::hot_key, msg<"tail_behind_holders">()};
  if (has_harmful_faults(r.job))
    return slowest.share(part::held) >= most_share ? std::optional(behind_holders) : std::nullopt;
  const auto stall = find_server_stall(r, analysis);
  const bool fits_stall =
      stall && is_most(stall->each_ns, p99_ns) && is_most(stall->why.ns, slowest.attempts * p99_ns);
  const double host_ns = r.verdict.range.stalls_ns + r.verdict.range.backlog_ns;
  if (fits_stall && !is_most(r.hiccup.max_ns(), stall->each_ns)) return stall->why;
  const auto lag_ns = static_cast<double>(
      std::max(r.totals[series::timer_lag].max_ns(), r.totals[series::loop_lag].max_ns()));
  if (is_most(host_ns, p99_ns) &&
      is_most(lag_ns, std::min(p99_ns, static_cast<double>(r.hiccup.max_ns()))) &&
      !is_most(r.verdict.range.best_ns.at(noise::p99_index).value_or(p99_ns), p99_ns)) {
    return cause{cause_kind::load_generator, r.verdict.is_own_limit
                                                 ? msg<"bottleneck_generator">()
                                                 : msg<"bottleneck_host_stalls">()};
  }
  if (slowest.share(part::queued) >= most_share)
    return std::nullopt;  // a consequence of other waits
  if (slowest[part::held] >= slowest.in_calls_ns()) return behind_holders;
  std::optional<cause> stalled = analysis.stalled_calls();
  if (stalled && is_most(stalled->ns, slowest[part::free])) return stalled;
  return analysis.late_wake_up();
}

}  // namespace

std::optional<bottleneck> find_bottleneck(const result& r) {
  const std::vector<cause>& named = r.account.named;
  // The lock may or may not have kept up with a load that it never received.
  if (named.empty() || (r.verdict.incomplete && named.front().kind == cause_kind::none))
    return std::nullopt;
  const wait_analysis waits(r);
  bottleneck found{named.front()};
  if (named.size() > 1) found.second = named.back();
  found.key_wait_share = waits.key_share();
  found.pool_wait_share = waits.pool_share();
  found.is_in_requests =
      found.kind == cause_kind::slow_acquire || found.kind == cause_kind::slow_release ||
      (found.kind == cause_kind::late_wake && !found.advice.is(finding_type::late_retry));
  const bool was_delivered = r.job.arrives_by_rate() && !r.verdict.incomplete && !r.paced &&
                             r.self.unserved_share <= tail_share;
  if (found.kind == cause_kind::clients && was_delivered &&
      !found.advice.is(finding_type::waited_for_client) && !find_full_pool(r, waits))
    found.advice = msg<"bottleneck_clients_queued">(arg::share(r.self.queued_share));
  // A limit of lockmark's own choice goes first.
  if (found.second && found.second->kind == cause_kind::clients && r.job.sizes_clients &&
      !r.account.begins_with_interruption())
    std::swap<cause>(found, *found.second);
  const std::optional<cause> tail =
      r.account.begins_with_stop() ? std::nullopt : cause_of_tail(r, waits);
  const auto covers_tail = [&tail](const cause& c) {
    const bool is_alike =
        c.kind == cause_kind::server ? tail->kind == cause_kind::unknown : c.kind == tail->kind;
    return is_alike || c.limit == resource::stalls || c.kind >= cause_kind::deadlock ||
           c.kind == cause_kind::hidden_pool;
  };
  const bool is_row_queue = tail && tail->kind == cause_kind::unknown && find_hot_row(r);
  if (tail && !is_row_queue && std::ranges::none_of(named, covers_tail)) found.tail = tail;
  return found;
}

}  // namespace lockmark::run
