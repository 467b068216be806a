#include "harness/analysis/diagnosis/unserved_findings.hpp"

#include <algorithm>
#include <tuple>

#include "harness/analysis/diagnosis/interval_judge.hpp"
#include "harness/analysis/diagnosis/nodes.hpp"
#include "harness/analysis/diagnosis/outages.hpp"
#include "harness/analysis/diagnosis/recoveries.hpp"
#include "harness/base/invariant.hpp"
#include "harness/base/messages/catalog_safety.hpp"

namespace lockmark::run {
namespace {

using check::least_unserved_ns;
using check::unserved_interval;
using check::unserved_scope;

std::vector<excuse> explained_by(const std::vector<unserved_finding>& found,
                                 const unserved_interval& i) {
  std::vector<excuse> all;
  for (const unserved_finding& f : found) {
    const bool is_related = f.what == unserved_kind::outage || i.scope == unserved_scope::all ||
                            f.key == i.key || f.client == i.client;
    if (is_related) all.push_back({f.from_ns, f.until_ns});
  }
  return all;
}

unserved_finding finding_of(const result& r, const unserved_interval& i, bool is_leak) {
  const arg::ns from(i.from_ns - r.window_start_ns), until(i.until_ns - r.window_start_ns);
  const auto make = [&](unserved_kind what, message text, std::optional<std::uint32_t> key,
                        std::optional<std::uint32_t> client) {
    // A client that loses races for a key shows an unfair lock, and not a stalled server.
    const bool may_be_stall = client && is_most(i.waited_ns, i.length_ns());
    const std::string server = may_be_stall ? server_of(r, *client, i.from_ns) : "";
    return unserved_finding{what, key, client, i.from_ns, i.until_ns, std::move(text), server};
  };
  using enum unserved_kind;
  if (is_leak) return make(leak, msg<"unserved_leak">(i.key, from, until), i.key, {});
  if (i.scope == unserved_scope::all) return make(outage, msg<"unserved_all">(from, until), {}, {});
  if (i.scope != unserved_scope::client && i.has_many_clients)
    return make(blocked_key, msg<"unserved_key">(i.key, from, until), i.key, {});
  const std::uint64_t instance = i.client / r.job.clients, client = i.client % r.job.clients;
  if (i.scope == unserved_scope::client)
    return make(starvation, msg<"unserved_client">(instance, client, from, until), {}, i.client);
  return make(starvation, msg<"unserved_request">(instance, client, i.key, from, until), i.key,
              i.client);
}

// Replaces the findings of one period by one, if all that name a client have the same server.
void merge_by_server(const result& r, std::vector<unserved_finding>& all) {
  for (std::size_t n = 0; n < all.size(); ++n) {
    unserved_finding merged = all[n];
    const auto is_with_it = [first = all[n]](const unserved_finding& f) {
      return f.what != unserved_kind::leak && f.what != unserved_kind::outage &&
             f.from_ns < first.until_ns && first.from_ns < f.until_ns;
    };
    std::size_t witnesses = 0;
    bool has_others = false;
    for (const unserved_finding& f : all) {
      if (!is_with_it(f) || !f.client) continue;
      has_others = has_others || f.server != merged.server;
      ++witnesses;
      merged.from_ns = std::min(merged.from_ns, f.from_ns);
      merged.until_ns = std::max(merged.until_ns, f.until_ns);
    }
    if (!merged.client || merged.server.empty() || has_others || witnesses < 2) continue;
    merged.key = merged.client = std::nullopt;
    merged.summary =
        msg<"unserved_server">(merged.server, arg::ns(merged.from_ns - r.window_start_ns),
                               arg::ns(merged.until_ns - r.window_start_ns));
    const auto first = std::ranges::find_if(all, is_with_it) - all.begin();
    std::erase_if(all, is_with_it);
    all.insert(all.begin() + first, std::move(merged));
    n = static_cast<std::size_t>(first);
  }
}

// The final probe continues the interval of a key that was not granted again during the load.
std::vector<unserved_interval> with_probes(const result& r) {
  std::vector<unserved_interval> all = r.found.intervals;
  for (const unserved_interval& probed : r.progress.probes) {
    if (probed.waited_ns == 0) continue;
    const auto open = std::ranges::find_if(all, [&](const unserved_interval& i) {
      return i.scope == unserved_scope::key && i.key == probed.key && i.served_ns == 0 &&
             i.granted_ns == probed.granted_ns;
    });
    if (open == all.end()) {
      all.push_back(probed);
      continue;
    }
    open->until_ns = std::max(open->until_ns, probed.until_ns);
    open->served_ns = probed.served_ns;
    open->waited_ns += probed.waited_ns;
    open->winner_waited = open->has_many_clients = true;
  }
  return all;
}

}  // namespace

void judge_unserved(result& r, const progress_rules& rules) {
  progress_verdict& verdict = r.progress;
  verdict.expiry_ns = rules.abandoned_for().count();
  const interval_judge judge(r, rules);
  std::vector<unserved_interval> all = with_probes(r);
  judge_outages(r, judge, all);
  std::vector<unserved_interval> blockages = all;
  std::erase_if(blockages, [&judge](const auto& i) { return !judge.is_blockage(i); });
  complete_recoveries(r, blockages, rules.expiry());
  const bool has_leaks = judge.shows_leaks(all);
  const auto others = std::ranges::stable_partition(
      all, [&](const unserved_interval& i) { return has_leaks && judge.looks_leaked(i); });
  std::ranges::sort(all.begin(), others.begin(), {}, &unserved_interval::from_ns);
  std::ranges::sort(others, {}, [](const unserved_interval& i) {
    return std::tuple(-i.requests, i.scope, i.from_ns);
  });
  for (auto i = all.begin(); i != all.end(); ++i) {
    invariant(i->served_ns == 0 || i->until_ns <= i->served_ns, "a grant ends an interval");
    if (verdict.unserved.size() == check::most_progress_findings) continue;
    const bool is_leak = i < others.begin();
    if (is_leak || judge.is_finding(*i, explained_by(verdict.unserved, *i))) {
      verdict.unserved.push_back(finding_of(r, *i, is_leak));
    }
  }
  if (verdict.unserved.empty()) {
    for (const auto& i : judge.repeated_timeouts(all)) {
      verdict.unserved.push_back(finding_of(r, i, false));
    }
  }
  merge_by_server(r, verdict.unserved);
  const auto is_long = [](const unserved_interval& i) { return i.length_ns() > least_unserved_ns; };
  if (verdict.unserved.empty() &&
      std::ranges::count_if(all, is_long) >= check::most_unserved_intervals) {
    add_finding(verdict,
                {.state = progress_state::unconfirmed, .summary = msg<"unserved_unknown">()});
  }
  if (!has_leaks) return;
  add_finding(verdict, {all.front().key, progress_state::unconfirmed, all.front().length_ns(),
                        rules.expiry().count(), verdict.unserved.front().summary});
}

}  // namespace lockmark::run
