#include "harness/engine/agents/wire/findings_codec.hpp"

#include <algorithm>
#include <stdexcept>

#include "harness/base/stats/hdr_encoding.hpp"

namespace lockmark::agents {
namespace {

void write_clients(const stats::client_outcomes::summary& from, wire::Findings& to) {
  to.set_clients_attempted(from.attempted);
  to.set_clients_never_granted(from.never_granted);
  if (from.lowest_success) {
    auto& out = *to.mutable_lowest_success();
    out.set_client(from.lowest_success->client);
    out.set_attempts(from.lowest_success->attempts);
    out.set_granted(from.lowest_success->granted);
  }
  if (from.highest_p99) {
    auto& out = *to.mutable_highest_p99();
    out.set_client(from.highest_p99->client);
    out.set_attempts(from.highest_p99->attempts);
    out.set_supported(from.highest_p99->supported);
    out.set_value_ns(from.highest_p99->value.value_ns);
    out.set_censored(from.highest_p99->value.censored);
    out.set_refused(from.highest_p99->value.refused);
  }
}

stats::client_outcomes::summary read_clients(const wire::Findings& from) {
  stats::client_outcomes::summary clients;
  clients.attempted = from.clients_attempted();
  clients.never_granted = from.clients_never_granted();
  if (from.has_lowest_success()) {
    const auto& in = from.lowest_success();
    clients.lowest_success = {
        .client = in.client(), .attempts = in.attempts(), .granted = in.granted()};
  }
  if (from.has_highest_p99()) {
    const auto& in = from.highest_p99();
    clients.highest_p99 = {.client = in.client(),
                           .attempts = in.attempts(),
                           .supported = in.supported(),
                           .value = {in.value_ns(), in.censored(), in.refused()}};
  }
  return clients;
}

void write_coverage(const run::coverage& from, wire::Findings::Coverage& to) {
  to.set_narrowed_ns(from.narrowed_ns.value_or(0));
  to.set_stopped_ns(from.stopped_ns.value_or(0));
  to.set_dropped_keys(from.dropped_keys);
  to.set_checked_grants(from.checked_grants);
  to.set_unchecked_grants(from.unchecked_grants);
  to.set_key_time_share(from.key_time_share);
  to.set_gap_resolution_ns(from.gap_resolution_ns);
}

run::coverage read_coverage(const wire::Findings::Coverage& from,
                            const std::function<std::int64_t(std::int64_t)>& ours) {
  run::coverage to;
  if (from.narrowed_ns() != 0) to.narrowed_ns = ours(from.narrowed_ns());
  if (from.stopped_ns() != 0) to.stopped_ns = ours(from.stopped_ns());
  to.dropped_keys = from.dropped_keys();
  to.checked_grants = from.checked_grants();
  to.unchecked_grants = from.unchecked_grants();
  to.key_time_share = from.key_time_share();
  to.gap_resolution_ns = from.gap_resolution_ns();
  return to;
}

using unserved = check::unserved_interval;
constexpr std::array unserved_times{&unserved::from_ns,        &unserved::until_ns,
                                    &unserved::granted_ns,     &unserved::released_ns,
                                    &unserved::served_ns,      &unserved::doubt_from_ns,
                                    &unserved::doubt_until_ns, &unserved::stray_ns};
constexpr std::array unserved_amounts{&unserved::waited_ns, &unserved::latency_ns,
                                      &unserved::requests,  &unserved::denials,
                                      &unserved::refusals,  &unserved::errors};

void write_unserved(const unserved& from, wire::Findings::Unserved& to) {
  to.set_scope(static_cast<std::uint32_t>(from.scope));
  to.set_key(from.key);
  to.set_client(from.client);
  to.set_winner_waited(from.winner_waited);
  for (const auto field : unserved_times) to.add_times_ns(from.*field);
  for (const auto field : unserved_amounts) to.add_amounts(from.*field);
}

unserved read_unserved(const wire::Findings::Unserved& from, const auto& our_time) {
  if (from.scope() > static_cast<std::uint32_t>(check::unserved_scope::client) ||
      from.times_ns_size() < std::ssize(unserved_times) ||
      from.amounts_size() < std::ssize(unserved_amounts)) {
    throw std::runtime_error("the findings have a damaged interval");
  }
  unserved to{.scope = static_cast<check::unserved_scope>(from.scope()),
              .winner_waited = from.winner_waited(),
              .key = from.key(),
              .client = from.client()};
  for (int n = 0; const auto field : unserved_times) to.*field = our_time(from.times_ns(n++));
  for (int n = 0; const auto field : unserved_amounts) to.*field = from.amounts(n++);
  return to;
}

}  // namespace

void write_findings(const run::local_findings& from, wire::Findings& to) {
  const run::findings& f = from.found;
  to.set_complete(from.complete);
  to.set_violations(f.certain_violations);
  to.set_stale_tokens(f.stale_tokens);
  to.set_orphaned(f.orphaned);
  to.set_lasting_holds(f.lasting_holds);
  to.set_grants(f.grants);
  to.set_held_ns(f.held_ns);
  to.set_handed_ns(f.handed_ns);
  to.set_idle_while_wanted_ns(f.idle_while_wanted_ns);
  to.set_longest_wait_ns(f.fairness.longest_wait_ns());
  to.set_in_flight_area_ns(f.in_flight_area_ns);
  to.set_self_reacquire(stats::encode_v2(f.self_reacquire));
  to.mutable_grants_by_client()->Add(f.grants_by_client.begin(), f.grants_by_client.end());
  to.mutable_dirty_keys()->Add(from.dirty_keys.begin(), from.dirty_keys.end());
  for (const run::gap& g : f.gaps) {
    auto& out = *to.add_gaps();
    out.set_began_ns(g.began_ns);
    out.set_length_ns(g.length_ns);
  }
  for (const check::suspect_key& s : f.suspects) {
    auto& out = *to.add_suspects();
    out.set_key(s.key);
    out.set_since_ns(s.since_ns);
    out.set_granted_ns(s.granted_ns);
    out.set_released_ns(s.released_ns);
    out.set_blocked_until_ns(s.blocked_until_ns);
    out.set_starved(s.starved);
    out.set_reentered(s.reentered);
    out.set_abandoned(s.abandoned);
  }
  for (const unserved& i : f.intervals) write_unserved(i, *to.add_unserved());
  const std::vector<double> waits = f.waits.sums();
  to.mutable_waits()->Add(waits.begin(), waits.end());
  write_clients(f.clients, to);
  write_coverage(f.coverage, *to.mutable_coverage());
}

run::local_findings read_findings(const wire::Findings& from, std::size_t clients,
                                  std::uint64_t keys,
                                  const std::function<std::int64_t(std::int64_t)>& ours) {
  const auto is_foreign = [keys](std::uint32_t key) { return key >= keys; };
  if (std::cmp_not_equal(from.grants_by_client_size(), clients) ||
      from.coverage().dropped_keys() > keys || std::ranges::any_of(from.dirty_keys(), is_foreign) ||
      std::ranges::any_of(from.suspects(), is_foreign, &wire::Findings::Suspect::key)) {
    throw std::runtime_error("the findings refer to clients or keys that the run does not have");
  }
  const auto time = [&](std::int64_t theirs_ns) { return theirs_ns == 0 ? 0 : ours(theirs_ns); };
  run::local_findings to;
  run::findings& f = to.found;
  to.complete = from.complete();
  to.dirty_keys.assign(from.dirty_keys().begin(), from.dirty_keys().end());
  f.certain_violations = from.violations();
  f.stale_tokens = from.stale_tokens();
  f.orphaned = from.orphaned();
  f.lasting_holds = from.lasting_holds();
  f.grants = from.grants();
  f.held_ns = from.held_ns();
  f.handed_ns = from.handed_ns();
  f.idle_while_wanted_ns = from.idle_while_wanted_ns();
  f.fairness.add_unfinished(from.longest_wait_ns());
  f.in_flight_area_ns = from.in_flight_area_ns();
  f.self_reacquire.merge(stats::decode_v2(from.self_reacquire()));
  f.grants_by_client.assign(from.grants_by_client().begin(), from.grants_by_client().end());
  for (const auto& g : from.gaps())
    f.gaps.push_back({.length_ns = g.length_ns(), .began_ns = time(g.began_ns())});
  for (const auto& s : from.suspects()) {
    f.suspects.push_back({.key = s.key(),
                          .since_ns = time(s.since_ns()),
                          .granted_ns = time(s.granted_ns()),
                          .released_ns = time(s.released_ns()),
                          .blocked_until_ns = time(s.blocked_until_ns()),
                          .starved = s.starved(),
                          .reentered = s.reentered(),
                          .abandoned = s.abandoned()});
  }
  for (const auto& i : from.unserved()) f.intervals.push_back(read_unserved(i, time));
  if (from.waits_size() > 0) f.waits.add_sums({from.waits().begin(), from.waits().end()});
  f.clients = read_clients(from);
  if (from.has_coverage()) f.coverage = read_coverage(from.coverage(), ours);
  return to;
}

}  // namespace lockmark::agents
