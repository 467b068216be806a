#include "studies/capacity/model/key_demand.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <unordered_map>

#include "harness/base/stats/random.hpp"
#include "harness/engine/run/demand.hpp"
#include "harness/job/trace/spool.hpp"
#include "studies/capacity/model/key_limit.hpp"
#include "studies/capacity/model/observed.hpp"
#include "studies/capacity/model/trace_queues.hpp"

namespace lockmark::capacity {
namespace {

// The hottest keys are groups of their own. Later groups grow by a tenth of the keys before them.
std::uint64_t group_size(std::uint64_t first_rank, std::uint64_t keys) {
  return std::min(keys - first_rank, std::max<std::uint64_t>(1, first_rank / 10));
}

std::vector<key_group> zipf_groups(const config::key_choice& choice, double hold_s) {
  std::vector<key_group> groups;
  double sum = 0;
  for (std::uint64_t rank = 0; rank < choice.keys; rank += group_size(rank, choice.keys)) {
    const auto size = static_cast<double>(group_size(rank, choice.keys));
    const double weight = std::pow(static_cast<double>(rank) + ((size + 1) / 2), -choice.exponent);
    groups.push_back({.keys = size, .share = weight, .hold_s = hold_s});
    sum += size * weight;
  }
  for (key_group& group : groups) group.share /= sum;
  return groups;
}

std::vector<key_group> groups_of(const config::key_choice& choice, double hold_s) {
  using shape = config::key_choice::shape;
  if (choice.is_private()) return {};
  if (choice.kind == shape::zipf) return zipf_groups(choice, hold_s);
  const auto keys = static_cast<double>(choice.keys);
  if (choice.kind != shape::hotspot || choice.hot_count() == choice.keys) {
    return {{.keys = keys, .share = 1 / keys, .hold_s = hold_s}};
  }
  const auto hot = static_cast<double>(choice.hot_count());
  std::vector<key_group> groups{
      {.keys = hot, .share = choice.hot_share / hot, .hold_s = hold_s},
      {.keys = keys - hot, .share = (1 - choice.hot_share) / (keys - hot), .hold_s = hold_s}};
  std::ranges::stable_sort(groups, std::greater{}, &key_group::share);
  return groups;
}

// The mean is exact. The other values come from samples.
void describe_holds(const config::job& job, key_demand& demand) {
  constexpr int samples = 20'000;
  demand.mean_hold_s = run::arrival_load_of(job, 1).hold_s;
  demand.held_beyond_s.assign(demand.objectives.size(), 0);
  stats::random_source random(1);
  double squares = 0;
  for (int i = 0; i < samples; ++i) {
    const double hold_s = to_seconds(job.hold.sample(random));
    squares += hold_s * hold_s / samples;
    for (std::size_t k = 0; k < demand.objectives.size(); ++k) {
      const double limit_s = to_seconds(duration{demand.objectives[k].limit_ns});
      demand.held_beyond_s[k] += std::max(0.0, hold_s - limit_s) / samples;
    }
  }
  if (demand.mean_hold_s <= 0) return;
  demand.hold_second_moment = std::max(1.0, squares / (demand.mean_hold_s * demand.mean_hold_s));
  if (job.hold.kind != config::distribution::shape::lognormal) return;
  // Samples miss much of a heavy tail.
  constexpr double longest_sample_s = 3600;
  demand.hold_sigma = job.hold.sigma;
  const auto excess_s = [&demand](double time_s) {
    return lognormal_excess_s(demand.mean_hold_s, demand.hold_sigma, time_s);
  };
  for (std::size_t k = 0; k < demand.objectives.size(); ++k) {
    const double limit_s = to_seconds(duration{demand.objectives[k].limit_ns});
    demand.held_beyond_s[k] = std::max(0.0, excess_s(limit_s) - excess_s(longest_sample_s));
  }
}

struct key_total {
  std::uint32_t key = 0;
  double requests = 0;
  double held_s = 0;

  // Each request also occupies its key for a round trip, so keys without holds rank by requests.
  double load() const { return held_s + (1e-5 * requests); }
};

// Sums the requests of each key in bounded memory. If there are too many keys, the least busy half
// is forgotten, so the totals of rare keys may be too low.
class key_totals {
 public:
  void add(std::uint32_t key, double hold_s) {
    constexpr std::size_t most_keys = 200'000;
    key_total& total = by_key_[key];
    total = {.key = key, .requests = total.requests + 1, .held_s = total.held_s + hold_s};
    if (total.requests > 1) most_load_ = std::max(most_load_, total.load());
    if (by_key_.size() < most_keys) return;
    const std::vector<key_total> all = busiest_first();
    for (std::size_t i = most_keys / 2; i < all.size(); ++i) by_key_.erase(all[i].key);
  }

  // Of a key with more than one request.
  double most_load() const { return most_load_; }

  std::vector<key_total> busiest_first() const {
    std::vector<key_total> all;
    all.reserve(by_key_.size());
    for (const auto& entry : by_key_) all.push_back(entry.second);
    std::ranges::sort(all, std::greater{},
                      [](const key_total& t) { return std::pair(t.load(), ~t.key); });
    return all;
  }

 private:
  std::unordered_map<std::uint32_t, key_total> by_key_;
  double most_load_ = 0;
};

std::vector<key_group> groups_of(const std::vector<key_total>& totals, double requests) {
  std::vector<key_group> groups;
  for (std::size_t rank = 0; rank < totals.size(); rank += group_size(rank, totals.size())) {
    const std::size_t size = group_size(rank, totals.size());
    key_total sum;
    for (std::size_t i = rank; i < rank + size; ++i) {
      sum.requests += totals[i].requests;
      sum.held_s += totals[i].held_s;
    }
    groups.push_back({.keys = static_cast<double>(size),
                      .share = sum.requests / static_cast<double>(size) / requests,
                      .hold_s = sum.held_s / sum.requests});
  }
  return groups;
}

// The requests for as many of the busiest keys as fit in a bounded amount of memory.
trace_queues queues_of(trace::spool_reader& reader, const trace::row_range& period,
                       const std::vector<key_total>& busiest, double usual_hold_s) {
  constexpr std::size_t most_requests = 500'000;
  std::unordered_map<std::uint32_t, std::uint32_t> numbers;
  double requests = 0;
  for (const key_total& total : busiest) {
    if (requests > 0 && requests + total.requests > most_requests) break;
    requests += total.requests;
    numbers.emplace(total.key, static_cast<std::uint32_t>(numbers.size()));
  }
  trace_queues queues{.requests = {},
                      .keys = static_cast<std::uint32_t>(numbers.size()),
                      .all_requests = static_cast<double>(period.rows),
                      .length_s = to_seconds(period.length)};
  for (std::uint64_t i = 0; i < period.rows && queues.requests.size() < most_requests; ++i) {
    const trace::request request = reader.at(period.first + i);
    const auto number = numbers.find(request.key);
    if (number == numbers.end()) continue;
    queues.requests.push_back({.at_s = to_seconds(request.at - period.start),
                               .hold_s = request.hold ? to_seconds(*request.hold) : usual_hold_s,
                               .key = number->second});
  }
  return queues;
}

void describe_bursts(const trace_queues& queues, key_demand& demand) {
  double limit_per_s = HUGE_VAL;
  for (const objective& goal : demand.objectives) {
    limit_per_s = std::min(limit_per_s, queues.limit_per_s(goal));
    demand.hopeless_per_s.push_back(queues.hopeless_per_s(goal, hopeless_share(goal)));
  }
  const double factor = key_limit_per_s(demand) / limit_per_s;
  if (std::isfinite(factor)) demand.burst_factor = std::max(1.0, factor);
}

}  // namespace

double key_demand::utilization(double rate_per_s) const {
  return groups.empty() ? 0 : rate_per_s * groups.front().share * groups.front().hold_s / holders;
}

key_demand demand_of(const config::job& job, std::uint32_t holders,
                     const std::vector<objective>& objectives) {
  key_demand demand;
  demand.objectives = objectives;
  demand.holders = std::max<std::uint32_t>(1, holders);
  describe_holds(job, demand);
  if (job.loop == config::loop_kind::open || holders != 1) demand.held_beyond_s.clear();
  if (holders > 0) demand.groups = groups_of(job.keys, demand.mean_hold_s);
  return demand;
}

key_demand demand_of_trace(const config::job& job, const std::string& spool,
                           const trace::summary& summary, std::uint32_t holders,
                           const std::vector<objective>& objectives) {
  key_demand demand = demand_of(job, holders, objectives);
  demand.held_beyond_s.clear();
  if (summary.mean_hold) demand.hold_sigma = 0;
  const double usual_hold_s = demand.mean_hold_s;
  trace::spool_reader reader(spool);
  const trace::row_range period = reader.range(job.trace_from, job.trace_to);
  const auto requests = static_cast<double>(period.rows);
  key_totals totals;
  double sum = 0;
  double squares = 0;
  for (std::uint64_t row = 0; row < summary.rows; ++row) {
    const trace::request request = reader.at(row);
    const double hold_s = request.hold ? to_seconds(*request.hold) : usual_hold_s;
    if (request.hold) demand.longest_hold_s = std::max(demand.longest_hold_s, hold_s);
    if (row < period.first || row >= period.first + period.rows) continue;
    totals.add(request.key, hold_s);
    sum += hold_s;
    squares += hold_s * hold_s;
  }
  demand.mean_hold_s = sum / std::max(1.0, requests);
  if (summary.mean_hold && sum > 0) demand.hold_second_moment = squares * requests / (sum * sum);
  std::vector<key_total> shared = totals.busiest_first();
  // A key with a single request shows no contention.
  std::erase_if(shared, [](const key_total& t) { return t.requests < 2; });
  if (holders == 0) shared.clear();
  demand.groups = groups_of(shared, requests);
  if (shared.empty()) return demand;
  if (holders == 1) describe_bursts(queues_of(reader, period, shared, usual_hold_s), demand);
  const auto named = std::ranges::find(summary.hottest, shared[0].key, &trace::hot_key::number);
  if (named != summary.hottest.end()) demand.hottest_name = named->name;
  return demand;
}

duration hottest_moment(const std::string& spool, std::uint64_t rows, double usual_hold_s) {
  constexpr duration window = std::chrono::seconds{10};
  trace::spool_reader reader(spool);
  duration hottest{};
  double most_load = 0;
  for (std::uint64_t row = 0; row < rows;) {
    const duration start = reader.at(row).at;
    key_totals totals;
    for (; row < rows && reader.at(row).at < start + window; ++row) {
      const trace::request request = reader.at(row);
      totals.add(request.key, request.hold ? to_seconds(*request.hold) : usual_hold_s);
    }
    if (totals.most_load() <= most_load) continue;
    most_load = totals.most_load();
    hottest = start + (window / 2);
  }
  return hottest;
}

}  // namespace lockmark::capacity
