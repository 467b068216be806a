#include "harness/capacity/step_meter.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/capacity/observed.hpp"
#include "harness/measure/recorder.hpp"

namespace lockmark::capacity {
namespace {

constexpr std::int64_t parts_per_step = 30;
constexpr double settling_share = 0.1;
constexpr std::int64_t fewest_parts = 6;  // for confidence bounds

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
      from_ns_(start_ns + std::llround(settling_share * step.length_s * 1e9)),
      part_ns_(std::llround((1 - settling_share) * step.length_s * 1e9) / parts_per_step),
      stop_ns_(from_ns_ + (parts_per_step * part_ns_)),
      late_(objectives_.size()),
      responses_by_part_(parts_per_step, stats::histogram{2}) {
  seen_.against.assign(objectives_.size(), {.parts = std::vector<stretch>(parts_per_step),
                                            .part_s = static_cast<double>(part_ns_) / 1e9});
}

void step_meter::see(const run::finished_attempt& attempt) {
  const std::int64_t end_ns = attempt.due_ns + attempt.took_ns;
  if (attempt.granted && end_ns >= from_ns_ && end_ns < stop_ns_) grants_ += attempt.count;
  if (attempt.due_ns < from_ns_) return;
  const std::int64_t index = (attempt.due_ns - from_ns_) / part_ns_;
  if (index >= parts_per_step) return;
  if (attempt.granted) {
    responses_.record(attempt.took_ns, attempt.count);
    responses_by_part_[static_cast<std::size_t>(index)].record(attempt.took_ns, attempt.count);
  } else {
    failed_ += attempt.count;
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
  const std::int64_t middle_ns = at_ns + ((measured.end_ns - measured.start_ns) / 2);
  if (middle_ns < from_ns_ || middle_ns >= stop_ns_) return;
  // The pause after a step drops the backlog, which says nothing about the step.
  if (at_ns + (measured.end_ns - measured.start_ns) < stop_ns_)
    seen_.dropped += measured.counts[run::counter::dropped];
  seen_.hold.merge(measured[run::series::hold]);
  seen_.release.merge(measured[run::series::release]);
  seen_.loop_lag.merge(measured[run::series::loop_lag]);
  timer_lag_.merge(measured[run::series::timer_lag]);
}

bool step_meter::is_over(std::int64_t now_ns) const {
  if (now_ns >= stop_ns_) return true;
  if (now_ns < from_ns_ + ((fewest_parts + 1) * part_ns_)) return false;
  constexpr double fewest_late = 30;
  const double planned = step_.rate_per_s * step_.length_s;
  const double factor = step_.phase == search_phase::confirm ? 2 : 10;
  for (std::size_t i = 0; i < objectives_.size(); ++i) {
    if (static_cast<double>(late_[i]) >
        std::max(fewest_late, factor * objectives_[i].allowed() * planned))
      return true;
  }
  return false;
}

std::size_t step_meter::complete_parts() const {
  return static_cast<std::size_t>(
      std::clamp<std::int64_t>((stop_ns_ - from_ns_) / part_ns_, 0, parts_per_step));
}

// A stable queue that starts empty stays below about the square root of the number of arrivals. An
// overloaded one grows beyond that and does not drain, unlike the queue after a stall.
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
  if (queue.size() < fewest_parts) return false;
  const double at_end =
      *std::min_element(queue.end() - static_cast<std::ptrdiff_t>(queue.size() / 3), queue.end());
  return at_end > (1.5 * std::ranges::min(queue)) + std::sqrt(attempts);
}

// A step with few late attempts says little about how they cluster. The attempts beyond the step's
// own percentile show that at any rate.
double step_meter::worth_of_tail(double quantile, stretches run) const {
  const std::int64_t threshold_ns = responses_.value_at_quantile(quantile);
  for (std::size_t i = 0; i < run.parts.size(); ++i) {
    run.parts[i].late =
        run.parts[i].attempts - responses_by_part_[i].count_at_or_below(threshold_ns);
  }
  return bound_share({&run, 1}, rate_search::doubt).worth;
}

observation step_meter::observed() const {
  observation o = seen_;
  for (stretches& run : o.against) run.parts.resize(complete_parts());
  const stats::attempts all{.granted = responses_, .censored = failed_, .limit_ns = wait_ns_};
  o.quantiles = stats::estimate_quantiles(all, {}, observed_quantiles(objectives_), 1);
  o.granted_per_s = static_cast<double>(grants_) * 1e9 /
                    static_cast<double>(std::max<std::int64_t>(1, stop_ns_ - from_ns_));
  if (all.count() > 0)
    o.granted_share = static_cast<double>(responses_.count()) / static_cast<double>(all.count());
  o.valid = std::ranges::none_of(objectives_, [this](const objective& goal) {
    return timer_lag_.value_at_quantile(goal.quantile) > goal.limit_ns / 2;
  });
  return o;
}

probe_result step_meter::result(const observation& o) const {
  probe_result r;
  for (std::size_t i = 0; i < objectives_.size(); ++i) {
    share_bounds late = bound_share({&o.against[i], 1}, rate_search::doubt);
    late.worth = std::min(late.worth, worth_of_tail(objectives_[i].quantile, o.against[i]));
    r.objectives.push_back({.allowed = objectives_[i].allowed(), .late = late});
  }
  r.granted_share = o.granted_share;
  r.dropped = o.dropped;
  r.backlog = bound_growth({o.against.data(), 1}, rate_search::doubt);
  r.overloaded = is_overloaded();
  return r;
}

}  // namespace lockmark::capacity
