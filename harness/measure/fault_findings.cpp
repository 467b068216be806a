#include "harness/measure/fault_findings.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/api/external_session.hpp"
#include "harness/job/faults/kind.hpp"
#include "harness/job/values/quantity.hpp"
#include "harness/measure/check/aftermath.hpp"

namespace lockmark::run {
namespace {

// Instances are dealt to participants in turn (load/worker.hpp), clients to instances in blocks.
bool was_hit(const faults::infliction& i, std::uint32_t client, const config::job& job) {
  if (!i.participant) return false;
  return client / job.clients % job.participants == *i.participant;
}

// The most that the fault adds to a call if it does nothing else, and otherwise zero.
duration delay_of(const faults::fault_plan& plan, const config::job& job) {
  using enum faults::client_effect;
  const faults::client_effect effect = plan.what->on_client();
  if (effect == none && plan.what->of_links()) return std::max(duration{1}, 2 * plan.by);
  // A small jump of a clock shortens or prolongs a lease as a delay would.
  if (effect == none && is_mild(std::chrono::abs(plan.by), job)) return std::chrono::abs(plan.by);
  const bool is_brief = plan.lasts < std::min(job.command_timeout, job.lease);
  return is_brief && (effect == paused || effect == stalled) ? plan.lasts : duration{};
}

// Redlock, which has the shortest timeout of all locks, gives each server 50 ms for a round trip.
bool is_harmless(const faults::fault_plan& plan, const config::job& job) {
  const duration delay = delay_of(plan, job);
  return delay <= std::chrono::milliseconds{40} && is_mild(delay, job);
}

check::disruption disruption_of(const faults::infliction& i, const faults::fault_plan& plan,
                                const config::job& job) {
  return {.at_ns = to_ns(i.began),
          .on_a_client = i.participant.has_value(),
          .takes_ns = plan.what->takes_time() ? i.lasted.count() : 0,
          .keys_of_their_own = job.has_private_keys(),
          .latency_ns = 4 * (job.rtt + job.rtt_jitter).count(),
          .is_lethal = i.participant && plan.what->on_client() == faults::client_effect::gone,
          .lasts_ns = is_mild(delay_of(plan, job), job) ? 0 : i.lasted.count(),
          .retry_pause_ns = job.retry.longest_pause().count(),
          .has_hit = [&i, &job](std::uint32_t client) { return was_hit(i, client, job); }};
}

// A hold granted to the victim after the disruption is a hold like any other.
bool is_of_the_hold_that_was_hit(const faults::infliction& i, const findings& found,
                                 const config::job& job, const check::overlap& o) {
  if (!was_hit(i, o.first_client, job)) return false;
  return std::ranges::none_of(found.grant_stamps, [&](const check::grant_stamp& g) {
    return g.client == o.first_client && g.at_ns > to_ns(i.began) && g.at_ns <= o.at_ns;
  });
}

std::uint64_t among_others(const faults::infliction& i, const findings& found,
                           const config::job& job, std::int64_t from_ns, std::int64_t to_ns) {
  const auto counts = [&](const check::overlap& o) {
    return o.at_ns >= from_ns && o.at_ns < to_ns && !is_of_the_hold_that_was_hit(i, found, job, o);
  };
  return static_cast<std::uint64_t>(std::ranges::count_if(found.overlaps, counts));
}

std::vector<std::int64_t> stamps_of(const std::vector<check::overlap>& overlaps) {
  std::vector<std::int64_t> all;
  for (const check::overlap& o : overlaps) all.push_back(o.at_ns);
  std::sort(all.begin(), all.end());
  return all;
}

// A key may have been free for long when somebody asked for it.
void widen(faults::prediction& p, duration asked) {
  if (!p.most || asked <= *p.most) return;
  p.most = asked;
  p.why +=
      fmt::format(", and no client requested the lock for {}",
                  config::print_duration(std::chrono::round<std::chrono::milliseconds>(asked)));
}

// An external client's handshake overrides the features in the list of locks.
std::optional<faults::prediction> predict_as_declared(const faults::fault_plan& plan, features lock,
                                                      config::job job, std::optional<duration> held,
                                                      const description& server) {
  // The theory covers one key and one hold time.
  if (job.has_steps() || !job.operations.empty()) return std::nullopt;
  const declared_client client = declared_in(server);
  if (client.lists_features) lock = client.has;
  if (client.has_watchdog) {
    lock = lock | feature::renewable;
    job.renew = true;
  }
  return faults::predict(plan, lock, job, held, faults::session_settings_of(server));
}

// The holds that were open at this time, and whose keys nobody else had taken since.
std::vector<check::grant_stamp> holds_at(std::int64_t at_ns, const findings& found) {
  std::vector<check::grant_stamp> open;
  for (const check::grant_stamp& g : found.grant_stamps) {
    if (g.at_ns > at_ns) break;
    std::erase_if(open, [&](const check::grant_stamp& earlier) {
      return earlier.key == g.key && !(earlier.shared && g.shared);
    });
    if (g.released_ns >= at_ns) open.push_back(g);
  }
  return open;
}

// A takeover before this time is the effect of fault `n`. That is the start of the next fault, not
// counting those that begin while this one keeps a client from working.
std::int64_t answerable_until(const std::vector<faults::infliction>& all, std::size_t n,
                              const faults::fault_plan& plan, std::int64_t end_ns) {
  const faults::infliction& own = all[n];
  const bool disables = own.participant && plan.what->on_client() != faults::client_effect::none;
  for (std::size_t later = n + 1; later < all.size(); ++later) {
    const bool is_over = own.over && all[later].began >= own.began + own.lasted;
    if (!disables || is_over) return to_ns(all[later].began);
  }
  return end_ns;
}

// A standby job recovers when a waiting client has got each key that the fault's victims held. A
// dead holder's keys are due whenever that happens. A holder that survives may keep its keys, so
// only a takeover before `until_ns` is this fault's effect. If it gets a key back itself, that key
// counts in `keys` but there is no recovery.
void find_takeover(const faults::infliction& i, bool is_lethal, const findings& found,
                   const config::job& job, std::int64_t until_ns, fault_finding& f) {
  const std::int64_t at_ns = to_ns(i.began);
  const auto& grants = found.grant_stamps;
  const auto later = std::ranges::upper_bound(grants, at_ns, {}, &check::grant_stamp::at_ns);
  std::int64_t last_ns = at_ns;
  bool was_regained = false;
  for (const check::grant_stamp& held : holds_at(at_ns, found)) {
    if (i.participant && !was_hit(i, held.client, job)) continue;
    const auto next = std::ranges::find(later, grants.end(), held.key, &check::grant_stamp::key);
    if (next != grants.end() && (is_lethal || next->at_ns < until_ns)) {
      f.keys.insert(held.key);
      last_ns = std::max(last_ns, next->at_ns);
      was_regained |= next->client == held.client || was_hit(i, next->client, job);
    } else if (is_lethal &&
               std::ranges::contains(found.unserved, held.key, &check::unserved_key::key)) {
      f.keys.insert(held.key);
      f.keys_never.insert(held.key);
    }
  }
  if (!f.keys.empty() && f.keys_never.empty() && !was_regained) f.recovery_ns = last_ns - at_ns;
}

// Whether the checked keys show how the lock recovered.
bool is_observed(const check::disruption& d, const check::aftermath& a, const coverage& covered) {
  if (!covered.is_partial()) return true;
  // The victim may have held a key that was dropped.
  if (covered.dropped_keys > 0 && d.on_a_client && !d.keys_of_their_own && d.held_keys.empty()) {
    return false;
  }
  if (!covered.stopped_ns) return a.recovery_ns || !a.keys.empty();
  return a.recovery_ns && d.at_ns + std::max(check::settling_ns, d.takes_ns) < *covered.stopped_ns;
}

}  // namespace

bool has_harmful_faults(const config::job& job) {
  const auto is_harmful = [&job](const faults::fault_plan& p) { return !is_harmless(p, job); };
  return !job.faults.empty() && std::ranges::any_of(faults::read_faults(job.faults), is_harmful);
}

std::vector<fault_finding> judge_faults(const std::vector<faults::infliction>& inflicted,
                                        const findings& found, const config::job& job,
                                        features lock, const window& measured,
                                        const description& server) {
  const auto plans = faults::read_faults(job.faults);

  const std::int64_t start_ns = measured.start_ns.load();
  const std::int64_t end_ns =
      std::min(measured.end_ns.load(), found.coverage.stopped_ns.value_or(window::never));
  std::vector<check::disruption> disruptions;
  std::vector<std::optional<check::grant_stamp>> held;
  for (const auto& i : inflicted) {
    check::disruption& d = disruptions.emplace_back(disruption_of(i, plans.at(i.plan), job));
    held.emplace_back();
    if (!i.participant) continue;
    for (const check::grant_stamp& g : holds_at(d.at_ns, found)) {
      if (!was_hit(i, g.client, job)) continue;
      d.held_keys.push_back(g.key);
      held.back() = g;
    }
  }
  const auto after = check::find_aftermath(disruptions, found.grant_stamps, found.unserved,
                                           stamps_of(found.overlaps), end_ns);
  std::vector<fault_finding> all;
  for (std::size_t n = 0; n < inflicted.size(); ++n) {
    if (!is_observed(disruptions[n], after[n], found.coverage)) break;
    const faults::infliction& i = inflicted[n];
    const faults::fault_plan& plan = plans.at(i.plan);
    const std::int64_t until_ns = n + 1 < disruptions.size() ? disruptions[n + 1].at_ns : end_ns;
    fault_finding f;
    f.kind = i.kind;
    f.text = i.text;
    f.at_s = static_cast<double>(disruptions[n].at_ns - start_ns) / 1e9;
    f.for_s = std::chrono::duration<double>(i.lasted).count();
    if (hits_participants(plan)) f.participant = i.participant;
    f.delay_ns = delay_of(plan, job).count();
    f.is_harmless = is_harmless(plan, job);
    const faults::client_effect effect = plan.what->on_client();
    f.disables_client =
        effect != faults::client_effect::none && effect != faults::client_effect::gone;
    if (const auto* target = faults::find_target_word(plan.who)) f.target = target->word;
    if (!job.is_standby()) {
      f.recovery_ns = after[n].recovery_ns;
      f.keys = after[n].keys;
      if (!is_mild(duration{f.delay_ns}, job)) f.keys_never = after[n].keys_never;
      f.blocked_ns = after[n].blocked_ns;
      f.unasked_keys = after[n].unasked_keys;
      f.doubted_keys = after[n].doubted_keys;
    } else {
      find_takeover(i, disruptions[n].is_lethal, found, job,
                    answerable_until(inflicted, n, plan, end_ns), f);
      f.blocked_ns = f.recovery_ns.value_or(0);
    }
    f.violations = after[n].violations;
    f.violations_among_others = among_others(i, found, job, disruptions[n].at_ns, until_ns);
    std::optional<duration> held_for;
    if (held[n]) held_for = duration{disruptions[n].at_ns - held[n]->at_ns};
    f.predicted = predict_as_declared(plan, lock, job, held_for, server);
    if (f.predicted && f.unasked_keys.empty()) {
      widen(*f.predicted, duration{after[n].asked_ns});
      const auto took = f.recovery_ns ? std::optional{duration{*f.recovery_ns}} : std::nullopt;
      f.agrees = faults::agrees(*f.predicted, took, duration{end_ns - disruptions[n].at_ns});
    }
    all.push_back(std::move(f));
  }
  return all;
}

}  // namespace lockmark::run
