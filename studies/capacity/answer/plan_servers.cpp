// The lines of a plan that say how to divide the load, and whether that worked in a test.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "studies/capacity/answer/advice.hpp"
#include "studies/capacity/answer/plan.hpp"
#include "studies/capacity/answer/words.hpp"

namespace lockmark::capacity {
namespace {

using json = nlohmann::ordered_json;

std::string count_range(std::uint64_t least, std::uint64_t most) {
  return least == most ? fmt::format("{}", most) : fmt::format("{} to {}", least, most);
}

// The units that would do if the limit is at the upper end of its interval, without any margin.
std::uint64_t fewest_units(const search_findings& search, double wanted_per_s, std::uint64_t most) {
  const std::optional<rate_interval> limit = search.limit();
  if (!limit) return most;
  const double units = std::ceil(wanted_per_s / limit->high);
  return static_cast<std::uint64_t>(std::clamp(units, 1.0, static_cast<double>(most)));
}

plan_line shards_line(const findings& f, const deployment& d) {
  const double share = f.demand.hottest_share();
  const double key_per_s = d.hottest_key_per_s / static_cast<double>(d.shards);
  const double confirmed_key_per_s = f.search.confirmed_per_s().value_or(0) * share;
  const std::uint64_t least =
      d.shards_are_measured ? fewest_units(f.search, d.wanted_per_s, d.shards) : d.shards;
  std::string why = d.shards_are_measured ? "No key needs to be split."
                                          : "By calculation, no key needs to be split.";
  if (d.shards > 1) {
    why = fmt::format(
        "More servers cannot help a busy key. Split {} into this many keys. The busiest then "
        "gets {}{}",
        keys_text(*d.keys, d.split_keys), per_second_text(key_per_s),
        d.shards_are_measured
            ? fmt::format(", and {} was confirmed.", per_second_text(confirmed_key_per_s))
        : d.split_missed ? ". This was not enough in a test."
                         : ". This number is calculated.");
  }
  return {shards_line_name,
          std::to_string(d.shards),
          count_range(least, d.shards),
          why,
          runs_of(f.search),
          {{"shards", d.shards},
           {"shards_low", least},
           {"shards_high", d.shards},
           {"split_keys", d.split_keys},
           {"measured", d.shards_are_measured},
           {"key_per_s", key_per_s},
           {"confirmed_key_per_s", confirmed_key_per_s}}};
}

std::string unknown_servers_text(const deployment& d) {
  if (d.split_missed) return "The split missed the objective in its test.";
  if (d.server_per_s <= 0) return "No rate was confirmed.";
  return fmt::format(
      "One server sustains at least {}, but one key alone needs more, and more "
      "servers cannot help a key.",
      per_second_text(d.server_per_s));
}

plan_line servers_line(const findings& f, const deployment& d) {
  plan_line line{servers_line_name,         "unknown", "", unknown_servers_text(d),
                 runs_of(*d.server_search), {}};
  line.data = {{"servers", nullptr},
               {"servers_low", nullptr},
               {"servers_high", nullptr},
               {"is_upper_bound", d.is_upper_bound},
               {"unit", unit_name(f)},
               {"cost", d.polling_cost},
               {"server_per_s", nullptr},
               {"confirmed_server_per_s", d.server_per_s > 0 ? json(d.server_per_s) : json()}};
  if (!d.servers) return line;
  const std::uint64_t most = *d.servers;
  const std::uint64_t least =
      d.is_upper_bound ? 1 : fewest_units(*d.server_search, d.wanted_per_s * d.polling_cost, most);
  const double each_per_s = d.wanted_per_s / static_cast<double>(most);
  line.value = std::to_string(most);
  line.range = count_range(least, most);
  line.why = fmt::format(
      "{} gets {}, and {} was confirmed{}{}.", most == 1 ? "It" : "Each",
      per_second_text(each_per_s), per_second_text(d.server_per_s * d.polling_cost),
      d.server_search == &f.search ? "" : " with keys that do not contend",
      d.polling_cost < 1.005
          ? ""
          : fmt::format(", or {} after allowing for retries", per_second_text(d.server_per_s)));
  if (d.one_server_passed) line.why = "With the advised change, one met the objective in a test.";
  if (most > 1) {
    line.why +=
        " Each is an independent copy of the measured target with an equal share of the "
        "requests. Replicas add no capacity.";
    if (f.writes && !f.what.locks_rows) line.why += " Each needs its own database for the rows.";
  }
  if (d.is_upper_bound) {
    line.why += fmt::format(
        " The {}'s own limit was not measured, so fewer may do. {}{}", unit_name(f),
        is_limit_of_client(d.server_cause) ? "More of them do not raise a limit of the client. "
                                           : "",
        how_to_tighten(f, d));
  }
  line.data["servers"] = line.data["servers_high"] = most;
  line.data["servers_low"] = least;
  line.data["server_per_s"] = each_per_s;
  return line;
}

plan_line test_line(const advice_test& test) {
  constexpr std::array results{"met", "missed", "unclear", "not_run"};
  const std::string effect = what_if::effect_text(test.change);
  return {"test of " + test.change.name,
          result_text(test),
          "",
          fmt::format("At {}, {}.{}", tested_rate_text(test), test.detail,
                      effect.empty() ? "" : " Compared with the unchanged job, it " + effect + "."),
          test.runs,
          {{"result", results.at(static_cast<std::size_t>(test.shows))},
           {"rate_per_s", test.rate_per_s},
           {"change", stored::encode(test.change)}}};
}

// From the run at full load, which is the closest to a server that is used as planned.
plan_line cost_line(const full_load& full) {
  const cycle_cost& cost = full.cost;
  return {cost_line_name,
          cost.ns ? fmt::format("{} at {}", seconds_text(*cost.ns / 1e9),
                                per_second_text(cost.cycles_per_s))
                  : "unknown",
          "",
          fmt::format("At full load: {}. The cost changes with the rate, so the number of servers "
                      "is not derived from it.",
                      cost.text),
          full.per_s.runs,
          {{"server_cpu_ns_per_cycle", stored::encode(cost.ns)},
           {"busiest_node_cpu_ns_per_cycle", stored::encode(cost.busiest_node_ns)},
           {"cycles_per_s", cost.cycles_per_s},
           {"connections", cost.connections}}};
}

}  // namespace

std::vector<plan_line> plan_servers(const findings& f, const deployment& d) {
  std::vector<plan_line> lines;
  if (f.has_queue_model) lines = {shards_line(f, d), servers_line(f, d)};
  for (const advice_test& test : f.advice_tests) lines.push_back(test_line(test));
  // A busy key keeps the load too light to show the cost.
  const bool is_light = !d.server_search->saturated.cost.ns && f.server_search;
  const full_load& full = (is_light ? *f.server_search : *d.server_search).saturated;
  if (!full.cost.text.empty()) lines.push_back(cost_line(full));
  return lines;
}

}  // namespace lockmark::capacity
