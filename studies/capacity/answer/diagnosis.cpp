#include "studies/capacity/answer/diagnosis.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "studies/capacity/answer/words.hpp"

namespace lockmark::capacity {
namespace {

struct failed_requests {
  double attempts = 0;
  double failed = 0;

  double share() const { return attempts > 0 ? failed / attempts : 0; }
};

// Of the steps up to this rate that were not overloaded.
failed_requests failures_up_to(const search_findings& search, double per_s) {
  failed_requests sum;
  for (const probed& step : search.probes) {
    if (step.found.overloaded || step.found.dropped > 0 || step.what.rate_per_s > per_s) continue;
    if (step.found.objectives.empty()) continue;
    const auto own = static_cast<double>(step.found.objectives.front().late.attempts);
    sum.attempts += own;
    sum.failed += own * (1 - step.found.granted_share);
  }
  return sum;
}

answer failures_answer(double share) {
  return {verdict::unknown, "failures",
          fmt::format("{} of the requests failed or were refused, at low and high rates alike.",
                      percent_text(share)),
          "Find the cause with lockmark run, which shows the errors and refusals."};
}

answer slowdown_answer(const slowdown& s, bool is_external) {
  const std::string growth =
      fmt::format("During the search, an acquire that did not queue went from {} to {}",
                  seconds_text(s.service.first_s), seconds_text(s.service.last_s));
  if (!s.outlasts_run) {
    return {verdict::unknown, "slowdown",
            fmt::format("The lock gets slower the longer it runs, so no rate was confirmed. {}, "
                        "but a new run had about the same throughput as the first.",
                        growth),
            "Look for state that grows in the client's processes or in the run's data, and for a "
            "server or network whose latency grows."};
  }
  return {verdict::unknown, "slowdown",
          fmt::format("The server{} gets slower over time, so no rate was confirmed. {}, and the "
                      "throughput without contention fell from {} to {}.",
                      is_external ? " or the client" : "", growth, per_second_text(s.before_per_s),
                      per_second_text(s.after_per_s)),
          "Look for state that grows with each lock, such as old keys, rows or sessions, and for a "
          "quota that runs out. If the slowdown levels off, measure again then."};
}

answer decline_answer(const findings& f, const decline& d) {
  const char* const call = d.is_of_releases ? "a release" : "an acquire that did not queue";
  const std::string what =
      d.objective ? fmt::format("p{:g}", 100 * f.objectives.at(*d.objective).quantile) : call;
  const std::string outlook =
      d.left_s > 0 ? fmt::format("At that pace, it may miss the objective in about {:.0f} min.",
                                 std::ceil(d.left_s / 60))
                   : "That leaves no headroom.";
  return {verdict::unknown, "slowdown",
          fmt::format("The lock got slower during the search. At {}, {} went from {} to {} in "
                      "{:.0f} s. {}",
                      per_second_text(d.rate_per_s), what, seconds_text(d.first_s),
                      d.ends_in_failures ? "failed requests" : seconds_text(d.last_s), d.within_s,
                      outlook),
          "Look for state that grows in the client or the server. A longer --budget shows whether "
          "the trend continues."};
}

bool has_failures(const probed& step) {
  return step.found.granted_share < enough_granted && !step.found.overloaded;
}

answer late_miss_answer(const probed& missed) {
  const std::string reason =
      fmt::format("{} met the objective at the start of the search, but missed it at the end",
                  per_second_text(missed.what.rate_per_s));
  if (missed.harness_to_blame) {
    return {verdict::unknown, "load_generator", reason + ", perhaps because of noise on this host.",
            "Measure again, if possible on a quieter machine."};
  }
  if (!has_failures(missed)) {
    return {verdict::unknown, "unsteady", reason + ".",
            "Use a longer --budget to find out how often that happens."};
  }
  return {verdict::unknown, "unsteady",
          fmt::format("{}, when {} of the requests failed or were refused.", reason,
                      percent_text(1 - missed.found.granted_share)),
          "Find the cause with a longer lockmark run, which shows the errors and refusals."};
}

// Each stall makes the requests late that arrive in all but its last moments.
answer periodic_stalls_answer(const findings& f, const stall_pattern& stalls, double period_s) {
  constexpr double clearly = 1.5;
  const char* const fix =
      "Look for a periodic task in the server or the client, such as a snapshot or a garbage "
      "collection.";
  // A stall may need a certain load, so it counts only from the rate at which it was seen.
  const bool applies = stalls.lowest_per_s <= 1.05 * f.wanted_per_s.value_or(0);
  for (const objective& goal : f.objectives) {
    const double late = (stalls.length_s - goal.limit_s()) / period_s;
    if (!applies || late < clearly * goal.allowed()) continue;
    return {verdict::no, "stalls",
            fmt::format("{} That makes {} of the requests take longer than {}, and only {} may.",
                        stalls_text(stalls), percent_text(late), seconds_text(goal.limit_s()),
                        percent_text(goal.allowed())),
            fmt::format("More servers or keys would not help. {}", fix)};
  }
  return {verdict::unknown, "stalls", "No rate was confirmed. " + stalls_text(stalls), fix};
}

}  // namespace

std::string process_test_text(const full_load& full) {
  if (!full.more_processes) return "";
  const process_test& test = *full.more_processes;
  if (test.shows == process_test::result::lacked_cores) {
    return "The cores of this machine were busy, so more processes could not tell them apart.";
  }
  return fmt::format("At full load, the client reached {} with {} process{} and {} with {}.",
                     per_second_text(full.per_s.value), test.processes,
                     test.processes == 1 ? "" : "es", per_second_text(test.doubled_per_s),
                     2 * test.processes);
}

std::string process_fix(const full_load& full, double wanted_per_s) {
  if (!full.more_processes)
    return "Use a longer --budget, so that there is time to test more processes.";
  const process_test& test = *full.more_processes;
  if (test.shows == process_test::result::lacked_cores) {
    return "Run the client on more cores, or on other machines with --agents.";
  }
  return fmt::format("Measure again with more processes, as with --set load.instances={}.",
                     needed_processes(full, wanted_per_s));
}

std::uint64_t needed_processes(const full_load& full, double wanted_per_s) {
  const auto processes =
      static_cast<double>(full.more_processes.value_or(process_test{}).processes);
  const double factor = wanted_per_s / (operating_share * full.per_s.value);
  return static_cast<std::uint64_t>(std::ceil(processes * std::clamp(factor, 2.0, 1e9)));
}

std::string stalls_text(const stall_pattern& stalls) {
  const std::string length = seconds_text(stalls.length_s);
  if (stalls.period_s) {
    return fmt::format(
        "The lock stalls periodically, for about {} every {} ({} times in this search).", length,
        seconds_text(*stalls.period_s), stalls.count);
  }
  if (stalls.count == 1)
    return fmt::format("The lock stalled once, and granted nothing for {}.", length);
  return fmt::format("The lock stalled {} times, and granted nothing for about {} each time.",
                     stalls.count, length);
}

std::string failures_text(const search_findings& search) {
  constexpr double fewest_failures = 10;
  const auto [attempts, failed] = failures_up_to(search, HUGE_VAL);
  if (failed < std::max(fewest_failures, (1 - enough_granted) * attempts)) return "";
  return fmt::format("Even without an overload, {} of the requests failed or were refused.",
                     percent_text(failed / attempts));
}

std::optional<answer> answer_from_failures(const search_findings& search) {
  constexpr double fewest_failures = 5;
  constexpr double similar_ratio = 1.5;
  if (search.always_failing_share > 0) return failures_answer(search.always_failing_share);
  double highest_per_s = 0;
  for (const probed& step : search.probes) {
    if (step.found.overloaded || step.found.dropped > 0) continue;
    highest_per_s = std::max(highest_per_s, step.what.rate_per_s);
  }
  if (failures_text(search).empty()) return std::nullopt;
  const failed_requests all = failures_up_to(search, highest_per_s);
  const failed_requests slow = failures_up_to(search, highest_per_s / 3);
  const failed_requests fast{all.attempts - slow.attempts, all.failed - slow.failed};
  const bool grows_with_rate = fast.share() > similar_ratio * slow.share();
  const bool fails_at_both = std::min(fast.share(), slow.share()) > 1 - enough_granted;
  if (slow.failed < fewest_failures || grows_with_rate || !fails_at_both) return std::nullopt;
  return failures_answer(all.share());
}

std::optional<answer> answer_from_refusals(const search_findings& search, double wanted_per_s) {
  constexpr double fewest_failures = 10;
  constexpr double allowed = 1 - enough_granted;
  const auto shows_it = [=](const probed& step) {
    return step.what.rate_per_s <= wanted_per_s && misses_only_grants(step.found);
  };
  const failed_requests seen = failures_up_to(search, wanted_per_s);
  // A single step may have met an outage.
  if (std::ranges::count_if(search.probes, shows_it) < 2 || seen.failed < fewest_failures ||
      seen.share() < 2 * allowed) {
    return std::nullopt;
  }
  return answer{verdict::no, "failures",
                fmt::format("At this rate and below, {} of the requests were refused or timed out, "
                            "and only {} may.",
                            percent_text(seen.share()), percent_text(allowed)),
                "Let clients retry or wait longer, or use more keys."};
}

std::optional<answer> answer_from_warm_up(const search_findings& search) {
  const std::optional<warm_up> found = find_warm_up(search.probes);
  if (!found) return std::nullopt;
  // Longer by half, for the pauses between the steps.
  const auto padded = [](double length_s) { return 5 * std::ceil(1.5 * length_s / 5); };
  return answer{verdict::unknown, "warm_up",
                fmt::format("The lock was still warming up, so the search did not find its limit. "
                            "An acquire that did not queue went from {} to {}.",
                            seconds_text(found->cold_s), seconds_text(found->warm_s)),
                fmt::format("Use --set warmup={:.0f}s, or {:.0f}s if it warms up by the number of "
                            "calls, and add that time to --budget.",
                            padded(found->length_s), padded(found->length_by_grants_s))};
}

std::optional<answer> answer_from_instability(const findings& f) {
  if (f.slows_down) return slowdown_answer(*f.slows_down, f.what.is_external);
  if (f.stalls && f.stalls->period_s)
    return periodic_stalls_answer(f, *f.stalls, *f.stalls->period_s);
  if (const probed* const missed = find_missed_closing_step(f.search.probes)) {
    if (has_failures(*missed) || (!f.declines && !f.stalls)) return late_miss_answer(*missed);
  }
  if (f.declines) return decline_answer(f, *f.declines);
  return std::nullopt;
}

}  // namespace lockmark::capacity
