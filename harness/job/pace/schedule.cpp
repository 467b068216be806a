#include "harness/job/pace/schedule.hpp"

#include <algorithm>
#include <cmath>

namespace lockmark::pace {
namespace {

std::mt19937_64 seeded(std::uint64_t seed, std::uint32_t worker) {
  std::seed_seq mixed{static_cast<std::uint32_t>(seed), static_cast<std::uint32_t>(seed >> 32),
                      worker};
  return std::mt19937_64{mixed};
}

}  // namespace

duration constant_offset(config::rate rate, std::uint64_t index) {
  using wide = unsigned __int128;
  const wide ns = wide{index} * static_cast<std::uint64_t>(rate.per.count()) /
                  static_cast<std::uint64_t>(rate.events);
  constexpr auto latest = static_cast<std::uint64_t>(duration::max().count());
  return duration{static_cast<std::int64_t>(std::min<wide>(ns, latest))};
}

ramp::ramp(const config::job& job) : stages_(config::stages_of(job).stages) {
  for (config::load_stage& s : stages_) s.start += job.warmup;
  const double initial = job.rate ? job.rate->per_second() : 0;
  stages_.insert(stages_.begin(),
                 {.start = {}, .length = job.warmup, .from_per_s = initial, .to_per_s = initial});
}

std::optional<duration> ramp::offset_of(double arrivals) {
  for (; current_ < stages_.size(); ++current_) {
    const config::load_stage& s = stages_[current_];
    const double length_s = std::chrono::duration<double>(s.length).count();
    const double total = (s.from_per_s + s.to_per_s) / 2 * length_s;
    const double n = arrivals - passed_;
    if (n >= total) {
      passed_ += total;
      continue;
    }
    if (n <= 0) return s.start;
    // Solves n = from * t + slope * t^2 / 2, in a form that also works for a slope of zero.
    const double slope = (s.to_per_s - s.from_per_s) / length_s;
    const double rate = std::sqrt(std::max(0.0, (s.from_per_s * s.from_per_s) + (2 * slope * n)));
    return s.start + duration{std::llround(2e9 * n / (s.from_per_s + rate))};
  }
  return std::nullopt;
}

schedule schedule::closed() {
  return schedule{no_arrivals{}};
}

schedule schedule::constant(config::rate total, share mine) {
  return schedule{constant_arrivals{total, mine.worker, mine.workers}};
}

schedule schedule::at_once(share mine) {
  return constant({.events = 1, .per = duration::zero()}, mine);
}

schedule schedule::poisson(config::rate total, share mine, std::uint64_t seed) {
  const double mean_gap_ns = 1e9 / total.per_second() * mine.workers;
  return schedule{poisson_arrivals{mean_gap_ns, 0.0, seeded(seed, mine.worker)}};
}

schedule schedule::staged(const config::job& job, share mine) {
  const auto workers = static_cast<double>(mine.workers);
  if (job.loop == config::loop_kind::open)
    return schedule{staged_arrivals{ramp(job), mine.worker - workers, workers, std::nullopt}};
  return schedule{staged_arrivals{ramp(job), 0, workers, seeded(job.seed, mine.worker)}};
}

std::optional<duration> schedule::staged_arrivals::next() {
  count +=
      random ? -stride * std::log1p(-static_cast<double>((*random)() >> 11) * 0x1.0p-53) : stride;
  return rates.offset_of(count);
}

std::optional<duration> schedule::next() {
  if (auto* staged = std::get_if<staged_arrivals>(&plan_)) return staged->next();
  if (auto* constant = std::get_if<constant_arrivals>(&plan_)) return constant->next();
  if (auto* poisson = std::get_if<poisson_arrivals>(&plan_)) return poisson->next();
  return std::nullopt;
}

duration schedule::constant_arrivals::next() {
  const duration due = constant_offset(total, index);
  index += stride;
  return due;
}

duration schedule::poisson_arrivals::next() {
  const double uniform = static_cast<double>(random() >> 11) * 0x1.0p-53;  // in [0, 1)
  offset_ns -= mean_gap_ns * std::log1p(-uniform);
  constexpr double latest = 9.2e18;  // just under what a duration holds
  return duration{static_cast<std::int64_t>(std::min(offset_ns, latest))};
}

schedule schedule_of(const config::job& job, share mine) {
  if (!job.stages.empty()) return schedule::staged(job, mine);
  if (!job.rate) return schedule::at_once(mine);
  return job.loop == config::loop_kind::open ? schedule::constant(*job.rate, mine)
                                             : schedule::poisson(*job.rate, mine, job.seed);
}

}  // namespace lockmark::pace
