// Collects the measurements of a run's workers while it goes on: intervals, events, gauges.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "harness/analysis/result.hpp"
#include "harness/engine/load/worker_pool.hpp"
#include "harness/measure/history_reader.hpp"

namespace lockmark::run {

class collector {
 public:
  using interval_sink = std::function<void(const interval&, std::int64_t at_ns)>;
  using event_sink = history_reader::event_sink;

  // The pool and the window must outlive this.
  collector(worker_pool& workers, const history_checker::shape& shape, window& w,
            interval_sink sink, event_sink events = {}, reading_limits limits = {});

  // Reads the intervals handed over so far, and the events for one slice of time.
  void collect();
  // These three as in history_reader.
  bool is_full() const { return reader_.is_full(); }
  bool is_behind() const { return reader_.is_behind(); }
  void hurry(duration left) { reader_.hurry(left); }
  // False if the attempts that ended by then will be reported later than usual.
  bool is_up_to_date(std::int64_t at_ns) const;
  // Every worker has reported its events up to this time.
  std::int64_t reported_until_ns() const { return reader_.reported_until_ns(); }
  // An estimate for all keys if only some are checked.
  std::uint64_t owner_changes() const;
  // Adds a sample of the clients in flight. Independent of all stamps (Little's law).
  void sample_in_flight();

  // REQUIRES: the workers are quiet. Reads the rest; `end_ns`: the end of the run.
  void finish(std::int64_t end_ns);

  std::int64_t sum(std::atomic<std::int64_t> gauges::*which) const;
  std::int64_t latest(std::atomic<std::int64_t> gauges::*which) const;
  // The earliest gauges::decided_ns of the workers that are still alive.
  std::int64_t decided_ns() const;
  const std::vector<double>& in_flight_samples() const { return in_flight_samples_; }
  history_checker& history() { return reader_.checker(); }
  // Of the whole intervals so far, including those before the window; their counts are only those
  // of the window.
  const interval& totals() const { return totals_; }
  // The latest interval of the window; null before the first one.
  const timeline_point* last_point() const {
    return timeline_.empty() ? nullptr : &timeline_.back();
  }

  // The findings so far, including those of agents that check their own keys.
  findings found(const config::job& job) const;

  // Adds what has been collected to the result.
  void fill(result& into) const;

 private:
  std::int64_t next_end_ns() const;
  void merge_until(std::int64_t end_ns);
  void take(const interval& whole);
  void add_point(const interval& whole, double at_s);

  worker_pool& pool_;
  const std::vector<pool_member*> workers_;
  window& window_;
  interval_sink sink_;
  history_reader reader_;
  std::uint64_t announced_limit_ = check::no_key_limit;
  std::vector<std::deque<std::unique_ptr<interval>>> waiting_;
  std::int64_t merged_until_ns_ = 0;
  interval totals_;
  std::optional<time_span> errors_during_;
  const bool keeps_troubles_;
  std::vector<trouble> troubles_;
  std::vector<timeline_point> timeline_;
  stats::interval_bootstrap bootstrap_;
  std::vector<double> in_flight_samples_;
};

}  // namespace lockmark::run
