// The measurements of one worker thread: histograms and counts of the current interval.
//
// The worker is the only writer and takes no lock to record. Once per interval it swaps the whole
// set for a fresh one; the full one then belongs to the reader, who returns it empty.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/api/driver.hpp"
#include "harness/base/stats/censored.hpp"
#include "harness/base/stats/histogram.hpp"
#include "harness/measure/error_counts.hpp"
#include "harness/measure/node_totals.hpp"
#include "harness/measure/tally.hpp"
#include "harness/measure/unchecked_attempts.hpp"
#include "harness/measure/write_totals.hpp"

namespace lockmark::run {

// The durations that a worker stamps, of counted attempts.
enum class series : std::uint8_t {
  response,   // granted - intended: how long a user of the lock waits
  service,    // granted - sent: how long the lock takes
  timer_lag,  // sent late despite a free client: the harness's own error
  queue_lag,  // sent late because every client was busy: the load's concurrency
  hold,       // from grant to the sending of the release
  release,    // from there to the release's answer
  loop_lag,   // overshoot of the worker's own heartbeat
  pipe,       // subtracted from response and service: to and from a client's process; 0: unknown
  renewal,    // from when a renewal was due to the server's answer
  pool_wait,  // of each request for a pooled connection; part of service, release or renewal
  // For how long each due attempt and each reply waited for the load thread, which was busy.
  thread_lag,
};
inline constexpr std::array<std::string_view, 11> series_names{
    "response", "service", "timer_lag", "queue_lag", "hold",      "release",
    "loop_lag", "pipe",    "renewal",   "pool_wait", "thread_lag"};

// A time in which a worker did nothing, though it was to wake every few milliseconds.
struct freeze {
  std::int64_t from_ns = 0;
  std::int64_t for_ns = 0;
  std::uint64_t worker = 0;

  std::int64_t until_ns() const { return from_ns + for_ns; }
};
// Shorter stalls are hiccups. A busy machine has some of a tenth of a second.
inline constexpr duration least_freeze = std::chrono::milliseconds{100};

// The counted attempts of one operation of a mix, or of the readers or the writers.
struct operation_totals {
  stats::histogram response;
  tally counts;  // only how attempts ended, and `dropped`
  stats::failed_times failed{};
  stats::quantile_ns longest_uncounted{};  // as in `interval`
  write_tally writes{};

  void merge(const operation_totals& other) {
    response.merge(other.response);
    counts += other.counts;
    writes.merge(other.writes);
    failed.merge(other.failed);
    longest_uncounted = longest_of(longest_uncounted, other.longest_uncounted);
  }
  void reset() {
    response.reset();
    counts = tally{};
    writes = {};
    failed.reset();
    longest_uncounted = {};
  }
  stats::attempts responses() const {
    return {response, static_cast<std::int64_t>(counts.due() - counts[counter::granted]), &failed};
  }
};

// The response or service times of the counted attempts that ended without a grant.
struct failed_series {
  stats::failed_times times;
  std::int64_t in_doubt_ns = 0;  // the part of their sum that is from attempts without a reply

  void record(std::int64_t took_ns, counter how, bool refused_early) {
    times.record(took_ns, refused_early);
    const bool in_doubt = how == counter::doubt_deadline || how == counter::doubt_lost ||
                          how == counter::in_flight_at_end;
    if (in_doubt) in_doubt_ns += took_ns;
  }
  std::int64_t count() const {
    return (times.refused ? times.refused->count() : 0) +
           (times.others ? times.others->count() : 0);
  }
  void merge(const failed_series& other) {
    times.merge(other.times);
    in_doubt_ns += other.in_doubt_ns;
  }
  void reset() {
    times.reset();
    in_doubt_ns = 0;
  }
};

struct interval {
  std::int64_t start_ns = 0;
  std::int64_t end_ns = 0;
  std::array<stats::histogram, series_names.size()> durations;
  tally counts;
  std::uint64_t scheduled = 0;  // open loop: arrivals that became due, including dropped ones
  traffic sent;                 // during the interval, for any attempt
  std::vector<freeze> freezes;
  error_counts errors;                       // during the interval, for any attempt
  std::vector<operation_totals> operations;  // only of a mix; those at the end may be missing
  std::vector<operation_totals> roles;       // none, or the writers and the readers
  node_visits visits;
  totals_by_node nodes;                 // reset() keeps the entries, and merge() skips empty ones
  std::uint64_t deadlock_victims = 0;   // attempts that the server aborted
  std::uint64_t work_pool_wait_ns = 0;  // of holders, for their second connection
  unchecked_attempts unchecked;         // for the checker; merge() leaves it out

  failed_series failed_response;
  failed_series failed_service;
  // The longest response time of an attempt that does not count, but waited during the window.
  stats::quantile_ns longest_uncounted;
  stats::histogram overruns{2};   // from the wait timeout to each grant that came after it
  std::uint64_t late_grants = 0;  // those of them whose timeout was 1 ms or more
  write_totals writes;

  stats::histogram& operator[](series s) { return durations[static_cast<std::size_t>(s)]; }
  const stats::histogram& operator[](series s) const {
    return durations[static_cast<std::size_t>(s)];
  }

  operation_totals& of_operation(std::size_t n) {
    if (n >= operations.size()) operations.resize(n + 1);
    return operations[n];
  }

  operation_totals& of_role(bool is_reader) {
    roles.resize(2);
    return roles[is_reader ? 1 : 0];
  }

  node_totals& of_node(std::string_view address) {
    for (auto& [known, node] : nodes) {
      if (known == address) return node;
    }
    return nodes[std::string(address)];
  }

  void merge(const interval& other) {
    for (std::size_t n = 0; n < other.operations.size(); ++n)
      of_operation(n).merge(other.operations[n]);
    for (std::size_t n = 0; n < other.roles.size(); ++n) of_role(n == 1).merge(other.roles[n]);
    for (const auto& [start, visit] : other.visits) add_visit(visits, visit);
    for (const auto& [address, node] : other.nodes) {
      if (!node.empty()) nodes[address].merge(node);
    }
    failed_response.merge(other.failed_response);
    failed_service.merge(other.failed_service);
    longest_uncounted = longest_of(longest_uncounted, other.longest_uncounted);
    overruns.merge(other.overruns);
    writes.merge(other.writes);
    late_grants += other.late_grants;
    deadlock_victims += other.deadlock_victims;
    work_pool_wait_ns += other.work_pool_wait_ns;
    for (std::size_t i = 0; i < durations.size(); ++i) durations[i].merge(other.durations[i]);
    counts += other.counts;
    scheduled += other.scheduled;
    sent += other.sent;
    errors.merge(other.errors);
    freezes.insert(freezes.end(), other.freezes.begin(), other.freezes.end());
  }
  // `s`: response or service.
  const failed_series& failed(series s) const {
    return s == series::response ? failed_response : failed_service;
  }
  // For a job that writes, these cover the whole operation.
  std::uint64_t successful() const {
    return counts[counter::granted] -
           std::min(counts[counter::granted], writes.endings.unsuccessful());
  }
  double waited_ns() const {
    auto ns = static_cast<double>((*this)[series::response].sum_ns());
    for (const auto* failed : {&failed_response.times.refused, &failed_response.times.others})
      ns += *failed ? static_cast<double>((*failed)->sum_ns()) : 0;
    return ns;
  }
  bool has_writes() const {
    return writes.operation || writes.endings.successful() + writes.endings.unsuccessful() > 0;
  }
  stats::quantile_ns latency_at(double q) const {
    const stats::attempts responses = all_attempts(series::response);
    const auto failed_writes = static_cast<std::int64_t>(writes.endings.unsuccessful());
    if (!has_writes()) return responses.at_quantile(q);
    stats::failed_times failed_times = writes.failed;
    failed_times.merge(failed_response.times);
    const stats::histogram none;
    return stats::attempts{writes.operation ? *writes.operation : none,
                           responses.censored + failed_writes, &failed_times}
        .at_quantile(q);
  }
  // Of all attempts that ended in it. A dropped attempt counts as a response without a grant.
  stats::attempts all_attempts(series s) const {
    const std::uint64_t dropped = s == series::response ? counts[counter::dropped] : 0;
    // An attempt that never left the backlog has no service time.
    const std::int64_t unsent = failed_response.count() - failed(s).count();
    return {(*this)[s], static_cast<std::int64_t>(counts.not_granted() + dropped) - unsent,
            &failed(s).times};
  }
  void reset() {
    for (stats::histogram& h : durations) h.reset();
    for (operation_totals& each : operations) each.reset();
    for (operation_totals& each : roles) each.reset();
    visits.clear();
    for (auto& [address, node] : nodes) node.reset();
    failed_response.reset();
    failed_service.reset();
    longest_uncounted = {};
    overruns.reset();
    writes = {};
    late_grants = 0;
    deadlock_victims = work_pool_wait_ns = 0;
    counts = tally{};
    scheduled = 0;
    sent = traffic{};
    freezes.clear();
    errors = {};
    unchecked = {};
  }
};

class recorder {
 public:
  // `writes`: there is a writer here. Otherwise all intervals are delivered, and none of a megabyte
  // is kept for one.
  explicit recorder(bool writes = true)
      : current_(writes ? std::make_unique<interval>() : nullptr) {}

  void record(series s, std::int64_t ns, std::int64_t times = 1) {
    (*current_)[s].record(ns, times);
  }
  void count(counter c, std::uint64_t n = 1) { current_->counts[c] += n; }
  void count_scheduled() { ++current_->scheduled; }
  interval& current() { return *current_; }
  error_counts& errors() { return current_->errors; }
  void driver_error(std::string_view text, error_origin origin = error_origin::driver) {
    ++driver_errors_;
    errors().add(text, 1, origin);
  }
  std::uint64_t driver_errors() const { return driver_errors_; }

  // Writer: ends the current interval at `now_ns`.
  void swap(std::int64_t now_ns) {
    current_->end_ns = now_ns;
    deliver(std::move(current_));
    current_ = blank();
    current_->start_ns = now_ns;
  }

  // The number of intervals that wait for the reader.
  std::size_t unread() {
    const std::lock_guard guard(mutex_);
    return full_.size();
  }

  // Hands an interval to the reader, also one that another process has recorded.
  void deliver(std::unique_ptr<interval> whole) {
    const std::lock_guard guard(mutex_);
    full_.push_back(std::move(whole));
  }

  // An empty interval to fill.
  std::unique_ptr<interval> blank() {
    if (const std::lock_guard guard(mutex_); !spare_.empty()) {
      std::unique_ptr<interval> used = std::move(spare_.back());
      spare_.pop_back();
      return used;
    }
    return std::make_unique<interval>();
  }

  // Reader: the intervals that have ended, oldest first.
  std::vector<std::unique_ptr<interval>> take() {
    const std::lock_guard guard(mutex_);
    return std::exchange(full_, {});
  }

  // Reader: returns an interval for reuse.
  void give_back(std::unique_ptr<interval> used) {
    used->reset();
    const std::lock_guard guard(mutex_);
    spare_.push_back(std::move(used));
  }

 private:
  std::unique_ptr<interval> current_;
  std::uint64_t driver_errors_ = 0;
  std::mutex mutex_;
  std::vector<std::unique_ptr<interval>> full_;
  std::vector<std::unique_ptr<interval>> spare_;
};

}  // namespace lockmark::run
