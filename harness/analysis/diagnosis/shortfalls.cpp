#include "harness/analysis/diagnosis/shortfalls.hpp"

#include <algorithm>

#include "harness/analysis/diagnosis/client_queue.hpp"
#include "harness/analysis/diagnosis/excuses.hpp"
#include "harness/analysis/diagnosis/nodes.hpp"
#include "harness/base/messages/catalog_safety.hpp"

namespace lockmark::run {

void check_locks_were_held(result& r) {
  constexpr std::uint64_t fewest_losses = 10;
  const tally& n = r.totals.counts;
  const std::uint64_t lost = unexcused_trouble(r).counts[counter::release_not_owner];
  // The lease of an attempt's first key also runs during its further steps.
  const std::int64_t steps_ns = r.job.has_steps() ? r.totals[series::service].max_ns() : 0;
  const bool may_have_expired =
      duration{steps_ns + r.totals[series::hold].max_ns()} > most_share * r.job.lease;
  if (r.isolation() == "serializable") return;  // commits may fail
  if (lost < fewest_losses || !is_most(lost, n[counter::granted]) || may_have_expired) return;
  // A lock can expire while its client waits for a failed server.
  if (r.violations() > 0 || find_failing_server(r)) return;
  r.shortfalls.push_back(msg<"locks_not_held">(lost, n[counter::granted]));
}

void apply_shortfalls(result& r) {
  std::vector<message> all = r.shortfalls;
  if (auto found = explain_backlog(r)) all.push_back(std::move(*found));
  validity& v = r.verdict;
  v.reasons.insert(v.reasons.begin(), all.begin(), all.end());
  if (r.account.begins_with_stop()) {
    std::ranges::stable_partition(v.reasons.begin() + std::ssize(r.shortfalls), v.reasons.end(),
                                  [](const message& m) { return m.is(finding_type::freeze); });
  }
  v.incomplete = v.incomplete || !all.empty();
  if (!v.incomplete) return;
  v.valid = v.only_noise = v.invalid_only_for_errors = false;
}

}  // namespace lockmark::run
