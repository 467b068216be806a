#include "harness/job/pace/ramp.hpp"

#include <cmath>

namespace lockmark::pace {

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

}  // namespace lockmark::pace
