#include "studies/capacity/model/deployment.hpp"

#include <algorithm>
#include <cmath>

namespace lockmark::capacity {
namespace {

std::uint64_t units_for(double wanted_per_s, double each_per_s) {
  return static_cast<std::uint64_t>(
      std::clamp(std::ceil((wanted_per_s / each_per_s) - 1e-9), 1.0, 1e15));
}

// The cause of a limit that the keys do not explain.
limit_cause cause_beside_keys(const findings& f, const search_findings& search,
                              double limit_per_s) {
  constexpr double nearly_all = 0.7;
  const full_load& full = search.saturated;
  const bool is_near_full_load = limit_per_s > nearly_all * full.per_s.value;
  if (full.limit == run::resource::pool) return limit_cause::pool;
  if (limit_per_s * cycle_s(f) > nearly_all * static_cast<double>(full.clients)) {
    if (full.refused_clients == 0) return limit_cause::clients;
    return full.refused_by_this_machine ? limit_cause::load_generator : limit_cause::connections;
  }
  if (f.what.in_memory || search.blames_host()) return limit_cause::load_generator;
  if (has_cause_of_full_load(search, limit_per_s)) {
    if (full.has_shown(process_test::result::server_limits)) return limit_cause::server;
    if (full.has_shown(process_test::result::client_limits)) return limit_cause::external_client;
  }
  if (full.limit == run::resource::load_generator && is_near_full_load)
    return limit_cause::load_generator;
  return f.what.is_external && !full.server_was_saturated ? limit_cause::external_client
                                                          : limit_cause::server;
}

// A percentile does not show an overloaded key that gets only a small share of the requests. This
// is the highest rate at which such a key keeps the margin.
double unseen_key_limit_per_s(const findings& f) {
  constexpr double shares_that_show = 10;
  const bool would_show = std::ranges::any_of(f.objectives, [&f](const objective& goal) {
    return f.demand.hottest_share() >= std::min(1.0, shares_that_show * goal.allowed());
  });
  return would_show ? HUGE_VAL : operating_share * key_ceiling_per_s(f);
}

// No search replays that period, so it gets twice the margin.
double other_period_limit_per_s(const findings& f) {
  if (!f.hottest_period) return HUGE_VAL;
  return operating_share * operating_share *
         key_limit_per_s(f.hottest_period->demand, overhead_of(f)) /
         f.hottest_period->relative_rate;
}

// Without a second search, the queue model and the calibration have to decide. The factors allow
// for the error of the model.
bool keys_seem_to_limit(const findings& f, const rate_interval& limit) {
  const full_load& full = f.search.saturated;
  const bool has_idle_server = f.base && 10 * limit.high < f.base->server_per_s.value;
  return 2 * limit.high >= key_limit_per_s(f.demand, overhead_of(f)) ||
         (full.limit == run::resource::keys &&
          (has_idle_server || limit.high >= 0.4 * full.per_s.value));
}

// The hold time that makes room for the rate, of which the keys now sustain only `share`. A key
// that is as idle as it is now will do, but shorter holds may allow a busier one.
double shorter_hold_s(const key_demand& keys, double rate_per_s, double share,
                      const lock_overhead& lock) {
  const double overhead_s = 2 * lock.per_grant_s;
  const double as_idle_s = share * (keys.groups.front().hold_s + overhead_s);
  // The model is corrected by as much as it overestimates the present keys.
  const double model_share = operating_share * key_limit_per_s(keys, lock) / rate_per_s;
  const double per_s = rate_per_s * std::max(1.0, model_share / share);
  const double modeled_s =
      lock.polls ? fitting_polled_hold_s(keys, per_s) : fitting_hold_s(keys, per_s);
  return std::max(0.0, std::max(as_idle_s, modeled_s) - overhead_s);
}

// The model's limit for the keys, unless the search has ruled it out.
double calculated_key_limit_per_s(const findings& f) {
  const double modeled = key_limit_per_s(f.demand, overhead_of(f));
  const std::optional<rate_interval> measured = f.search.limit();
  const bool is_ruled_out = measured && measured->high < modeled && !f.search.blames_host() &&
                            cause_of(f, f.search) == limit_cause::key;
  return is_ruled_out ? measured->estimate : modeled;
}

// Splitting the keys n ways gives each part the load that the whole key has at an nth of the rate.
void size_shards(const findings& f, deployment& d) {
  const lock_overhead lock = overhead_of(f);
  const double confirmed = f.search.confirmed_per_s().value_or(0);
  d.shards_are_measured =
      confirmed >= d.wanted_per_s || (confirmed > 0 && cause_of(f, f.search) == limit_cause::key);
  double unsplit_per_s = confirmed;
  if (!d.shards_are_measured) {
    unsplit_per_s = std::max(confirmed, operating_share * calculated_key_limit_per_s(f));
  }
  if (const double unseen = unseen_key_limit_per_s(f); unseen < unsplit_per_s) {
    unsplit_per_s = unseen;
    d.shards_are_measured = false;
  }
  d.keys = &f.demand;
  double rate_per_s = d.wanted_per_s;
  if (const double elsewhere = other_period_limit_per_s(f);
      f.hottest_period && elsewhere < std::min(unsplit_per_s, d.wanted_per_s)) {
    unsplit_per_s = elsewhere;
    d.shards_are_measured = false;
    d.keys = &f.hottest_period->demand;
    rate_per_s *= f.hottest_period->relative_rate;
  }
  d.hottest_key_per_s = rate_per_s * d.keys->hottest_share();
  d.shards = units_for(d.wanted_per_s, unsplit_per_s);
  if (d.shards == 1 || d.keys->groups.empty()) return;
  d.split_keys = busy_keys(*d.keys, rate_per_s, lock);
  d.fitting_hold_s = shorter_hold_s(*d.keys, rate_per_s, unsplit_per_s / d.wanted_per_s, lock);
  d.fitting_hold_s = std::max(0.0, d.fitting_hold_s - f.write_s);
}

// A rate that was confirmed far below the limit is no estimate of what a server sustains.
bool has_measured_server(const search_findings& search, limit_cause cause) {
  constexpr double least_share_of_limit = operating_share * operating_share;
  return (cause == limit_cause::server || cause == limit_cause::connections) &&
         !search.had_busy_host() && !search.saturated.server_lacked_core() &&
         search.confirmed_per_s() >=
             least_share_of_limit * search.limit().value_or(rate_interval{}).estimate;
}

void size_servers(const findings& f, deployment& d) {
  d.server_search = &f.search;
  d.server_per_s = f.search.confirmed_per_s().value_or(0);
  const search_findings& deciding = f.server_search ? *f.server_search : f.search;
  d.server_cause = cause_of(f, deciding);
  if (f.server_search) {
    const double cost = polling_cost_of(f);
    const double spread_per_s = deciding.confirmed_per_s().value_or(0) / cost;
    if (spread_per_s > d.server_per_s) {
      d.server_search = &deciding;
      d.server_per_s = spread_per_s;
      d.polling_cost = cost;
    }
  }
  if (d.server_per_s <= 0) return;
  if (units_for(d.wanted_per_s, d.server_per_s) == 1) {
    d.servers = 1;
    return;
  }
  if (!f.has_queue_model) return;
  const bool is_measured = has_measured_server(deciding, d.server_cause);
  // A key lives on one server, so a server takes a whole number of busy keys.
  constexpr double keys_that_divide_evenly = 20;
  const double key_per_s = d.wanted_per_s * f.demand.hottest_share();
  if (const std::uint64_t parts = units_for(key_per_s, d.server_per_s); parts > d.shards) {
    if (!is_measured) return;
    d.shards = parts;
    d.split_keys = busy_keys(f.demand, d.wanted_per_s, overhead_of(f));
    d.fitting_hold_s = 0;
    d.shards_are_measured = false;
  }
  double too_busy = 0;
  for (const key_group& group : f.demand.groups)
    too_busy += d.wanted_per_s * group.share > d.server_per_s ? group.keys : 0;
  if (too_busy > static_cast<double>(d.split_keys)) {
    if (!is_measured) return;
    d.split_keys = static_cast<std::uint64_t>(too_busy);
  }
  const double part_per_s = key_per_s / static_cast<double>(d.shards);
  double usable_per_s = d.server_per_s;
  if (keys_that_divide_evenly * part_per_s > d.server_per_s) {
    usable_per_s = part_per_s * std::floor((d.server_per_s / part_per_s) + 1e-6);
  }
  d.servers = units_for(d.wanted_per_s, usable_per_s);
  d.is_upper_bound = !is_measured;
}

// A test outranks the calculation.
void apply_tests(const findings& f, deployment& d) {
  if (f.advice_tests.empty()) return;
  const advice_test& test = f.advice_tests.front();
  if (test.shows == advice_test::result::missed && d.shards > 1) {
    d.split_missed = true;
    d.shards_are_measured = d.is_upper_bound = false;
    d.servers.reset();
  } else if (test.shows == advice_test::result::met && !test.is_share && d.servers != 1U) {
    d.one_server_passed = true;
    d.is_upper_bound = false;
    d.servers = 1;
  }
}

}  // namespace

std::string name_of(limit_cause cause) {
  switch (cause) {
    case limit_cause::unknown: break;
    case limit_cause::key: return "key";
    case limit_cause::server: return "server";
    case limit_cause::connections: return "connections";
    case limit_cause::clients: return "clients";
    case limit_cause::pool: return "pool";
    case limit_cause::external_client: return "external_client";
    case limit_cause::load_generator: return "load_generator";
  }
  return "unknown";
}

lock_overhead overhead_of(const findings& f) {
  return {.per_grant_s = std::max(f.lone_wait_s, f.least_handoff_s), .polls = f.what.polls};
}

double key_ceiling_per_s(const findings& f) {
  if (f.what.optimistic || f.demand.groups.empty()) return HUGE_VAL;
  const key_group& hottest = f.demand.groups.front();
  const double occupied_s = hottest.share * (hottest.hold_s + f.least_handoff_s);
  return occupied_s > 0 ? f.demand.holders / occupied_s : HUGE_VAL;
}

double cycle_s(const findings& f) {
  return f.demand.mean_hold_s + (2 * overhead_of(f).per_grant_s);
}

bool has_cause_of_full_load(const search_findings& search, double limit_per_s) {
  constexpr double least_share = 0.3;
  return limit_per_s >= least_share * search.saturated.per_s.value;
}

// A request that finds its key free is not late because of that key.
bool keys_matter_at(const findings& f, double rate_per_s) {
  double contended = 0;
  for (const key_group& group : f.demand.groups) {
    const double occupied_s = group.hold_s + (3 * overhead_of(f).per_grant_s);
    contended += group.keys * group.share * group.share * rate_per_s * occupied_s;
  }
  const double allowed = std::min(
      1 - enough_granted, std::ranges::max(f.objectives, {}, &objective::quantile).allowed());
  return 3 * contended * f.demand.burst_factor >= allowed;
}

bool keys_may_limit(const findings& f) {
  const std::optional<rate_interval> limit = f.search.limit();
  if (f.demand.groups.empty() || !limit) return false;
  return keys_matter_at(f, limit->high) || keys_seem_to_limit(f, *limit);
}

limit_cause cause_of(const findings& f, const search_findings& search) {
  const std::optional<rate_interval> limit = search.limit();
  if (!limit || search.always_failing_share > 0) return limit_cause::unknown;
  const limit_cause other = cause_beside_keys(f, search, limit->estimate);
  if (!f.has_queue_model && other == limit_cause::server &&
      !search.saturated.server_was_saturated) {
    return search.saturated.limit == run::resource::keys ? limit_cause::key : limit_cause::unknown;
  }
  if (&search != &f.search || !keys_may_limit(f)) return other;
  const bool is_own = other == limit_cause::clients || other == limit_cause::pool;
  if (is_own && search.saturated.limit != run::resource::keys) return other;
  // The keys are the limit if spreading them gained something.
  constexpr double clear_gain = 1.25;
  const bool seem_to = keys_seem_to_limit(f, *limit);
  if (!f.server_search) return seem_to ? limit_cause::key : other;
  const std::optional<rate_interval> spread = f.server_search->limit();
  if (f.server_search->confirmed_per_s() > limit->high) return limit_cause::key;
  if (!spread) return seem_to ? limit_cause::key : other;
  const bool has_gained =
      spread->estimate >= clear_gain * limit->estimate && (seem_to || spread->low > limit->high);
  return has_gained || f.demand.utilization(limit->estimate) >= 0.5 ? limit_cause::key : other;
}

// Each further try is about one more command.
double polling_cost_of(const findings& f) {
  double tries = 1;
  for (const observation& o : f.search.confirming) tries = std::max(tries, o.tries_per_grant);
  constexpr double acquire_and_release = 2;
  return 1 + ((tries - 1) / acquire_and_release);
}

std::optional<double> rate_to_plan(const findings& f) {
  if (f.wanted_per_s) return f.wanted_per_s;
  const std::optional<double> confirmed = f.search.confirmed_per_s();
  if (!confirmed) return std::nullopt;
  return std::min(*confirmed, unseen_key_limit_per_s(f));
}

deployment size_deployment(const findings& f, double wanted_per_s) {
  deployment d;
  d.wanted_per_s = wanted_per_s;
  size_shards(f, d);
  size_servers(f, d);
  apply_tests(f, d);
  return d;
}

}  // namespace lockmark::capacity
