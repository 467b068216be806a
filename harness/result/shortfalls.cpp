#include "harness/result/shortfalls.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/lists.hpp"
#include "harness/result/excuses.hpp"

namespace lockmark::run {
namespace {

constexpr double tolerated_unserved_share = 0.01;

// The mean number of clients in an attempt, by Little's law. It exceeds their number if they worked
// off a backlog after the window.
double mean_busy_clients(const result& r) {
  double busy_ns = 0;
  for (const series s : {series::service, series::hold, series::release, series::pipe}) {
    busy_ns += static_cast<double>(r.totals[s].sum_ns());
  }
  return busy_ns / static_cast<double>(r.window_ns);
}

std::optional<message> client_shortfall(const result& r) {
  const self_measurement& m = r.self;
  const auto clients = static_cast<double>(r.job.clients_in_all());
  const double busy = mean_busy_clients(r);
  // A backlog behind an injected fault is part of the experiment.
  const bool fell_behind = !has_harmful_faults(r.job) &&
                           (busy >= clients || m.unserved_share > tolerated_unserved_share);
  if (m.least_clients <= clients && !fell_behind) return std::nullopt;
  const double served_share = std::max(0.01, 1 - m.unserved_share);
  const double needed = std::max({m.least_clients, busy / served_share, clients});
  return message{"too_few_clients",
                 {fmt::to_string(r.job.clients_in_all()), fmt::format("{:.0f}", m.offered_per_s),
                  fmt::format("{:.0f}", std::ceil(1.25 * needed + 4 * std::sqrt(needed)))}};
}

// Attempts queued for a client. The lock is saturated only if it was the cause.
std::optional<message> explain_backlog(result& r) {
  if (!r.verdict.saturated || r.paced) return std::nullopt;
  const resource limit = r.account.limit();
  const bool was_served = r.self.unserved_share <= tolerated_unserved_share;
  // A starved run is a bound, with or without a backlog.
  const bool is_own =
      limit == resource::load_generator ||
      (limit == resource::host && !has_finding(r.verdict.reasons, finding_type::starved));
  const bool has_passed = was_served && (limit == resource::stalls || limit == resource::host);
  if (limit != resource::clients && !is_own && !has_passed) return std::nullopt;
  r.verdict.saturated = false;
  erase_findings(r.verdict.reasons, finding_type::dropped);
  const auto percent = [](double share) { return fmt::format("{:.3g}", 100 * share); };
  if (limit == resource::clients) {
    if (auto found = client_shortfall(r)) return found;
  } else if (!was_served) {
    return message{"generator_fell_behind", {percent(r.self.unserved_share)}};
  }
  r.verdict.reasons.push_back({"waited_for_client", {percent(r.self.queued_share)}});
  return std::nullopt;
}

}  // namespace

void check_locks_were_held(result& r) {
  constexpr std::uint64_t fewest_losses = 10;
  const tally& n = r.totals.counts;
  const std::uint64_t lost = unexcused_trouble(r).counts[counter::release_not_owner];
  // The lease of an attempt's first key also runs during its further steps.
  const std::int64_t steps_ns = r.job.has_steps() ? r.totals[series::service].max_ns() : 0;
  const bool may_have_expired =
      2 * (steps_ns + r.totals[series::hold].max_ns()) > r.job.lease.count();
  if (r.isolation() == "serializable") return;  // commits may fail
  if (lost < fewest_losses || 2 * lost < n[counter::granted] || may_have_expired) return;
  if (r.violations() > 0) return;
  r.shortfalls.push_back(
      {"locks_not_held", {fmt::to_string(lost), fmt::to_string(n[counter::granted])}});
}

void apply_shortfalls(result& r) {
  std::vector<message> all = r.shortfalls;
  if (auto found = explain_backlog(r)) all.push_back(std::move(*found));
  validity& v = r.verdict;
  v.reasons.insert(v.reasons.begin(), all.begin(), all.end());
  v.incomplete = v.incomplete || !all.empty();
  if (!v.incomplete) return;
  v.valid = v.only_noise = v.invalid_only_for_errors = false;
}

}  // namespace lockmark::run
