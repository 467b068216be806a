#include "harness/measure/local_findings.hpp"

#include <algorithm>

namespace lockmark::run {
namespace {

// The periods in which neither side had a grant.
std::vector<gap> common_gaps(const std::vector<gap>& ours, const std::vector<gap>& theirs) {
  std::vector<gap> both;
  for (const gap& a : ours) {
    for (const gap& b : theirs) {
      const std::int64_t from_ns = std::max(a.began_ns, b.began_ns);
      const std::int64_t to_ns = std::min(a.began_ns + a.length_ns, b.began_ns + b.length_ns);
      if (to_ns > from_ns) both.push_back({.length_ns = to_ns - from_ns, .began_ns = from_ns});
    }
  }
  return both;
}

void add_totals(findings& to, const findings& part) {
  to.coverage.merge(part.coverage);
  to.certain_violations += part.certain_violations;
  to.stale_tokens += part.stale_tokens;
  to.orphaned += part.orphaned;
  to.lasting_holds += part.lasting_holds;
  to.grants += part.grants;
  to.held_ns += part.held_ns;
  to.handed_ns += part.handed_ns;
  to.idle_while_wanted_ns += part.idle_while_wanted_ns;
  to.in_flight_area_ns += part.in_flight_area_ns;
  to.self_reacquire.merge(part.self_reacquire);
  to.fairness.add_unfinished(part.fairness.longest_wait_ns());
  to.waits.add_sums(part.waits.sums());
  to.clients.merge(part.clients);
  to.intervals.insert(to.intervals.end(), part.intervals.begin(), part.intervals.end());
  to.suspects.insert(to.suspects.end(), part.suspects.begin(), part.suspects.end());
  for (std::size_t c = 0; c < part.grants_by_client.size(); ++c)
    to.grants_by_client.at(c) += part.grants_by_client[c];
}

}  // namespace

void add_local_findings(findings& to, const std::vector<local_findings>& agents,
                        const config::key_choice& keys, const window& measured) {
  if (agents.empty()) return;
  double key_time_shares = 0;
  for (const local_findings& agent : agents) {
    add_totals(to, agent.found);
    key_time_shares += agent.found.coverage.key_time_share;
    if (agent.complete) to.gaps = common_gaps(to.gaps, agent.found.gaps);
  }
  to.coverage.key_time_share = key_time_shares / static_cast<double>(agents.size());
  if (std::ranges::none_of(agents, &local_findings::complete)) to.gaps.clear();
  const gap longest = to.gaps.empty() ? gap{.length_ns = 0, .began_ns = measured.start_ns}
                                      : std::ranges::max(to.gaps, {}, &gap::length_ns);
  to.longest_gap_ns = longest.length_ns;
  to.gap_began_ns = longest.began_ns;
  for (const std::uint64_t count : to.grants_by_client) {
    const auto grants = static_cast<std::int64_t>(count);
    if (keys.kind == config::key_choice::shape::own) {
      to.fairness.add_uncontended(1, grants);
    } else {
      to.fairness.add_uncontended(grants, 1);
    }
  }
  if (measured.end_ns != window::never && measured.end_ns > measured.start_ns) {
    to.clients_in_flight =
        to.in_flight_area_ns / static_cast<double>(measured.end_ns - measured.start_ns);
  }
}

}  // namespace lockmark::run
