#include "studies/capacity/answer/plan.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>

#include "studies/capacity/answer/words.hpp"

namespace lockmark::capacity {
namespace {

// Quantile of the normal distribution that is exceeded once in a thousand.
constexpr double one_in_a_thousand = 3.09;

// The load of one unit, and the interval of the limit that applies to it.
struct loaded_unit {
  double each_per_s = 0;
  double low_per_s = 0;
  double high_per_s = 0;
  bool has_limit = false;
  const search_findings* search = nullptr;

  double growth() const { return low_per_s / each_per_s; }
};

std::optional<loaded_unit> unit_of(const search_findings& search, double each_per_s) {
  const std::optional<double> confirmed = search.confirmed_per_s();
  if (!confirmed) return std::nullopt;
  const rate_interval limit = search.limit().value_or(rate_interval{});
  return loaded_unit{.each_per_s = each_per_s,
                     .low_per_s = std::max(*confirmed, limit.low),
                     .high_per_s = std::max(*confirmed, limit.high),
                     .has_limit = limit.high > 0,
                     .search = &search};
}

// Keys and servers each have a limit, and the closer one counts.
std::optional<plan_line> headroom_line(const findings& f, const deployment& d) {
  if (!d.servers || d.is_upper_bound || d.one_server_passed || !f.search.confirmed_per_s() ||
      (d.shards > 1 && !d.shards_are_measured)) {
    return std::nullopt;
  }
  auto tightest =
      unit_of(*d.server_search, d.wanted_per_s * d.polling_cost / static_cast<double>(*d.servers));
  if (cause_of(f, f.search) == limit_cause::key) {
    const auto keys = unit_of(f.search, d.wanted_per_s / static_cast<double>(d.shards));
    if (keys && (!tightest || !tightest->has_limit || d.server_search == &f.search ||
                 keys->growth() < tightest->growth())) {
      tightest = keys;
    }
  }
  if (!tightest) return std::nullopt;
  const loaded_unit& u = *tightest;
  const double least = 100 * (1 - (u.each_per_s / u.low_per_s));
  const bool is_interval = u.search->limit().value_or(rate_interval{}).low >= u.low_per_s;
  const bool is_open = u.search->had_busy_host();
  const char* const border = is_interval ? "the interval of the limit" : "the confirmed rate";
  return plan_line{
      "distance from the edge",
      fmt::format("{}{:.0f} %", u.has_limit && !is_open ? "" : "at least ", least),
      is_open ? ""
              : fmt::format("{:.0f} to {:.0f} %", least, 100 * (1 - (u.each_per_s / u.high_per_s))),
      fmt::format("The load can grow by a factor of {:.2f} before it reaches {}.", u.growth(),
                  u.has_limit ? border : "the rate at which the search stopped"),
      runs_of(*u.search),
      {{"each_per_s", u.each_per_s},
       {"share_of_edge_low", u.each_per_s / u.high_per_s},
       {"share_of_edge_high", u.each_per_s / u.low_per_s},
       {"growth_factor_low", u.growth()},
       {"growth_factor_high", u.high_per_s / u.each_per_s}}};
}

// Little's law for the mean; the square root covers all but one in a thousand moments.
plan_line connections_line(const findings& f, const deployment& d) {
  const search_findings& slower =
      d.server_search->mean_wait_s.value > f.search.mean_wait_s.value ? *d.server_search : f.search;
  const bounds& wait = slower.mean_wait_s;
  const stats::histogram hold = slower.confirmed_times(&observation::hold);
  const stats::histogram release = slower.confirmed_times(&observation::release);
  const auto mean_s = [](const stats::histogram& h) { return h.empty() ? 0 : h.mean_ns() / 1e9; };
  const double rest_s = std::max(f.demand.mean_hold_s, mean_s(hold)) + mean_s(release);
  const auto pool = [&](double wait_s) {
    const double busy = d.wanted_per_s * (std::min(wait_s, f.wait_s) + rest_s);
    return static_cast<std::uint64_t>(std::ceil(busy + (one_in_a_thousand * std::sqrt(busy))));
  };
  const double busy = d.wanted_per_s * (wait.value + rest_s);
  return {"connections",
          std::to_string(std::max<std::uint64_t>(1, pool(wait.high))),
          fmt::format("{} to {}", pool(wait.low), pool(wait.high)),
          fmt::format("On average, {:.{}f} clients in total are waiting for or holding a lock. One "
                      "pool of this size is exhausted about 0.1 % of the time{}.{}",
                      busy, busy < 10 ? 2 : 0,
                      f.trace ? " if requests arrive at random. Bursts need more" : "",
                      f.what.shares_session
                          ? " With this lock, all clients in a process share one session."
                          : ""),
          runs_of(slower),
          {{"connections_low", pool(wait.low)},
           {"connections_high", pool(wait.high)},
           {"busy_mean", busy}}};
}

// Without contention, plus one command for each further try at the confirmed rate.
std::optional<plan_line> commands_line(const findings& f, const deployment& d) {
  if (!f.base || !f.has_queue_model || f.base->own_commands <= 0) return std::nullopt;
  double fewest_tries = HUGE_VAL;
  double most_tries = 1;
  for (const observation& block : f.search.confirming) {
    fewest_tries = std::min(fewest_tries, block.tries_per_grant);
    most_tries = std::max(most_tries, block.tries_per_grant);
  }
  const double each = f.base->own_commands + most_tries - 1;
  const double low_per_s =
      d.wanted_per_s * (f.base->own_commands + std::max(1.0, fewest_tries) - 1);
  const double per_s = d.wanted_per_s * each;
  const figure& server = f.base->server_per_s;
  plan_line line{
      "server commands per second",
      per_second_text(per_s),
      fmt::format("{} to {}", per_second_text(low_per_s), per_second_text(per_s)),
      fmt::format("Each acquire and release pair takes {:.2f} commands, with retries.", each),
      {f.search.run, server.runs.front()},
      {{"commands_per_s", per_s},
       {"commands_low_per_s", low_per_s},
       {"commands_high_per_s", per_s},
       {"commands_per_grant", each},
       {"share_of_server", nullptr}}};
  if (f.base->server_run_is_valid && server.value > 0) {
    line.data["share_of_server"] = per_s / (server.value * f.base->own_commands);
  }
  return line;
}

plan_line storage_line(const storage_growth& s, double wanted_per_s) {
  const double left_s = s.free_bytes / (s.bytes_per_grant * wanted_per_s);
  const double hours = left_s / 3600;
  const std::string time = hours < 2    ? fmt::format("{:.0f} min", std::ceil(left_s / 60))
                           : hours < 72 ? fmt::format("{:.0f} hours", hours)
                                        : fmt::format("{:.0f} days", hours / 24);
  return {"storage quota",
          s.is_trimmed ? fmt::format("holds about {} of data", time)
                       : fmt::format("full in about {}", time),
          "",
          fmt::format("The data grew by about {:.0f} bytes per grant, including any other clients' "
                      "writes, and {:.0f} MiB are free. {}",
                      s.bytes_per_grant, s.free_bytes / (1 << 20),
                      s.is_trimmed ? "The server must keep removing old data sooner than that."
                                   : "The server has not removed any old data so far. Check that "
                                     "it compacts or evicts it in time."),
          {s.run},
          {{"bytes_per_grant", s.bytes_per_grant},
           {"free_bytes", s.free_bytes},
           {"full_after_s", left_s}}};
}

}  // namespace

findings asked_for(findings f, double wanted_per_s) {
  f.wanted_per_s = wanted_per_s;
  f.advice_tests.clear();
  return f;
}

std::vector<plan_line> make_plan(const findings& f, const observation& holding,
                                 const observation* renewing) {
  const std::optional<double> wanted = rate_to_plan(f);
  if (!wanted || f.search.ended_as(search_ending::no_rate)) return {};
  const deployment d = size_deployment(f, *wanted);
  std::vector<plan_line> plan{{"wanted rate",
                               per_second_text(*wanted),
                               "",
                               f.wanted_per_s ? "All values below are for this rate."
                                              : "The confirmed rate. Use --want for another.",
                               {},
                               {{"wanted_per_s", *wanted}}}};
  for (plan_line& line : plan_servers(f, d)) plan.push_back(std::move(line));
  if (!f.has_queue_model && f.search.confirmed_per_s() < *wanted) return plan;
  if (auto headroom = headroom_line(f, d)) plan.push_back(std::move(*headroom));
  for (plan_line& line : plan_timeouts(f, d, holding, renewing)) plan.push_back(std::move(line));
  if (f.storage) plan.push_back(storage_line(*f.storage, *wanted));
  if (f.search.confirming.empty()) return plan;
  plan.push_back(connections_line(f, d));
  if (auto commands = commands_line(f, d)) plan.push_back(std::move(*commands));
  return plan;
}

}  // namespace lockmark::capacity
