#include "runner/live/series_progress.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace lockmark::cli {

series_progress::series_progress(const std::string& command, bool quiet)
    : display_(command, quiet), is_log_(!quiet && !screen_of(stderr).in_place) {}

void series_progress::count_run(bool was_measured) {
  ++runs_done_;
  if (was_measured) ++runs_measured_;
}

std::string series_progress::position() const {
  return fmt::format("run {} of {}", runs_done_ + 1, std::max(runs_in_all_, runs_done_ + 1));
}

void series_progress::show(const std::string& activity, double fraction) {
  constexpr std::size_t bar_width = 20;
  constexpr std::uint64_t runs_before_estimate = 3;
  const auto all = static_cast<double>(std::max(runs_in_all_, runs_done_ + 1));
  const double done = static_cast<double>(runs_done_) + fraction;
  std::string bar(static_cast<std::size_t>(done / all * bar_width), '#');
  bar.resize(bar_width, '.');
  std::string left;
  if (runs_measured_ >= runs_before_estimate) {
    const std::chrono::duration<double> elapsed = real_clock{}.now() - began_;
    const double each_s = elapsed.count() / (static_cast<double>(runs_measured_) + fraction);
    left = fmt::format("{} left  ", time_left(each_s * (all - done)));
  }
  display_.announce(fmt::format("[{}] {:3.0f} %  {}{}", bar, std::floor(100 * done / all), left,
                                printable(activity)));
}

void series_progress::log(const std::string& line) const {
  if (is_log_) fmt::print(stderr, "{}\n", printable(line));
}

}  // namespace lockmark::cli
