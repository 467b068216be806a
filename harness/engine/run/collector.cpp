#include "harness/engine/run/collector.hpp"

#include <algorithm>
#include <utility>

namespace lockmark::run {
namespace {

// Shorter intervals, at the edges of the window, count in the totals but are not points of a
// series.
constexpr double least_point_s = 0.25;
constexpr std::int64_t same_moment_ns = interval_length.count() / 2;
// Intervals of one worker that wait for another worker's.
constexpr std::size_t most_waiting = 4;

std::vector<check::journal*> journals_of(const std::vector<pool_member*>& workers) {
  std::vector<check::journal*> all;
  for (pool_member* w : workers) all.push_back(&w->journal());
  return all;
}

}  // namespace

collector::collector(worker_pool& workers, const history_checker::shape& shape, window& w,
                     interval_sink sink, event_sink events, reading_limits limits)
    : pool_(workers),
      workers_(workers.members()),
      window_(w),
      sink_(std::move(sink)),
      reader_(journals_of(workers_), shape, w, std::move(limits), std::move(events)),
      waiting_(workers_.size()),
      keeps_troubles_(shape.keeps_grants) {}

void collector::collect() {
  pool_.fetch();
  reader_.read();
  pool_.hold_back(reader_.is_full());
  const std::uint64_t limit = window_.sample.limit.load(std::memory_order_relaxed);
  if (std::exchange(announced_limit_, limit) != limit) pool_.announce();
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    for (auto& full : workers_[i]->recorder().take()) {
      history().add(std::exchange(full->unchecked, {}));
      const trouble t{full->start_ns, full->end_ns, i, full->counts, full->errors};
      const auto lost = t.counts[counter::release_not_owner] + t.counts[counter::renewals_lost];
      if (keeps_troubles_ && t.errors.total() + lost > 0) troubles_.push_back(t);
      waiting_[i].push_back(std::move(full));
    }
  }
  for (std::int64_t end_ns = next_end_ns(); end_ns != window::never; end_ns = next_end_ns()) {
    merge_until(end_ns);
  }
}

bool collector::is_up_to_date(std::int64_t at_ns) const {
  return !is_behind() && (reader_.checker().sample().is_whole() || merged_until_ns_ >= at_ns);
}

std::uint64_t collector::owner_changes() const {
  const std::uint64_t seen = reader_.checker().transfers_so_far();
  const coverage& covered = reader_.checker().coverage_so_far();
  if (!covered.is_partial() || seen == 0) return seen;
  return static_cast<std::uint64_t>(static_cast<double>(seen) / covered.grant_share());
}

// The end of the next interval that all workers have measured; never: not yet. Dead workers are not
// waited for, and stalled ones not for long.
std::int64_t collector::next_end_ns() const {
  std::int64_t earliest_ns = window::never;
  std::size_t most = 0;
  bool missing = false;
  for (std::size_t i = 0; i < workers_.size(); ++i) {
    most = std::max(most, waiting_[i].size());
    missing = missing || (waiting_[i].empty() && !workers_[i]->gone());
    for (const auto& one : waiting_[i]) {
      if (one->end_ns <= merged_until_ns_) continue;
      earliest_ns = std::min(earliest_ns, one->end_ns);
      break;
    }
  }
  return missing && most <= most_waiting ? window::never : earliest_ns;
}

// Workers end their intervals at about the same moments. A worker that was stalled has a long one,
// which counts where it ends; if it is too late for that, in the next.
void collector::merge_until(std::int64_t end_ns) {
  std::unique_ptr<interval> merged;
  run::recorder* lender = nullptr;
  std::int64_t start_ns = merged_until_ns_;
  for (std::size_t i = 0; i < waiting_.size(); ++i) {
    for (bool late = true; late && !waiting_[i].empty();) {
      const interval& front = *waiting_[i].front();
      late = front.end_ns <= merged_until_ns_;
      if (front.end_ns > end_ns + same_moment_ns) break;
      if (front.end_ns == end_ns && front.start_ns + same_moment_ns > merged_until_ns_) {
        start_ns = front.start_ns;
      }
      std::unique_ptr<interval> next = std::move(waiting_[i].front());
      waiting_[i].pop_front();
      if (merged == nullptr) {
        merged = std::move(next);
        lender = &workers_[i]->recorder();
      } else {
        merged->merge(*next);
        workers_[i]->recorder().give_back(std::move(next));
      }
    }
  }
  merged->start_ns = start_ns;
  merged->end_ns = merged_until_ns_ = end_ns;
  take(*merged);
  lender->give_back(std::move(merged));
}

void collector::take(const interval& whole) {
  totals_.merge(whole);
  totals_.writes.finished.clear();
  const std::int64_t start_ns = window_.start_ns.load();
  if (whole.end_ns <= start_ns) return;
  const std::int64_t at_ns = std::max<std::int64_t>(0, whole.start_ns - start_ns);
  if (sink_) sink_(whole, at_ns);
  if (!whole.errors.texts.empty()) {
    if (!errors_during_) errors_during_ = time_span{static_cast<double>(at_ns) / 1e9};
    errors_during_->until_s = static_cast<double>(whole.end_ns - start_ns) / 1e9;
  }
  const double length_s = static_cast<double>(whole.end_ns - whole.start_ns) / 1e9;
  const bool inside = whole.start_ns >= start_ns && whole.start_ns < window_.end_ns.load();
  if (inside && length_s >= least_point_s) add_point(whole, static_cast<double>(at_ns) / 1e9);
}

void collector::add_point(const interval& whole, double at_s) {
  const stats::attempts responses = whole.all_attempts(series::response);
  timeline_point p;
  p.at_s = at_s;
  p.length_s = static_cast<double>(whole.end_ns - whole.start_ns) / 1e9;
  p.attempts = whole.counts.attempts();
  p.scheduled = whole.scheduled;
  p.granted = whole.counts[counter::granted];
  p.not_granted = whole.counts.due() - p.granted;
  p.response_p50 = responses.at_quantile(0.5);
  p.response_p99 = responses.at_quantile(0.99);
  p.successful = whole.successful();
  if (whole.has_writes()) p.committed = whole.writes.endings[write_ending::committed];
  p.latency_p50 = whole.latency_at(0.5);
  p.latency_p99 = whole.latency_at(0.99);
  p.timer_lag_p99_ns = whole[series::timer_lag].value_at_quantile(0.99);
  p.waited_ns = whole.waited_ns();
  p.had_no_idle_client = whole[series::timer_lag].empty() && !whole[series::queue_lag].empty();
  timeline_.push_back(p);
  bootstrap_.add(responses.granted, responses.censored);
}

void collector::sample_in_flight() {
  in_flight_samples_.push_back(static_cast<double>(sum(&gauges::in_flight)));
}

std::int64_t collector::sum(std::atomic<std::int64_t> gauges::* which) const {
  std::int64_t total = 0;
  for (const pool_member* w : workers_)
    total += (w->gauges().*which).load(std::memory_order_relaxed);
  return total;
}

std::int64_t collector::latest(std::atomic<std::int64_t> gauges::* which) const {
  std::int64_t last = 0;
  for (const pool_member* w : workers_) {
    last = std::max(last, (w->gauges().*which).load(std::memory_order_relaxed));
  }
  return last;
}

std::int64_t collector::decided_ns() const {
  std::int64_t earliest = window::never;
  for (const pool_member* w : workers_) {
    if (w->gone()) continue;
    earliest = std::min(earliest, w->gauges().decided_ns.load(std::memory_order_relaxed));
  }
  return earliest;
}

void collector::finish(std::int64_t end_ns) {
  pool_.hold_back(false);
  collect();
  while (is_behind()) collect();
  merged_until_ns_ = window::never;
  // Workers stopped at different moments may have one interval more than others.
  for (auto& queue : waiting_) {
    for (; !queue.empty(); queue.pop_front()) take(*queue.front());
  }
  history().finish(end_ns);
}

void collector::fill(result& into) const {
  into.totals = totals_;
  into.errors_during = errors_during_;
  into.troubles = troubles_;
  into.timeline = timeline_;
  into.bootstrap = bootstrap_;
  into.found = found(into.job);
  if (!into.found.coverage.is_partial()) return;
  // An outage can prolong a lease or a session, and only unchecked attempts may have noticed it.
  const std::int64_t failed_ns = latest(&gauges::failed_ns);
  for (check::suspect_key& k : into.found.suspects) k.since_ns = std::max(k.since_ns, failed_ns);
}

findings collector::found(const config::job& job) const {
  findings all = reader_.checker().result(merged_until_ns_);
  add_local_findings(all, pool_.checked_locally(), job.keys, window_);
  return all;
}

}  // namespace lockmark::run
