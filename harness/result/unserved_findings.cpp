#include "harness/result/unserved_findings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <tuple>

#include "harness/base/invariant.hpp"
#include "harness/result/excuses.hpp"
#include "harness/result/nodes.hpp"
#include "harness/result/outages.hpp"
#include "harness/result/phrases.hpp"
#include "harness/result/recoveries.hpp"

namespace lockmark::run {
namespace {

using check::least_unserved_ns;
using check::unserved_interval;
using check::unserved_scope;

// The median of the releases that worked. Those that failed have usually waited for a timeout.
std::int64_t usual_release_ns(const result& r) {
  const stats::histogram& releases = r.totals[series::release];
  const tally& n = r.totals.counts;
  const auto failed =
      static_cast<double>(n[counter::release_doubt] + n[counter::release_unavailable]);
  const auto all = static_cast<double>(releases.count());
  return failed < all ? releases.value_at_quantile((1 - (failed / all)) / 2) : 0;
}

// The time between two short requests shows nothing, unless more failures lie in between.
std::int64_t observed_ns(const unserved_interval& i) {
  const bool was_denied = static_cast<double>(i.denials + i.errors) >= check::least_denials;
  return was_denied ? i.length_ns() : i.waited_ns;
}

class interval_judge {
 public:
  interval_judge(const result& r, const progress_rules& rules)
      : run_(r),
        rules_(rules),
        faults_(fault_excuses(r)),
        end_ns_(r.window_start_ns + r.window_ns) {
    pauses_.push_back({0, r.window_start_ns});
    for (const freeze& f : r.totals.freezes) {
      pauses_.push_back({f.from_ns, f.until_ns()});
      if (r.job.participants > 0) pauses_.back().participant = static_cast<std::uint32_t>(f.worker);
      const auto is_cause = [&f](const excuse& e) {
        const std::int64_t middle_ns = f.from_ns + (f.for_ns / 2);
        return e.participant == f.worker && e.from_ns < middle_ns && middle_ns < e.until_ns;
      };
      if (std::ranges::none_of(faults_, is_cause)) stalls_.push_back(pauses_.back());
    }
  }

  // The time that nothing excuses, or 0 if that is no more than `least_ns` beyond ordinary delays.
  std::int64_t remainder_ns(const unserved_interval& i, std::int64_t least_ns,
                            std::vector<excuse> excuses = {}, bool awaits_expiry = true) const {
    const std::int64_t usual_ns = least_ns + ordinary_delay_ns(i);
    if (i.length_ns() <= usual_ns) return 0;
    add_excuses(i, awaits_expiry, excuses);
    const std::int64_t excused_ns = covered_ns(std::move(excuses), i.from_ns, i.until_ns);
    const std::int64_t rest_ns = i.length_ns() - excused_ns;
    const double denials = static_cast<double>(std::max(i.denials, i.losses)) *
                           static_cast<double>(rest_ns) / static_cast<double>(i.length_ns());
    const std::int64_t shown_ns =
        std::round(denials) >= check::least_denials ? rest_ns : i.waited_ns - excused_ns;
    return shown_ns > usual_ns ? rest_ns : 0;
  }

  // The key was refused until the lease of its last hold expired, and no longer. A request that is
  // simply ignored looks the same if it waits for one lease, but then the next one does not wait.
  bool looks_leaked(const unserved_interval& i) const {
    const bool was_contested =
        i.winner_waited || static_cast<double>(i.requests) > check::least_denials;
    return may_be_leaked(i) && was_contested && i.errors == 0 && i.served_ns != 0 &&
           i.stray_ns == 0 &&
           i.served_ns <= i.released_ns + rules_.expiry().count() + expiry_error_ns(i) &&
           i.until_ns >= i.granted_ns + run_.job.lease.count() - expiry_error_ns(i) &&
           remainder_ns(i, 0) > 0;
  }

  bool shows_leaks(const std::vector<unserved_interval>& all) const {
    const bool forgets_grants = run_.job.key_count() > check::max_dense_keys;
    // A server that is silent for one lease blocks every key just as a leak would.
    unserved_interval outage;
    for (const unserved_interval& i : all) {
      if (i.scope == unserved_scope::all && i.length_ns() > outage.length_ns()) outage = i;
    }
    std::int64_t leaked_ns = 0;
    std::int64_t other_ns = 0;
    std::int64_t witnesses = 0;  // one silent request may simply have been slow
    for (const unserved_interval& i : all) {
      if (i.scope != unserved_scope::key || (i.granted_ns == 0 && forgets_grants)) continue;
      const bool is_in_outage =
          i.from_ns + check::prompt_ns + ordinary_delay_ns(i) > outage.from_ns &&
          i.from_ns < outage.until_ns;
      const bool was_silent = is_in_outage && i.refusals == 0;
      if (looks_leaked(i) && !was_silent) {
        leaked_ns += std::min(observed_ns(i), remainder_ns(i, 0));
        witnesses += i.refusals + (i.has_many_clients ? 2 : 1);
      }
      if (!may_be_leaked(i)) other_ns += remainder_ns(i, 0);
    }
    return witnesses > 1 &&
           leaked_ns >= std::max(check::least_leaked_ns, check::leak_dominance * other_ns);
  }

  // Among many keys, each may be blocked for only one short wait. These timeouts count together.
  std::vector<unserved_interval> repeated_timeouts(std::vector<unserved_interval> all) const {
    std::erase_if(all, [this](const unserved_interval& i) {
      return i.scope != unserved_scope::key || i.denials == 0 || i.waited_ns <= check::prompt_ns ||
             remainder_ns(i, check::prompt_ns) == 0;
    });
    std::int64_t sum_ns = 0;
    for (const unserved_interval& i : all) sum_ns += std::min(i.waited_ns, remainder_ns(i, 0));
    const bool are_many = static_cast<double>(all.size()) >= check::least_denials;
    all.resize(are_many && sum_ns > least_unserved_ns
                   ? std::min(all.size(), check::most_progress_findings)
                   : 0);
    return all;
  }

  // Only a fault, or a call in doubt, can keep this interval from being a finding.
  bool is_blockage(const unserved_interval& i) const {
    const std::int64_t ns = observed_ns(i);
    const std::int64_t usual_ns = least_unserved_ns + ordinary_delay_ns(i);
    return i.scope != unserved_scope::client && std::min(ns, i.length_ns()) > usual_ns &&
           ns - covered_ns(stalls_, i.from_ns, i.until_ns) > usual_ns;
  }

  bool may_follow_command(const unserved_interval& i) const {
    return std::ranges::any_of(faults_, [&i](const excuse& e) {
      return e.has_unknown_end() && e.from_ns < i.from_ns + least_unserved_ns;
    });
  }

  bool lasts_to_the_end(const unserved_interval& i) const {
    return i.until_ns >= end_ns_ - (i.served_ns == 0 ? least_unserved_ns : 0);
  }

  // An expiry excuses a wait only if the load has seen it happen.
  bool is_finding(const unserved_interval& i, const std::vector<excuse>& explained) const {
    const bool is_open = lasts_to_the_end(i) && i.requests > 0;
    return remainder_ns(i, least_unserved_ns, explained) > 0 ||
           (is_open && remainder_ns(i, least_unserved_ns, in_window(explained), false) > 0);
  }

  std::vector<excuse> in_window(std::vector<excuse> others = {}) const {
    others.push_back({end_ns_, window::never});
    return others;
  }

 private:
  std::int64_t ordinary_delay_ns(const unserved_interval& i) const {
    // In an outage, the latest release is slow because of the outage.
    const std::int64_t release_ns = i.scope == unserved_scope::all ? 0 : i.latency_ns;
    return rules_.ordinary_delay().count() +
           (check::releases_per_handoff * std::max(release_ns, usual_release_ns_));
  }

  std::int64_t expiry_error_ns(const unserved_interval& i) const {
    const auto drift_ns =
        std::llround(negligible_share * static_cast<double>(run_.job.lease.count()));
    return std::min<std::int64_t>(drift_ns, check::least_leaked_ns) +
           rules_.ordinary_delay().count() +
           (check::calls_per_expiry * std::max(i.latency_ns, usual_release_ns_));
  }

  bool may_be_leaked(const unserved_interval& i) const {
    if (i.scope != unserved_scope::key || i.released_ns == 0 || !rules_.can_leak()) return false;
    // A retry pause can make a grant late, but not early.
    const std::int64_t earliest_ns =
        i.granted_ns + run_.job.lease.count() - expiry_error_ns(i) + rules_.retry_pause().count();
    return (i.served_ns == 0 || i.served_ns >= earliest_ns) &&
           i.until_ns <= i.released_ns + rules_.expiry().count() + expiry_error_ns(i);
  }

  bool concerns(const excuse& e, const unserved_interval& i) const {
    if (!e.participant || i.scope == unserved_scope::all || i.instances == 0) return true;
    return (i.instances & instances_of(*e.participant, run_.job)) != 0;
  }

  void add_excuses(const unserved_interval& i, bool awaits_expiry, std::vector<excuse>& to) const {
    std::ranges::copy_if(pauses_, std::back_inserter(to), [&](auto& e) { return concerns(e, i); });
    // A client's interval leaves out its waits for keys that are known to be in doubt.
    const bool is_client = i.scope == unserved_scope::client;
    const std::int64_t expiry_ns =
        (is_client ? rules_.expiry() : rules_.abandoned_for(i.stray_ns != 0)).count();
    // An outage is reported even if a failed call explains it, unless a fault explains that call.
    bool excuses_doubt = i.scope != unserved_scope::all;
    for (const excuse& fault : faults_) {
      const bool is_delay = fault.delay_ns > 0;
      const bool fails_calls = !is_mild(duration{fault.delay_ns}, run_.job);
      const std::int64_t settled_ns =
          fault.until_ns + (is_delay ? fault.delay_ns : check::reconnect_ns);
      excuses_doubt |=
          fails_calls && i.doubt_from_ns <= settled_ns && i.doubt_until_ns >= fault.from_ns;
      // Until its next grant, a key may be locked by a release that a server's fault undid, or by
      // an acquire that a fault held back.
      const bool may_be_undone = !fault.participant && !is_delay && i.granted_ns <= fault.until_ns;
      const bool may_be_late =
          fails_calls && i.stray_ns >= fault.from_ns && i.granted_ns <= settled_ns;
      if (!fault.blocks_keys || (!may_be_late && !concerns(fault, i))) continue;
      const std::int64_t expired_ns =
          settled_ns + (awaits_expiry && (may_be_undone || may_be_late) ? expiry_ns : 0);
      // Otherwise a delay excuses one slow hand-off, however long it lasts.
      const std::int64_t handed_off_ns =
          std::max(fault.from_ns, i.from_ns) + (check::releases_per_handoff * fault.delay_ns);
      to.push_back({fault.from_ns,
                    is_delay && !may_be_late ? std::min(expired_ns, handed_off_ns) : expired_ns});
    }
    if (i.doubt_until_ns != 0 && excuses_doubt && awaits_expiry &&
        !(is_client && i.doubt_from_ns != 0)) {
      to.push_back({i.doubt_from_ns, i.doubt_until_ns + expiry_ns});
    }
  }

  const result& run_;
  const progress_rules& rules_;
  const std::vector<excuse> faults_;
  const std::int64_t end_ns_;
  const std::int64_t usual_release_ns_ = usual_release_ns(run_);
  std::vector<excuse> pauses_;
  std::vector<excuse> stalls_;  // the pauses in the load that no fault caused
};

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

std::string seconds_text(const result& r, std::int64_t ns) {
  return tenths_of_seconds(ns - r.window_start_ns);
}

unserved_finding finding_of(const result& r, const unserved_interval& i, bool is_leak) {
  const auto make = [&](unserved_kind what, const char* id, std::optional<std::uint32_t> key,
                        std::optional<std::uint32_t> client) {
    message text{id, {}};
    if (client) {
      text.values = {fmt::to_string(*client / r.job.clients),
                     fmt::to_string(*client % r.job.clients)};
    }
    if (key) text.values.push_back(fmt::to_string(*key));
    text.values.insert(text.values.end(),
                       {seconds_text(r, i.from_ns), seconds_text(r, i.until_ns)});
    // A client that loses races for a key shows an unfair lock, and not a stalled server.
    const bool may_be_stall = client && is_most(i.waited_ns, i.length_ns());
    return unserved_finding{what,
                            key,
                            client,
                            i.from_ns,
                            i.until_ns,
                            std::move(text),
                            may_be_stall ? server_of(r, *client, i.from_ns) : ""};
  };
  using enum unserved_kind;
  if (is_leak) return make(leak, "unserved_leak", i.key, {});
  if (i.scope == unserved_scope::all) return make(outage, "unserved_all", {}, {});
  if (i.scope == unserved_scope::client) return make(starvation, "unserved_client", {}, i.client);
  if (i.has_many_clients) return make(blocked_key, "unserved_key", i.key, {});
  return make(starvation, "unserved_request", i.key, i.client);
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
    merged.summary = {
        "unserved_server",
        {merged.server, seconds_text(r, merged.from_ns), seconds_text(r, merged.until_ns)}};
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
  std::erase_if(all, [&r](const unserved_interval& i) {
    return i.scope == unserved_scope::all && !confirms_outage(r, i);
  });
  return all;
}

}  // namespace

void judge_unserved(result& r, const progress_rules& rules) {
  progress_verdict& verdict = r.progress;
  verdict.expiry_ns = rules.abandoned_for().count();
  const interval_judge judge(r, rules);
  std::vector<unserved_interval> all = with_probes(r);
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
    if (i->scope == unserved_scope::all && !judge.may_follow_command(*i)) {
      const std::int64_t end_ns = r.window_start_ns + r.window_ns;
      const std::int64_t in_window_ns =
          judge.remainder_ns(*i, least_unserved_ns, judge.in_window());
      verdict.longest_outage_ns = std::max(verdict.longest_outage_ns, in_window_ns);
      if (in_window_ns > 0 && judge.lasts_to_the_end(*i)) verdict.stopped_ns = end_ns - i->from_ns;
    }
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
                {.state = progress_state::unconfirmed, .summary = {"unserved_unknown", {}}});
  }
  if (!has_leaks) return;
  add_finding(verdict, {all.front().key, progress_state::unconfirmed, all.front().length_ns(),
                        rules.expiry().count(), verdict.unserved.front().summary});
}

}  // namespace lockmark::run
