#include "studies/capacity/measure/step_meter.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/measure/host/noise.hpp"
#include "harness/measure/recorder.hpp"
#include "studies/capacity/model/observed.hpp"

namespace lockmark::capacity {
namespace {

constexpr std::int64_t parts_per_step = 30;
constexpr double settling_share = 0.1;
constexpr std::int64_t fewest_parts = 6;  // for confidence bounds

// A block of the confirmation is well below the limit, where a queue settles quickly.
std::int64_t settling_ns(const probe& step, const std::vector<objective>& objectives) {
  const std::int64_t limit_ns = std::ranges::max(objectives, {}, &objective::limit_ns).limit_ns;
  const std::int64_t usual_ns = std::llround(settling_share * step.length_s * 1e9);
  return std::min(usual_ns, (step.phase == search_phase::confirm ? 5 : 20) * limit_ns);
}

// The time at which a dropped attempt was due is unknown, so they are spread over the step.
void add_as_late(std::int64_t attempts, stretches& run) {
  std::int64_t parts_left = std::ssize(run.parts);
  for (stretch& part : run.parts) {
    const std::int64_t own = attempts / parts_left--;
    part.attempts += own;
    part.late += own;
    attempts -= own;
  }
}

// A stable queue that starts empty stays below about the square root of the number of arrivals. An
// overloaded one grows beyond that and does not drain, unlike the queue after a stall.
bool keeps_growing(const std::vector<double>& queue, double arrivals) {
  if (queue.size() < 3) return false;
  const double at_end = *std::min_element(queue.end() - (std::ssize(queue) / 3), queue.end());
  return at_end > (1.5 * std::ranges::min(queue)) + std::sqrt(arrivals);
}

// 0 if there are too few calls to tell.
double time_without_queue_s(const stats::histogram& calls) {
  constexpr std::int64_t fewest_calls = 15;
  constexpr double without_queuing = 0.05;  // a share of the calls, even near the limit
  if (calls.count() < fewest_calls) return 0;
  return static_cast<double>(calls.value_at_quantile(without_queuing)) / 1e9;
}

}  // namespace

std::vector<double> observed_quantiles(const std::vector<objective>& objectives) {
  std::vector<double> all;
  all.reserve(objectives.size());
  for (const objective& o : objectives) all.push_back(o.quantile);
  all.insert(all.end(), {0.99, 0.999, 0.5});
  return all;
}

step_meter::step_meter(const probe& step, std::int64_t start_ns, std::vector<objective> objectives,
                       std::int64_t wait_ns)
    : step_(step),
      objectives_(std::move(objectives)),
      wait_ns_(wait_ns),
      from_ns_(start_ns + settling_ns(step, objectives_)),
      part_ns_((start_ns + std::llround(step.length_s * 1e9) - from_ns_) / parts_per_step),
      stop_ns_(from_ns_ + (parts_per_step * part_ns_)),
      late_(objectives_.size()),
      responses_by_part_(parts_per_step, stats::histogram{2}),
      stalls_s_(objectives_.size()),
      last_grant_ns_(start_ns) {
  seen_.against.assign(objectives_.size(), {.parts = std::vector<stretch>(parts_per_step),
                                            .part_s = static_cast<double>(part_ns_) / 1e9});
}

void step_meter::see_grant(const run::finished_attempt& attempt) {
  const std::int64_t end_ns = attempt.due_ns + attempt.took_ns;
  if (end_ns >= from_ns_ && end_ns < stop_ns_) grants_ += attempt.count;
  // After the last arrival, a lone waiter behind a growing queue of writes is no sign of a stall.
  if (end_ns >= stop_ns_ && keeps_growing(writers_, static_cast<double>(grants_))) return;
  const std::int64_t stalled_ns = std::min(end_ns - last_grant_ns_, attempt.took_ns);
  last_grant_ns_ = std::max(last_grant_ns_, end_ns);
  for (std::size_t i = 0; i < objectives_.size(); ++i) {
    const std::int64_t excess_ns = stalled_ns - objectives_[i].limit_ns;
    if (excess_ns > 0) stalls_s_[i].push_back(static_cast<double>(excess_ns) / 1e9);
  }
  if (stalled_ns > std::ranges::min(objectives_, {}, &objective::limit_ns).limit_ns) {
    stalls_.push_back({.end_s = static_cast<double>(end_ns) / 1e9,
                       .length_s = static_cast<double>(stalled_ns) / 1e9});
  }
}

void step_meter::see(const run::finished_attempt& attempt) {
  if (attempt.granted) see_grant(attempt);
  if (attempt.due_ns < from_ns_) return;
  const std::int64_t index = (attempt.due_ns - from_ns_) / part_ns_;
  if (index >= parts_per_step) return;
  if (attempt.granted) {
    responses_.record(attempt.took_ns, attempt.count);
    responses_by_part_[static_cast<std::size_t>(index)].record(attempt.took_ns, attempt.count);
  } else {
    failed_ += attempt.count;
    failures_.record(attempt.took_ns, attempt.refused, attempt.count);
  }
  for (std::size_t i = 0; i < objectives_.size(); ++i) {
    stretch& part = seen_.against[i].parts[static_cast<std::size_t>(index)];
    const bool is_late = !attempt.granted || attempt.took_ns > objectives_[i].limit_ns;
    part.attempts += attempt.count;
    part.late += is_late ? attempt.count : 0;
    late_[i] += is_late ? attempt.count : 0;
    part.waiting +=
        static_cast<double>(attempt.took_ns * attempt.count) / static_cast<double>(part_ns_);
  }
}

void step_meter::see(const run::interval& measured, std::int64_t at_ns) {
  const std::int64_t end_ns = at_ns + (measured.end_ns - measured.start_ns);
  intervals_until_ns_ = end_ns;
  if (end_ns > from_ns_ && at_ns < stop_ns_) {
    timer_lag_.merge(measured[run::series::timer_lag]);
    loop_lag_.merge(measured[run::series::loop_lag]);
  }
  const std::int64_t middle_ns = at_ns + ((measured.end_ns - measured.start_ns) / 2);
  if (middle_ns < from_ns_) return;
  (end_ns < stop_ns_ ? seen_.dropped : left_in_backlog_) += measured.counts[run::counter::dropped];
  failed_writes_ += static_cast<std::int64_t>(measured.writes.endings.unsuccessful());
  if (const auto& calls = measured.writes.calls)
    writers_.push_back(step_.rate_per_s * calls->mean_ns() / 1e9);
  if (middle_ns >= stop_ns_) return;
  tries_ += measured.counts[run::counter::tries];
  answers_ += measured.counts.answered();
  seen_.hold.merge(measured[run::series::hold]);
  seen_.release.merge(measured[run::series::release]);
}

bool step_meter::awaits_interval() const {
  constexpr std::int64_t backlog_dropped_ns = 50'000'000;  // after the end of the step
  const std::int64_t dropped_ns = load_end_ns_.value_or(stop_ns_) + backlog_dropped_ns;
  if (!intervals_until_ns_ || *intervals_until_ns_ >= dropped_ns) return false;
  const auto attempts = static_cast<double>(responses_.count() + failed_);
  for (std::size_t i = 0; i < objectives_.size(); ++i) {
    if (static_cast<double>(late_[i]) > objectives_[i].allowed() * attempts) return true;
  }
  return false;
}

bool step_meter::is_over(std::int64_t now_ns) const {
  if (now_ns >= stop_ns_) return true;
  if (now_ns < from_ns_ + ((fewest_parts + 1) * part_ns_)) return false;
  constexpr double fewest_late = 30;
  const double planned = step_.rate_per_s * step_.length_s;
  constexpr double factor = 10;
  for (std::size_t i = 0; i < objectives_.size(); ++i) {
    if (static_cast<double>(late_[i]) >
        std::max(fewest_late, factor * objectives_[i].allowed() * planned))
      return true;
  }
  return false;
}

bool step_meter::needs_load(std::int64_t now_ns, std::int64_t decided_ns) {
  if (!load_end_ns_) {
    if (!is_over(now_ns)) return true;
    stop(now_ns);
  }
  load_end_ns_ = now_ns;
  const bool has_failed = std::cmp_less(complete_parts(), parts_per_step) || is_overloaded();
  return decided_ns < stop_ns_ && now_ns < stop_ns_ + wait_ns_ && !has_failed;
}

std::size_t step_meter::complete_parts() const {
  return static_cast<std::size_t>(
      std::clamp<std::int64_t>((stop_ns_ - from_ns_) / part_ns_, 0, parts_per_step));
}

bool step_meter::is_overloaded() const {
  const stretches& run = seen_.against.front();
  std::vector<double> queue;
  double attempts = 0;
  for (std::size_t i = 0; i < complete_parts(); ++i) {
    const stretch& part = run.parts[i];
    if (part.attempts == 0) continue;
    attempts += static_cast<double>(part.attempts);
    queue.push_back(part.waiting * run.part_s * step_.rate_per_s /
                    static_cast<double>(part.attempts));
  }
  // Holders that queue in the database have their locks already, so none of them is late.
  return (queue.size() >= fewest_parts && keeps_growing(queue, attempts)) ||
         keeps_growing(writers_, attempts);
}

// Even a stable queue has attempts that the pause drops. They count only after an overload, or if
// there are too many to have been granted in time.
std::uint64_t step_meter::dropped() const {
  const std::int64_t limit_ns = std::ranges::max(objectives_, {}, &objective::limit_ns).limit_ns;
  const double within_limit = step_.rate_per_s * static_cast<double>(limit_ns) / 1e9;
  const bool is_too_many = static_cast<double>(left_in_backlog_) > (2 * within_limit) + 10;
  return seen_.dropped +
         (seen_.dropped > 0 || is_too_many || is_overloaded() ? left_in_backlog_ : 0);
}

// A step with few late attempts says little about how they cluster. The attempts beyond the step's
// own percentile show that at any rate, if there are enough of them to form a cluster.
double step_meter::worth_of_tail(double quantile, stretches run) const {
  constexpr double fewest_in_tail = 12;
  const auto granted = static_cast<double>(responses_.count());
  quantile = std::min(quantile, 1 - (fewest_in_tail / std::max(5 * fewest_in_tail, granted)));
  const std::int64_t threshold_ns = responses_.value_at_quantile(quantile);
  for (std::size_t i = 0; i < run.parts.size(); ++i) {
    run.parts[i].late =
        run.parts[i].attempts - responses_by_part_[i].count_at_or_below(threshold_ns);
  }
  return bound_share({&run, 1}, rate_search::doubt).worth;
}

observation step_meter::observed() const {
  observation o = seen_;
  o.dropped = dropped();
  const auto unserved = static_cast<std::int64_t>(o.dropped) + failed_writes_;
  for (stretches& run : o.against) {
    run.parts.resize(complete_parts());
    add_as_late(unserved, run);
  }
  const stats::attempts all{
      .granted = responses_, .censored = failed_ + unserved, .failed = &failures_};
  o.quantiles = stats::estimate_quantiles(all, {}, observed_quantiles(objectives_), 1);
  o.granted_per_s = static_cast<double>(grants_) * 1e9 /
                    static_cast<double>(std::max<std::int64_t>(1, stop_ns_ - from_ns_));
  if (all.count() > 0)
    o.granted_share = static_cast<double>(responses_.count()) / static_cast<double>(all.count());
  if (answers_ > 0)
    o.tries_per_grant = std::max(1.0, static_cast<double>(tries_) / static_cast<double>(answers_));
  o.valid = std::ranges::none_of(objectives_, [this](const objective& goal) {
    return timer_lag_.value_at_quantile(goal.quantile) > goal.limit_ns / 2;
  });
  return o;
}

double step_meter::service_s() const {
  return is_overloaded() ? 0 : time_without_queue_s(responses_);
}

double step_meter::release_s() const {
  return is_overloaded() ? 0 : time_without_queue_s(seen_.release);
}

std::vector<double> step_meter::tail_s(double part) const {
  const stats::attempts all{.granted = responses_, .censored = failed_, .failed = &failures_};
  std::vector<double> tails;
  tails.reserve(objectives_.size());
  for (const objective& goal : objectives_) {
    const stats::quantile_ns tail = all.at_quantile(1 - (part * goal.allowed()));
    // Quick refusals must not look like an improvement.
    const std::int64_t ns = tail.censored ? std::max(tail.value_ns, wait_ns_) : tail.value_ns;
    tails.push_back(static_cast<double>(ns) / 1e9);
  }
  return tails;
}

step_noise step_meter::noise() const {
  const std::int64_t lag_ns = timer_lag_.value_at_quantile(objectives_.front().quantile);
  const std::int64_t longest_ns = std::max(timer_lag_.max_ns(), loop_lag_.max_ns());
  return {.timer_lag_s = static_cast<double>(std::min(lag_ns, longest_ns)) / 1e9,
          .longest_lag_s = static_cast<double>(longest_ns) / 1e9};
}

// The noise must be frequent enough to explain the number of late attempts, and long enough to
// explain their latency. Otherwise the step would have failed without it.
bool step_meter::is_disturbed(const probe_result& r, double steal_share) const {
  constexpr double usual_utilization = 0.75;  // of a step near the limit
  const noise::stalls host{.wake_delays = noise::delays(loop_lag_),
                           .start_delays = noise::delays(timer_lag_),
                           .utilization = usual_utilization};
  const double stolen = steal_share > noise::least_steal ? steal_share : 0;
  const auto granted = static_cast<double>(responses_.count());
  const auto failed = static_cast<double>(failed_);
  bool any_lag = false;
  for (std::size_t i = 0; i < objectives_.size(); ++i) {
    const objective& goal = objectives_[i];
    const double late_ns = static_cast<double>(goal.limit_ns) / 2;
    const double lagged = std::max(host.longest_ns() > late_ns ? host.delayed_share(late_ns) : 0,
                                   host.queue_factor() * stolen);
    // Stolen time can stall a local server while the load generator keeps running.
    const double stall_s = stolen > 0 && !stalls_s_[i].empty() ? std::ranges::max(stalls_s_[i]) : 0;
    const std::int64_t reach_ns =
        goal.limit_ns + std::llround(2e9 * std::max(noise().longest_lag_s, stall_s));
    const double beyond =
        (granted * noise::delays(responses_).share_above(static_cast<double>(reach_ns))) +
        (reach_ns < wait_ns_ ? failed : 0);
    if (r.objectives[i].late.share - lagged > goal.allowed() ||
        beyond > goal.allowed() * (granted + failed))
      return false;
    any_lag = any_lag || lagged > 0;
  }
  // A growing queue fails a step before attempts are late, so the lag must explain that queue.
  const bool explains_queue =
      2e9 * noise().longest_lag_s >= static_cast<double>(responses_.value_at_quantile(0.9));
  return any_lag && (explains_queue || !r.overloaded);
}

probe_result step_meter::result(const observation& o, double steal_share) const {
  probe_result r;
  for (std::size_t i = 0; i < objectives_.size(); ++i) {
    share_bounds late = bound_share({&o.against[i], 1}, rate_search::doubt);
    late.worth = std::min(late.worth, worth_of_tail(objectives_[i].quantile, o.against[i]));
    r.objectives.push_back(
        {.allowed = objectives_[i].allowed(), .late = late, .stalls_s = stalls_s_[i]});
  }
  r.granted_share = o.granted_share;
  r.granted_per_s = o.granted_per_s;
  r.dropped = o.dropped;
  r.backlog = bound_growth({o.against.data(), 1}, rate_search::doubt);
  r.overloaded = is_overloaded();
  r.disturbed = is_disturbed(r, steal_share);
  return r;
}

}  // namespace lockmark::capacity
