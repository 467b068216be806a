#include "harness/job/pace/arrivals.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace lockmark::pace {
namespace {

duration scaled(duration d, double factor) {
  constexpr double longest_ns = 4e18;
  return duration{std::llround(std::min(static_cast<double>(d.count()) * factor, longest_ns))};
}

}  // namespace

arrivals::arrivals(const config::job& job, share mine, bool endless)
    : job_(&job),
      mine_(mine),
      endless_(endless),
      schedule_(job.trace_spool.empty() ? schedule_of(job, mine) : schedule::closed()) {
  if (!job.stages.empty()) last_per_s_ = config::stages_of(job).stages.back().to_per_s;
  if (job.trace_spool.empty()) return;
  range_ = trace_.emplace(job.trace_spool).range(job.trace_from, job.trace_to);
}

std::optional<arrival> arrivals::next() {
  const std::uint64_t number = number_of(count_++, mine_);
  if (trace_) return next_traced(*trace_, number);
  if (job_->burst > 0 && number >= job_->burst) return std::nullopt;
  const auto due = schedule_.next();
  if (!due) return std::nullopt;
  return arrival{.due = *due, .number = number, .key = {}, .hold = {}};
}

void arrivals::resume() {
  constexpr duration period = std::chrono::hours{1};
  const double events = std::exchange(last_per_s_, 0) * to_seconds(period);
  const config::rate last{.events = std::llround(std::ceil(events)), .per = period};
  schedule_ = job_->loop == config::loop_kind::open ? schedule::constant(last, mine_)
                                                    : schedule::poisson(last, mine_, job_->seed);
}

std::optional<arrival> arrivals::next_traced(trace::spool_reader& rows, std::uint64_t number) {
  if (range_.rows == 0 || (number >= range_.rows && !endless_)) return std::nullopt;
  const trace::request row = rows.at(range_.first + (number % range_.rows));
  const auto laps = static_cast<std::int64_t>(number / range_.rows);
  const duration offset = row.at - range_.start + (laps * range_.length);
  return arrival{.due = scaled(offset, 1 / job_->trace_speed),
                 .number = number,
                 .key = trace::fold_key(row.key, job_->keys.keys),
                 .hold = row.hold};
}

void playback::set_speed(double speed, time_point now, duration next) {
  if (now > anchor_) {
    offset_at_anchor_ = std::min(next, offset_at_anchor_ + scaled(now - anchor_, speed_));
    anchor_ = now;
  }
  speed_ = speed;
}

time_point playback::time_of(duration offset) const {
  if (speed_ <= 0) return time_point::max();
  const duration ahead = offset - offset_at_anchor_;
  return anchor_ + (speed_ == 1 ? ahead : scaled(ahead, 1 / speed_));
}

}  // namespace lockmark::pace
