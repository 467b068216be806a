// The sections of a run's record that its verdict rests on: validity, progress, errors, safety, the
// faults and the changes of the cluster.
#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "harness/analysis/diagnosis/error_verdict.hpp"
#include "harness/analysis/diagnosis/excuses.hpp"
#include "harness/analysis/diagnosis/failure_causes.hpp"
#include "harness/analysis/diagnosis/load_causes.hpp"
#include "harness/analysis/diagnosis/server_causes.hpp"
#include "harness/analysis/sections.hpp"
#include "harness/api/external_session.hpp"
#include "harness/base/messages/catalog_safety.hpp"

namespace lockmark::run {
namespace {

stored::progress_section progress_section(const result& r) {
  stored::progress_section s;
  s.state = name_of(r.progress.state());
  s.suspect_keys = r.progress.suspects;
  s.probed_keys = r.progress.probed;
  for (const key_progress& k : r.progress.keys) {
    s.keys.push_back({k.key, std::string(name_of(k.state)), k.blocked_ns, k.allowed_ns,
                      text_of(k.summary), k.summary});
  }
  constexpr std::array kinds{"leak", "blocked_key", "starvation", "outage"};
  for (const unserved_finding& f : r.progress.unserved) {
    s.unserved.push_back({.kind = kinds.at(static_cast<std::size_t>(f.what)),
                          .key = f.key,
                          .client = f.client,
                          .server = f.server,
                          .from_s = to_seconds(duration{f.from_ns - r.window_start_ns}),
                          .until_s = to_seconds(duration{f.until_ns - r.window_start_ns}),
                          .text = text_of(f.summary),
                          .message = f.summary});
  }
  s.stopped_ns = static_cast<std::uint64_t>(r.progress.stopped_ns);
  return s;
}

stored::noise_section noise_section(const result& r) {
  const noise::range& range = r.verdict.range;
  stored::noise_section s;
  if (range.marks_any()) s.source = r.verdict.is_own_limit ? "load_generator" : "host";
  s.marks_tps = range.marks_tps;
  s.marks_from_quantile = range.marks_from;
  s.changes_answer = range.changes_answer;
  s.tps_gain = range.tps_gain;
  s.failed_share = range.failed_share;
  for (std::size_t i = 0; i < noise::quantiles.size(); ++i) {
    if (const std::optional<double> ns = range.best_ns.at(i)) {
      s.best_latencies.push_back(
          {.q = noise::quantiles.at(i), .value_ns = exact_time(std::llround(*ns))});
    }
  }
  s.time_factor = range.time_factor;
  s.stalls_ns = std::round(range.stalls_ns);
  s.backlog_ns = std::round(range.backlog_ns);
  return s;
}

stored::unexcused_section unexcused_section(const result& r) {
  const trouble own = unexcused_trouble(r);
  return {.errors = own.errors.total(),
          .top_error = own.errors.texts.empty() ? "" : own.errors.texts.front().text,
          .release_not_owner = own.counts[counter::release_not_owner],
          .renewals_lost = own.counts[counter::renewals_lost],
          .success_rate = undisturbed_success_rate(r)};
}

stored::errors_section errors_section(const result& r) {
  const error_verdict v = judge_errors(r);
  return {.total = r.totals.errors.total(),
          .failed_operations = v.failed,
          .operations = v.operations,
          .unexpected = v.unexpected,
          .many = v.many,
          .from_s = r.errors_during.transform([](time_span t) { return t.from_s; }),
          .until_s = r.errors_during.transform([](time_span t) { return t.until_s; }),
          .texts = counted_texts(r.totals.errors),
          .logged = counted_texts(r.logged_errors),
          .message = v.summary.value_or(message{})};
}

stored::bottleneck_section bottleneck_section(const result& r, const bottleneck& found) {
  const auto other = [](const cause& c) -> stored::bottleneck_section::other_cause {
    return {std::string(name_of(c.kind)), text_of(c.advice), c.advice};
  };
  stored::bottleneck_section s;
  s.kind = name_of(found.kind);
  s.text = text_of(found.advice);
  s.message = found.advice;
  if (found.second) s.second = other(*found.second);
  if (found.tail) s.tail = other(*found.tail);
  for (const cause& c : r.account.causes) {
    s.account.push_back(
        {std::string(name_of(c.kind)), c.ns / r.account.waited_ns, text_of(c.advice)});
  }
  s.key_wait_share = number(found.key_wait_share);
  s.pool_wait_share = number(found.pool_wait_share);
  s.server_cpu_share = number(server_cpu_share(r));
  s.server_fsync_share = number(server_fsync_share(r));
  return s;
}

// The rule of three: after n opportunities without a failure, its probability is below 3/n with
// 95 % confidence.
stored::verdict_section::exposure_section exposure_section(const result& r) {
  const bool optimistic = r.lock_has.has(feature::optimistic);
  stored::verdict_section::exposure_section s;
  s.of = optimistic ? "commits that met another" : "requests that met a hold";
  s.chances = r.found.chances;
  if (!optimistic) s.owner_changes = r.found.transfers;
  if (r.violations() == 0)
    s.violation_share_below_95 = std::min(1.0, ratio(3, s.chances).value_or(0));
  return s;
}

stored::verdict_section::checked_section checked_section(const result& r) {
  const coverage& c = r.found.coverage;
  const auto seconds = [&r](std::int64_t at_ns) { return window_time_ns(r, at_ns) / 1e9; };
  stored::verdict_section::checked_section s;
  s.all = !c.is_partial();
  s.keys = r.job.key_count() - c.dropped_keys;
  s.key_share = static_cast<double>(s.keys) / static_cast<double>(r.job.key_count());
  s.grant_share = c.grant_share();
  s.sampled_from_s = c.narrowed_ns.transform(seconds);
  s.stopped_at_s = c.stopped_ns.transform(seconds);
  if (s.all) return s;
  const arg::share grants(s.grant_share);
  s.message = c.stopped_ns ? msg<"checked_until">(grants)
                           : msg<"checked_keys">(arg::share(s.key_share), grants);
  return s;
}

stored::verdict_section verdict_section(const result& r) {
  stored::verdict_section s;
  s.untested = r.untested();
  if (!s.untested) s.held = r.violations() == 0;
  s.violations = r.violations();
  s.cause = r.cluster.cause;
  if (const std::optional<cause> starved = find_starved_role(r)) s.starved_role = starved->advice;
  s.stuck = r.progress.stuck();
  s.progress = progress_section(r);
  if (!r.faults.empty()) s.unexcused = unexcused_section(r);
  if (r.probe) s.probe = {std::string(name_of(r.probe->state)), r.probe->text};
  s.errors = errors_section(r);
  s.valid = r.verdict.valid;
  s.incomplete = r.verdict.incomplete;
  s.only_noise = r.verdict.only_noise;
  if (r.verdict.valid && r.verdict.bound) s.bound = ">=";
  s.noise = noise_section(r);
  s.saturated = r.verdict.saturated;
  if (r.bottleneck) s.bottleneck = bottleneck_section(r, *r.bottleneck);
  s.reasons = texts_of(r.verdict.reasons);
  s.messages = r.verdict.reasons;
  s.safety_class = lockmark::name_of(r.promises);
  s.exposure = exposure_section(r);
  s.checked = checked_section(r);
  s.even_arrivals = arrivals_without_contention(r);
  if (!r.steady.known) return s;
  s.drifting.known = true;
  s.drifting.drifts = r.steady.drifts;
  s.drifting.first_p50_ns = time_of(r.steady.first);
  s.drifting.last_p50_ns = time_of(r.steady.last);
  return s;
}

stored::violation::hold hold_section(const result& r, const check::hold& h) {
  const std::uint64_t per_instance = std::max<std::uint64_t>(1, r.job.clients);
  return {
      .client = h.client,
      .who = fmt::format("instance {} client {}", h.client / per_instance, h.client % per_instance),
      .granted_ns = window_time_ns(r, h.granted_ns),
      .release_sent_ns = window_time_ns(r, h.release_sent_ns),
      .token = h.token,
      .open_at_end = h.open_at_end};
}

stored::hold_columns holds_section(const result& r, const char* which,
                                   const check::holds_of_key& of) {
  stored::hold_columns s;
  s.which = which;
  s.key = of.key;
  for (const check::hold& h : of.holds) {
    s.client.push_back(h.client);
    s.granted_ns.push_back(window_time_ns(r, h.granted_ns));
    s.release_sent_ns.push_back(window_time_ns(r, h.release_sent_ns));
  }
  for (const auto& [from_ns, to_ns] : of.overlaps)
    s.overlaps.push_back({window_time_ns(r, from_ns), window_time_ns(r, to_ns)});
  return s;
}

stored::safety_section::guard_section guard_section(const result& r, const check::guard_counts& g) {
  // Without a write, the guard cannot see whether grants have tokens.
  const bool lacks_tokens =
      g.writes == 0 && features_of(r) != r.lock_has && !features_of(r).has(feature::fencing_token);
  return {.writes = g.writes,
          .lost_updates = g.lost_updates,
          .stale_accesses = g.stale_accesses,
          .writes_without_token = g.writes_without_token,
          .misjudged_without_order = g.misjudged_without_order,
          .fenced = g.fenced && !lacks_tokens};
}

stored::safety_section safety_section(const result& r) {
  const findings& found = r.found;
  stored::safety_section s;
  if (r.holders > 0) s.holders_allowed = r.holders;
  s.certain_violations = found.certain_violations;
  s.possible_violations = found.possible_violations;
  s.stale_tokens = found.stale_tokens;
  s.lost_updates = found.lost_updates;
  s.broken_promises = r.totals.counts[counter::broken_promises];
  s.orphaned = {found.orphaned, std::max<std::int64_t>(0, found.longest_orphaned_ns)};
  if (found.guard) s.guard = guard_section(r, *found.guard);
  for (const check::violation& v : found.violations) {
    s.examples.push_back({.first = hold_section(r, v.first),
                          .second = hold_section(r, v.second),
                          .key = v.key,
                          .overlap_ns = v.overlap_ns,
                          .clock_error_ns = v.clock_error_ns,
                          .certain = v.certain});
  }
  if (!found.first_holds.holds.empty())
    s.holds.push_back(holds_section(r, "first", found.first_holds));
  if (!found.violation_holds.holds.empty())
    s.holds.push_back(holds_section(r, "violation", found.violation_holds));
  return s;
}

stored::fault fault_section(const fault_finding& f) {
  const auto prediction = [](const faults::prediction& p) -> stored::fault::prediction {
    return {p.least.count(), p.most.transform([](duration most) { return most.count(); }), p.why};
  };
  return {.kind = f.kind,
          .text = f.text,
          .at_s = f.at_s,
          .for_s = f.for_s,
          .recovery_ns = f.recovery_ns,
          .keys = f.keys.size(),
          .keys_never = f.keys_never.size(),
          .violations = f.violations,
          .violations_among_others = f.violations_among_others,
          .predicted = f.predicted ? prediction(*f.predicted) : stored::fault::prediction{},
          .agrees = f.agrees,
          .blocked_ns = f.blocked_ns,
          .harmless = f.is_harmless};
}

stored::cluster_section cluster_section(const cluster_report& cluster) {
  stored::cluster_section s;
  s.unproven = cluster.unproven;
  for (const cluster_event& e : cluster.events)
    s.events.push_back({e.kind, e.from_s, e.until_s, text_of(e.what), e.what});
  return s;
}

}  // namespace

// The row of exec/lock lists what a client may have. On an unknown server, none of that is assumed.
features features_of(const result& r) {
  return r.target.starts_with("tcp://") ? declared_in(r.server_is).has : r.lock_has;
}

std::vector<stored::counted_text> counted_texts(const error_counts& errors) {
  std::vector<stored::counted_text> all;
  all.reserve(errors.texts.size());
  for (const error_counts::entry& e : errors.texts) all.push_back({e.text, e.count});
  return all;
}

void add_verdict_sections(const result& r, stored::run_record& to) {
  to.verdict = verdict_section(r);
  to.safety = safety_section(r);
  for (const fault_finding& f : r.faults) to.faults.push_back(fault_section(f));
  if (r.cluster.inspected) to.cluster = cluster_section(r.cluster);
}

}  // namespace lockmark::run
