#include "studies/capacity/answer/answer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/strings.hpp"
#include "studies/capacity/answer/advice.hpp"
#include "studies/capacity/answer/diagnosis.hpp"
#include "studies/capacity/answer/words.hpp"
#include "studies/capacity/model/deployment.hpp"

namespace lockmark::capacity {
namespace {

std::string limit_text(const rate_interval& limit) {
  return fmt::format("about {} (95 % interval: {} to {})", per_second_text(limit.estimate),
                     per_second_text(limit.low), per_second_text(limit.high));
}

std::string budget_option(double seconds) {
  return seconds < 120 ? fmt::format("--budget {:.0f}s", 10 * std::ceil(seconds / 10))
                       : fmt::format("--budget {:.0f}m", std::ceil(seconds / 60));
}

// Empty if the limit is that of the client, which more servers do not raise.
std::string bound_text(const findings& f, const deployment& d) {
  if (!d.is_upper_bound || is_limit_of_client(d.server_cause)) return "";
  return fmt::format("It takes at most {}, because one sustained {}.", servers_text(f, d),
                     per_second_text(d.server_per_s));
}

std::string server_fix(const findings& f, const deployment& d) {
  std::string other = fix_for(f, d.server_cause, d.wanted_per_s);
  if (d.split_missed) return "";
  if (d.one_server_passed) {
    return followed_by(is_limit_of_client(d.server_cause) ? other : "",
                       fmt::format("One {} is then enough.", unit_name(f)));
  }
  if (d.servers == 1U)
    return d.shards > 1 ? fmt::format("One {} is then enough.", unit_name(f)) : "";
  if (d.is_upper_bound) {
    const std::string bound = bound_text(f, d);
    return bound.empty() ? other : followed_by(bound, how_to_tighten(f, d));
  }
  if (d.servers) {
    return followed_by(
        fmt::format("Divide the keys among about {}{}.", servers_text(f, d),
                    f.writes && !f.what.locks_rows ? ", each with its own database" : ""),
        other.empty() ? "" : "Fewer may do after this change: " + other);
  }
  if (!f.server_search) return other;
  if (f.server_search->ended_as(search_ending::no_rate) && !f.server_search->blames_host()) {
    return "Even then, this server met the objective at no rate.";
  }
  return followed_by("The number of servers is unknown.", how_to_tighten(f, d));
}

std::string fixes(const findings& f, const deployment& d) {
  const std::string fix = f.has_queue_model ? followed_by(key_fix(d), server_fix(f, d))
                                            : fix_for(f, d.server_cause, d.wanted_per_s);
  return followed_by(fix, tests_text(f.advice_tests));
}

std::string overload_text(const key_demand& demand, const key_overload& overload,
                          double rate_per_s) {
  if (overload.late_share) {
    const objective& goal = demand.objectives[overload.objective];
    return fmt::format(
        "at least {} of the requests would wait more than {} for their key, and only {} may be "
        "that "
        "slow",
        percent_text(*overload.late_share), seconds_text(goal.limit_s()),
        percent_text(goal.allowed()));
  }
  const key_group& hottest = demand.groups.front();
  return fmt::format("{} needs {}, but a key that is held for {} allows at most {}",
                     keys_text(demand, static_cast<std::uint64_t>(hottest.keys)),
                     per_second_text(rate_per_s * hottest.share), seconds_text(hottest.hold_s),
                     per_second_text(demand.holders / hottest.hold_s));
}

std::string period_text(const trace_period& period) {
  return fmt::format("from {:.0f} s to {:.0f} s of the trace", period.from_s, period.to_s);
}

std::string period_fix(const trace_period& period) {
  return fmt::format("To measure that period, use --set trace.from={:.0f}s --set trace.to={:.0f}s.",
                     period.from_s, period.to_s);
}

std::optional<answer> answer_from_keys(const findings& f, const deployment& d) {
  if (f.what.optimistic) return std::nullopt;  // its clients do not wait for keys
  const auto no_because = [&](const std::string& why, const std::string& fix) {
    return answer{verdict::no, "key",
                  f.write_s > 0 ? fmt::format("The hold includes a write of {}, so {}.",
                                              seconds_text(f.write_s), why)
                                : fmt::format("No server can do this: {}.", why),
                  followed_by(fixes(f, d), fix)};
  };
  if (const auto overload = find_overload(f.demand, d.wanted_per_s)) {
    return no_because(overload_text(f.demand, *overload, d.wanted_per_s), "");
  }
  if (!f.hottest_period) return std::nullopt;
  const key_period& period = *f.hottest_period;
  const double rate_per_s = d.wanted_per_s * period.relative_rate;
  const auto overload = find_overload(period.demand, rate_per_s);
  if (!overload) return std::nullopt;
  return no_because(
      period_text(period.when) + ", " + overload_text(period.demand, *overload, rate_per_s),
      period_fix(period.when));
}

answer answer_within_confirmed_rate(const findings& f, const deployment& d, double confirmed) {
  if (f.hottest_period && d.keys == &f.hottest_period->demand) {
    return {verdict::unknown, "key",
            fmt::format("The busiest minute met the objective, but a key may be too busy {}.",
                        period_text(f.hottest_period->when)),
            period_fix(f.hottest_period->when)};
  }
  if (d.shards > 1) {
    return {verdict::unknown, "key",
            fmt::format("The objective was met, but it does not show that the hottest key is held "
                        "{} of the time.",
                        percent_text(d.wanted_per_s / key_ceiling_per_s(f))),
            followed_by(key_fix(d), tests_text(f.advice_tests))};
  }
  if (f.unmeasured_burst) {
    return {verdict::unknown, "burst",
            fmt::format("The busiest minute met the objective, but a burst {} needs a higher "
                        "throughput than that minute has shown.",
                        period_text(*f.unmeasured_burst)),
            period_fix(*f.unmeasured_burst)};
  }
  double searched_s = 0;
  for (const probed& step : f.search.probes) searched_s += step.what.length_s;
  return {verdict::yes, "confirmed",
          fmt::format(
              "It met the objective at {}. A search of {:.0f} s cannot rule out stalls that "
              "occur less often than every {:.0f} s, or a decline too slow to show in that time.",
              per_second_text(confirmed), searched_s, searched_s / 3),
          ""};
}

// The wanted rate is above the interval of the limit.
answer answer_above_limit(const findings& f, const deployment& d, const rate_interval& limit) {
  const limit_cause cause = cause_of(f, f.search);
  const full_load& full = f.search.saturated;
  const std::string at = limit_text(limit);
  answer a{verdict::no, name_of(cause), "", fixes(f, d)};
  const auto say = [&a](bool is_certain, std::string reason) {
    a.is = is_certain ? verdict::no : verdict::unknown;
    a.reason = std::move(reason);
  };
  const double least_clients = d.wanted_per_s * f.demand.mean_hold_s;
  switch (cause) {
    case limit_cause::key:
      // The model does not depend on the host, so it can vouch for a disturbed search.
      say(!f.search.blames_host() || d.wanted_per_s > 2 * key_limit_per_s(f.demand),
          fmt::format("{} limits it to {}.",
                      f.what.optimistic ? "Contention for the rows" : "Waiting for busy keys", at));
      break;
    case limit_cause::clients:
      say(full.clients_are_fixed,
          fmt::format("With {}, the limit is {}.", counted(full.clients, "client"), at));
      break;
    case limit_cause::pool:
      say(true,
          fmt::format(
              "The pool of {}{} limits it to {}.", counted(full.pool_size, "connection"),
              full.instances > 1 ? fmt::format(" in each of {} instances", full.instances) : "",
              at));
      break;
    case limit_cause::connections:
      say(least_clients >= static_cast<double>(full.refused_clients),
          fmt::format("{} clients limit it to {}, and {} were refused: {}.", full.clients, at,
                      full.refused_clients, full.refusal));
      break;
    case limit_cause::external_client:
      if (full.has_shown(process_test::result::client_limits) &&
          has_cause_of_full_load(f.search, limit.estimate)) {
        say(true, fmt::format("The client's processes limit it to {}.", at));
      } else {
        say(false, fmt::format("The limit is {}, but it may be that of the client's processes "
                               "rather than the server.",
                               at));
      }
      break;
    case limit_cause::load_generator:
      say(false,
          fmt::format("The load generator or its host may have limited the search to {}.", at));
      break;
    case limit_cause::unknown:
    case limit_cause::server:
      say(d.wanted_per_s > full.starved_gain * limit.high,
          fmt::format("The {} limit is {}.",
                      f.has_queue_model && !f.writes ? "server's" : "measured", at));
      break;
  }
  if (cause == limit_cause::server || cause == limit_cause::external_client) {
    a.reason = followed_by(a.reason, process_test_text(full));
  }
  return a;
}

// Noise on the host blurs the limit under an objective, but not a throughput that is far too low.
std::optional<answer> answer_from_full_load(const findings& f, const deployment& d) {
  constexpr double far_too_low = 2;
  // Requests that fail at any rate lower the throughput without saturating anything.
  if (answer_from_failures(f.search)) return std::nullopt;
  const full_load& full = f.search.saturated;
  const bool most_clients_queued =
      full.per_s.value * cycle_s(f) < 0.4 * static_cast<double>(full.clients);
  const bool was_saturated =
      (full.server_was_saturated && full.limit == run::resource::server) ||
      (full.has_shown(process_test::result::server_limits) && most_clients_queued);
  if (!was_saturated || !f.has_queue_model ||
      d.wanted_per_s < far_too_low * full.starved_gain * full.per_s.value) {
    return std::nullopt;
  }
  return answer{verdict::no, "server",
                fmt::format("The server was saturated at {}, even without a latency objective.",
                            per_second_text(full.per_s.value)),
                d.servers ? fixes(f, d)
                          : followed_by(key_fix(d),
                                        "Divide the keys among several independent servers. To "
                                        "find their number, measure on a quieter machine or with a "
                                        "longer --budget.")};
}

answer answer_on_busy_host(const std::string& fix = quieter_host) {
  return {
      verdict::unknown, "load_generator",
      "The load generator or its host held the search back, so it did not find the lock's limit.",
      fix};
}

answer answer_from_search(const findings& f, const deployment& d) {
  const std::optional<double> confirmed = f.search.confirmed_per_s();
  if (confirmed && d.wanted_per_s <= *confirmed) {
    return answer_within_confirmed_rate(f, d, *confirmed);
  }
  const std::optional<answer> unconfirmed = why_unconfirmed(f);
  if (unconfirmed && (unconfirmed->is == verdict::no || f.search.ended_as(search_ending::no_rate)))
    return *unconfirmed;
  if (auto failing = answer_from_failures(f.search)) return *failing;
  if (auto refused = answer_from_refusals(f.search, d.wanted_per_s)) return *refused;
  const std::optional<rate_interval> limit = f.search.limit();
  const std::string on_busy_host = followed_by(bound_text(f, d), quieter_host);
  if (limit && d.wanted_per_s > limit->high) {
    answer a = answer_above_limit(f, d, *limit);
    if (a.is == verdict::unknown && f.search.had_busy_host())
      return answer_on_busy_host(on_busy_host);
    if (unconfirmed && !d.servers) {
      a.fix = followed_by(a.fix, fmt::format("No rate was confirmed, so the plan is incomplete. {}",
                                             a.fix == unconfirmed->fix ? "" : unconfirmed->fix));
    }
    return a;
  }
  if (unconfirmed) return *unconfirmed;
  if (!confirmed) {
    return {verdict::unknown, "incomplete",
            f.ended_early ? fmt::format("The study ended early: {}.", f.ended_early->why)
                          : "The search has not finished.",
            ""};
  }
  if (!limit) {
    return {verdict::unknown, "budget",
            fmt::format("It met the objective at {}, which is the highest rate that was tried.",
                        per_second_text(*confirmed)),
            followed_by(bound_text(f, d), "Use a longer --budget.")};
  }
  if (f.search.had_busy_host()) return answer_on_busy_host(on_busy_host);
  if (limit->high > 3 * limit->low || limit->estimate > 3 * *confirmed) {
    return {verdict::unknown, "margin",
            fmt::format("The steps disagreed, so only {} was confirmed. The limit is {}.",
                        per_second_text(*confirmed), limit_text(*limit)),
            followed_by(bound_text(f, d), "Use a longer --budget.")};
  }
  return {verdict::unknown, "margin",
          fmt::format("The wanted rate is above the confirmed rate of {} and too close to the "
                      "limit, which is {}.",
                      per_second_text(*confirmed), limit_text(*limit)),
          followed_by(fixes(f, d), d.wanted_per_s <= operating_share * limit->high
                                       ? "A longer --budget may also confirm the wanted rate."
                                       : "")};
}

}  // namespace

std::string name_of(verdict v) {
  return v == verdict::yes ? "YES" : v == verdict::no ? "NO" : "UNKNOWN";
}

std::optional<answer> why_unconfirmed(const findings& f) {
  if (!f.search.conclusion || f.search.confirmed_per_s()) return std::nullopt;
  const search_conclusion& c = *f.search.conclusion;
  const bool has_floor = c.ending == search_ending::no_rate && !c.blames_host;
  std::optional<answer> unstable = answer_from_instability(f);
  if (unstable && (unstable->is == verdict::no || !has_floor)) return unstable;
  if (auto failing = answer_from_failures(f.search); failing && !has_floor) return failing;
  const std::string stalls = f.stalls ? stalls_text(*f.stalls) : "";
  const objective& goal = f.objectives.at(c.floor_objective);
  const std::string floor = fmt::format(
      "{}, {} of the requests (95 % interval: {} to {}) fail or take longer than {}, and "
      "{} are "
      "allowed to",
      c.ending == search_ending::no_rate ? "at any rate" : "even in the slower steps",
      percent_text(c.floor.value), percent_text(c.floor.low), percent_text(c.floor.high),
      seconds_text(goal.limit_s()), percent_text(goal.allowed()));
  const std::string longer = fmt::format(
      "Use {}.", c.needed_budget_s > 0 ? budget_option(c.needed_budget_s) : "a longer --budget");
  if (c.ending == search_ending::too_few_attempts) {
    return answer{
        verdict::unknown, "budget",
        fmt::format("The search was too short to find the limit and then confirm a rate with {} "
                    "attempts.",
                    with_separators(std::to_string(c.attempts_needed))),
        longer};
  }
  if (c.blames_host) {
    return {{verdict::unknown, "load_generator",
             "No rate was confirmed, because the load generator or its host stalled too often.",
             quieter_host}};
  }
  if (c.ending == search_ending::no_rate) {
    return answer{verdict::no, "floor",
                  followed_by(fmt::format("No rate meets the objective: {}.", floor), stalls),
                  "More servers or keys would not help. Relax the objective, or remove the stalls "
                  "or the latency of the server and the network."};
  }
  if (const std::string failures = failures_text(f.search); !failures.empty()) {
    return answer{verdict::unknown, "unsteady", "No rate was confirmed. " + failures,
                  "Find the cause with lockmark run, which shows the errors and refusals."};
  }
  if (f.stalls) {
    if (f.search.had_busy_host()) return answer_on_busy_host();
    return answer{verdict::unknown, "unsteady", "No rate was confirmed. " + stalls,
                  "Use a longer --budget to find out how often that happens."};
  }
  return answer{verdict::unknown, "unsteady",
                fmt::format("No rate was confirmed, because the latency varied too much{}.",
                            c.floor.value > 0 && c.floor.high > goal.allowed() ? ": " + floor : ""),
                longer};
}

std::optional<answer> answer_to(const findings& f) {
  if (!f.wanted_per_s) return std::nullopt;
  if (f.ended_early && f.ended_early->exit_status == 1) {
    return answer{verdict::no, "lock_failure",
                  fmt::format("The lock failed: {}.", f.ended_early->why),
                  "Repair the lock or choose another one."};
  }
  const deployment d = size_deployment(f, *f.wanted_per_s);
  if (auto by_keys = answer_from_keys(f, d)) return by_keys;
  if (f.rate_limit_per_s && operating_share * d.wanted_per_s > *f.rate_limit_per_s) {
    return answer{verdict::no, "server",
                  fmt::format("The server or the client refuses free keys above about {}.",
                              per_second_text(*f.rate_limit_per_s)),
                  "Raise its rate limit, or divide the keys among several independent servers."};
  }
  answer searched = answer_from_search(f, d);
  if (searched.is == verdict::yes) {
    if (f.what.locks_rows && !f.writes)
      searched.reason = followed_by(nothing_written, searched.reason);
    if (f.storage && !f.storage->is_trimmed)
      searched.reason += " But data piles up toward the storage quota.";
    return searched;
  }
  if (auto too_early = answer_from_warm_up(f.search)) return too_early;
  if (searched.is == verdict::no) return searched;
  return answer_from_full_load(f, d).value_or(std::move(searched));
}

}  // namespace lockmark::capacity
