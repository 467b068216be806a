#include "harness/measure/history_reader.hpp"

#include <algorithm>
#include <thread>
#include <utility>

namespace lockmark::run {
namespace {

// The CPU time that the checker may need for its backlog.
constexpr duration longest_checker_lag = std::chrono::seconds{2};
// A source that has reported nothing for this long is paused or lost, and not merely the slowest.
constexpr duration source_silent_after = std::chrono::seconds{1};
constexpr std::size_t backlog_samples = 2048;
// With few cores, a long read delays a load thread or a local server. From this length on, a
// checker that is not behind offers them its core whenever it can pause.
constexpr duration yield_after = std::chrono::microseconds{500};

}  // namespace

history_reader::history_reader(const std::vector<check::journal*>& sources,
                               const history_checker::shape& shape, window& w,
                               reading_limits limits, event_sink sink)
    : window_(w),
      limits_(std::move(limits)),
      sink_(std::move(sink)),
      merger_(sources),
      checker_(shape, w),
      tolerable_lag_(longest_checker_lag) {}

void history_reader::read() {
  bool advanced = false;
  const auto see = [&](const check::event& e) {
    advanced = true;
    if (!checker_.see(e)) return;
    ++checked_events_;
    if (sink_) sink_(e);
  };
  if (!limits_.now) return merger_.drain(see);
  const time_point started = limits_.now();
  const std::int64_t cpu_before_ns = thread_cpu_ns();
  behind_ = !merger_.drain(see, [&] {
    const duration took = limits_.now() - started;
    if (!behind_ && took >= yield_after) std::this_thread::yield();
    return took >= limits_.slice;
  });
  if (advanced) {
    cpu_ns_ += thread_cpu_ns() - cpu_before_ns;
    advanced_at_ = started;
  }
  backlog_ = merger_.backlog();
  limit_backlog();
  window_.sample.lower(checker_.sample().limit());
  // The events of the other sources cannot be ordered or freed until the silent one reports.
  if (backlog_ > limits_.backlog_events && started - advanced_at_ >= source_silent_after) {
    window_.sample.lower(0);
  }
}

void history_reader::hurry(duration left) {
  tolerable_lag_ = left * 2 / 3;
  if (left <= duration::zero()) checker_.narrow(0);
}

// The number of events that may wait to be checked.
std::size_t history_reader::tolerable_backlog() const {
  const auto room = static_cast<double>(limits_.backlog_events);
  if (!behind_ || cpu_ns_ <= 0) return limits_.backlog_events / 2;
  const double per_ns = static_cast<double>(checked_events_) / static_cast<double>(cpu_ns_);
  const double in_time = per_ns * static_cast<double>(tolerable_lag_.count());
  return static_cast<std::size_t>(std::clamp(in_time, room / 32, room / 2));
}

// Events of dropped keys cost little and do not count, because sources that have not yet heard of
// the last change still send them.
void history_reader::limit_backlog() {
  const std::size_t tolerable = tolerable_backlog();
  if (backlog_ <= tolerable) return;
  const check::key_sample& sample = checker_.sample();
  const std::size_t stride = (backlog_ / backlog_samples) + 1;
  std::vector<std::uint64_t> ranks;
  merger_.sample_backlog(stride, [&](const check::event& e) {
    if (sample.keeps(e.key)) ranks.push_back(sample.rank(e.key));
  });
  const std::size_t waiting = ranks.size() * stride;
  if (waiting <= tolerable) return;
  if (sample.size() > 1) {
    std::ranges::sort(ranks);
    checker_.narrow(std::max<std::uint64_t>(1, ranks[tolerable / 2 / stride]));
  } else if (waiting > limits_.backlog_events / 8 * 7) {
    // One key is too much. The events so far are still checked.
    window_.sample.lower(0);
  }
}

}  // namespace lockmark::run
