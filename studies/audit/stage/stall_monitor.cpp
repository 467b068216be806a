#include "studies/audit/stage/stall_monitor.hpp"

#include <algorithm>

#include "harness/base/async/cleanup.hpp"

namespace lockmark::audit {
namespace {

constexpr duration probe_interval = std::chrono::milliseconds{250};

}  // namespace

stall_monitor::stall_monitor(bench& on) : bench_(on), threshold_(on.about().lease * 2 / 5) {}

task<void> stall_monitor::watch_during(std::function<task<void>()> work, bool uses_client) {
  is_stopped_ = false;
  fastest_cycle_ = duration::max();
  cycle_began_ = time_point::max();
  scope watching{bench_.l()};
  watching.spawn(watch(uses_client));
  const auto stop_watching = [&] {
    is_stopped_ = true;
    return watching.join();
  };
  co_await with_cleanup(work(), stop_watching);
}

task<void> stall_monitor::watch(bool uses_client) {
  if (uses_client) {
    stage s(bench_);
    stage::script probing = [this](stage& on) { return probe(on); };
    co_await s.play(std::move(probing));
  }
  // Without a working client, stalls of this process can still be seen.
  fastest_cycle_ = probe_interval;
  while (!is_stopped_) {
    cycle_began_ = bench_.l().now();
    co_await bench_.l().sleep_for(probe_interval);
    finish_cycle();
  }
}

task<void> stall_monitor::probe(stage& s) {
  const party prober = co_await s.join();
  bool has_reported = false;
  for (std::uint32_t key = 0; !is_stopped_ && !bench_.limits_reuse(); key = (key + 1) % 64) {
    cycle_began_ = s.l().now();
    co_await s.l().sleep_for(probe_interval);
    const call_ptr attempt =
        co_await prober.make_call(operation::acquire, threshold_, patience, key);
    if (!attempt->was_refused()) co_await prober.release(key);
    finish_cycle();
    s.keep_stray_errors();
    // A lock that cannot be released would make every later cycle wait.
    if (attempt->was_refused(refusal::deadline)) co_return;
    for (const violation& v : s.judge().violations) {
      if (v.broken != rule::error || !v.is_immediate || v.is_conclusive) continue;
      if (std::exchange(has_reported, true)) continue;
      bench_.remark("in a client outside the cases, " + s.notes()->log.cleaned(v.finding));
    }
    s.notes()->log.clear();
    s.notes()->events = {};
  }
}

void stall_monitor::finish_cycle() {
  const time_point now = bench_.l().now();
  const duration took = now - cycle_began_;
  fastest_cycle_ = std::min(fastest_cycle_, took);
  if (took > fastest_cycle_ + threshold_) last_stall_ended_ = now;
  cycle_began_ = now;
}

bool stall_monitor::has_stalled_since(time_point began) const {
  if (is_stopped_) return false;
  const time_point now = bench_.l().now();
  const bool is_stalled = cycle_began_ < now && now - cycle_began_ - threshold_ > fastest_cycle_;
  return is_stalled || last_stall_ended_ > began;
}

}  // namespace lockmark::audit
