#include "studies/capacity/capacity_options.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/rows/figures.hpp"
#include "runner/console/terminal.hpp"
#include "runner/jobs/job_template.hpp"

namespace lockmark::cli {
namespace {

// The value of an option. Throws a sentence that names the option.
template <class T>
T value_of(const char* option, const std::expected<T, config::problem>& value) {
  if (!value) throw usage_error("{}: {}", option, value.error().sentence);
  return *value;
}

duration time_of(const char* option, const std::string& text) {
  const duration d = value_of(option, config::parse_duration(text));
  if (d >= std::chrono::seconds{4}) return d;
  throw usage_error("{}: must be at least 4s, not {}", option, text);
}

// Without --budget, longer steps imply a longer search.
void set_budget(capacity::settings& s, const capacity_options& g, std::size_t rows) {
  constexpr duration shortest_shared_budget = std::chrono::seconds{40};
  constexpr int usual_steps = 15;
  constexpr int fewest_steps = 5;
  if (g.budget.empty()) {
    s.longest_budget = std::max(capacity::usual_budget, usual_steps * s.probe);
    s.budget = std::max({s.longest_budget / static_cast<std::int64_t>(rows), shortest_shared_budget,
                         fewest_steps * s.probe});
    if (!g.probe_at_most.empty())
      s.longest_budget = std::max(s.longest_budget, fewest_steps * s.probe_at_most);
    return;
  }
  s.budget = value_of("--budget", config::parse_duration(g.budget));
  s.is_budget_total = true;
  if (s.budget < fewest_steps * s.probe) {
    throw usage_error("--budget: must be at least {} for steps of {}, not {}",
                      config::print_duration(fewest_steps * s.probe), g.probe, g.budget);
  }
}

// "10,000/s" must not be read as two rates, so a comma separates rates only after a unit.
void set_wanted_rates(const std::vector<std::string>& lists, capacity::settings& s) {
  constexpr std::size_t most_rates = 8;
  std::set<double> rates;
  for (const std::string& list : lists) {
    std::string rate;
    for (const std::string_view piece : split(list, ',')) {
      if (piece.empty() && !list.empty())
        throw usage_error("--want: a rate is missing in '{}'; write, for example, 100/s,200/s",
                          list);
      rate += (rate.empty() ? "" : ",") + std::string(piece);
      if (rate.find('/') == std::string::npos) continue;
      rates.insert(value_of("--want", config::parse_rate(std::exchange(rate, ""))).per_second());
    }
    if (!rate.empty()) rates.insert(value_of("--want", config::parse_rate(rate)).per_second());
  }
  if (rates.size() > most_rates)
    throw usage_error("--want: give at most {} rates, not {}", most_rates, rates.size());
  if (rates.empty()) return;
  s.wanted_per_s = *rates.rbegin();
  s.lower_per_s.assign(rates.begin(), std::prev(rates.end()));
}

// --require takes "yes", an objective or a rate. The last two add to --slo and --want.
void apply_requirement(const std::string& given, capacity::settings& s) {
  s.is_required = true;
  std::string text = config::folded(given);
  std::erase(text, ' ');
  if (text == "yes" || text == "true" || text == "answer=yes") return;
  if (const auto equal = text.find("<="); equal != std::string::npos) text.erase(equal + 1, 1);
  const std::string name = text.substr(0, text.find_first_of("<>"));
  if (const report::figure* const known = report::find_figure(name))
    text.replace(0, name.size(), known->name);
  if (text.starts_with('p') && text.find('<') != std::string::npos) {
    const capacity::objective goal = value_of("--require", capacity::parse_objective(text));
    if (std::ranges::count(s.objectives, goal) == 0) s.objectives.push_back(goal);
    return;
  }
  for (const std::string_view start : {"tps>=", "rate>=", "tps>", "rate>"}) {
    if (!text.starts_with(start)) continue;
    const auto rate = config::parse_rate(text.substr(start.size()));
    const double per_s = value_of("--require", rate).per_second();
    if (s.wanted_per_s.value_or(per_s) != per_s) {
      throw usage_error("--require: {} is not the highest wanted rate, which it applies to", given);
    }
    s.wanted_per_s = per_s;
    return;
  }
  throw usage_error(
      "--require: expected yes, an objective such as 'p99<20ms' or a rate such as 'tps>=500/s', "
      "not '{}'",
      given);
}

// The requirement that a condition of --fail stands for.
std::string opposite_of(std::string failure) {
  const std::size_t sign = failure.find_first_of("<>");
  if (sign == std::string::npos)
    throw usage_error("--fail: expected a condition such as 'p99>20ms' or 'tps<500/s'");
  failure[sign] = failure[sign] == '<' ? '>' : '<';
  return failure;
}

}  // namespace

capacity::settings capacity_settings(const capacity_options& g, std::size_t rows) {
  capacity::settings s;
  for (const std::string& slo : g.slos) {
    s.objectives.push_back(value_of("--slo", capacity::parse_objective(slo)));
  }
  s.probe = time_of("--probe", g.probe);
  s.probe_at_most = g.probe_at_most.empty() ? config::longest_duration
                                            : time_of("--probe-at-most", g.probe_at_most);
  if (s.probe_at_most < s.probe) {
    throw usage_error("--probe-at-most: {} is shorter than --probe ({})", g.probe_at_most, g.probe);
  }
  set_budget(s, g, rows);
  const job_template source = job_or_replay(g.job, g);
  const auto is_set = [&](const std::string& key) {
    return source.file_sets(key) || std::ranges::count(g.set, key, key_in) > 0;
  };
  s.sizes_clients = g.load.clients.empty() && !is_set("load.clients") &&
                    std::ranges::count(g.set, "load.instances", key_in) == 0;
  s.sizes_backlog = !is_set("load.backlog");
  s.cell = time_of("--cell", g.cell);
  set_wanted_rates(g.want, s);
  for (const std::string& requirement : g.required) apply_requirement(requirement, s);
  for (const std::string& failure : g.failures) apply_requirement(opposite_of(failure), s);
  if (s.is_required && !s.wanted_per_s && g.load.trace.empty()) {
    throw usage_error("{}: there is no rate to require; add one, such as --want 500/s",
                      g.required.empty() ? "--fail" : "--require");
  }
  s.pause = value_of("--pause", config::parse_duration(g.pause));
  // A single value describes the workload and asks for no sweep.
  s.sweeps = !g.no_sweep &&
             (g.sweep || g.client_counts.size() > 1 || g.keys.size() > 1 || !g.holds.empty());
  if (g.no_sweep && (g.client_counts.size() > 1 || g.keys.size() > 1 || !g.holds.empty())) {
    print_message("lockmark: not using the values for the sweep, because of --no-sweep");
  }
  s.clients = g.client_counts.empty() ? std::vector<std::uint64_t>{1, 4, 16, 64} : g.client_counts;
  for (const std::string& k : g.keys) {
    s.keys.push_back(value_of("--keys", config::parse_key_choice(k)));
  }
  for (const std::string& h : g.holds) {
    s.holds.push_back(value_of("--holds", config::parse_distribution(h)));
  }
  s.repeats = g.repeats;
  s.sample_host = run::sample_host;
  return s;
}

void apply_single_values(capacity_options& g) {
  if (g.client_counts.size() == 1) g.load.clients = std::to_string(g.client_counts.front());
  if (g.keys.size() == 1) g.load.keys = g.keys.front();
}

}  // namespace lockmark::cli
