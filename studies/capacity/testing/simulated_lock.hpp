// A simulated lock with random arrivals, for tests of the rate search.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>
#include <numbers>
#include <queue>
#include <utility>
#include <vector>

#include "harness/base/stats/random.hpp"
#include "harness/measure/pacer.hpp"

namespace lockmark::capacity {

// Times at which the whole server stops.
struct stall_behavior {
  double every_s = 0;   // the mean time between clusters of stalls; 0: none
  double length_s = 0;  // each stall lasts 0.5 to 1.5 times this long
  int cluster = 1;      // stalls in a cluster, which are about four lengths apart
  // The frequency swings by this share of its mean, with a period of `period_s`.
  double drift = 0;
  double period_s = 90;
  bool is_regular = false;  // single stalls of exactly this length and distance
};

struct lock_behavior {
  const char* name = "";
  double constant_s = 0;     // of the time that a grant occupies the key
  double exponential_s = 0;  // the mean of an additional random time
  bool polls = false;        // waiters retry after 1 to 20 ms instead of queuing
  std::size_t keys = 1;
  double wait_s = 1;
  double latency_s = 0;  // added to every response
  stall_behavior stalls{};
  // Like a cgroup's CPU quota: a server with one key works for this share of each 100 ms.
  double quota = 1;
  double growth_per_grant_s = 0;  // of `constant_s` and `latency_s`

  double most_per_s() const {
    return static_cast<double>(keys) * quota / (constant_s + exponential_s);
  }
};

class simulated_lock {
 public:
  using sink = std::function<void(const run::finished_attempt&)>;

  simulated_lock(const lock_behavior& behavior, std::uint64_t seed)
      : behavior_(behavior), random_(seed), free_s_(behavior.keys) {
    if (behavior_.stalls.every_s <= 0) return;
    phase_ = 2 * std::numbers::pi * random_.uniform01();
    plan_stall(0);
  }

  // Offers this rate for another 10 ms, and reports the attempts that finish.
  void tick(double rate_per_s, const sink& finished) {
    const double until_s = now_s_ + 0.01;
    double due_s = rate_per_s > 0 ? now_s_ + random_.exponential(1 / rate_per_s) : until_s;
    while (due_s < until_s) {
      const auto key =
          static_cast<std::size_t>(random_.uniform01() * static_cast<double>(free_s_.size()));
      events_.push({.at_s = due_s, .due_s = due_s, .key = key});
      due_s += random_.exponential(1 / rate_per_s);
    }
    while (!events_.empty() && events_.top().at_s < until_s) {
      const event next = events_.top();
      events_.pop();
      advance(next, finished);
    }
    now_s_ = until_s;
  }

  // Returns the simulated time that the run took.
  double follow(run::pacer& pacer) {
    const sink finished = [&pacer](const run::finished_attempt& a) { pacer.see(a); };
    while (const auto rate = pacer.rate(std::llround(now_s_ * 1e9), events_.empty()))
      tick(*rate, finished);
    return now_s_;
  }

  double late_share(double rate_per_s, double length_s, std::int64_t limit_ns) {
    double all = 0;
    double late = 0;
    const sink count = [&](const run::finished_attempt& a) {
      all += 1;
      late += !a.granted || a.took_ns > limit_ns ? 1 : 0;
    };
    const double end_s = now_s_ + length_s;
    while (now_s_ < end_s) tick(rate_per_s, count);
    return late / all;
  }

 private:
  struct event {
    double at_s = 0;
    double due_s = 0;
    std::size_t key = 0;
    bool is_decided = false;
    bool granted = false;
    bool operator>(const event& other) const { return at_s > other.at_s; }
  };

  void plan_stall(double after_s) {
    const stall_behavior& s = behavior_.stalls;
    if (s.is_regular) {
      const double end_s =
          after_s > 0 ? after_s + s.every_s : s.length_s + (s.every_s * random_.uniform01());
      stalls_.emplace_back(end_s - s.length_s, end_s);
      return;
    }
    double from_s = after_s;
    if (++in_cluster_ < s.cluster && after_s > 0) {
      from_s = after_s + random_.exponential(4 * s.length_s);
    } else {
      in_cluster_ = 0;
      double frequency = 0;
      while (frequency <= (1 + s.drift) * random_.uniform01()) {
        from_s += random_.exponential(s.every_s / (1 + s.drift));
        frequency = 1 + (s.drift * std::sin(phase_ + (2 * std::numbers::pi * from_s / s.period_s)));
      }
    }
    stalls_.emplace_back(from_s, from_s + (s.length_s * (0.5 + random_.uniform01())));
  }

  // The first time from `at_s` on at which the server is running.
  double after_stalls(double at_s) {
    if (stalls_.empty()) return at_s;
    while (stalls_.back().second <= at_s) plan_stall(stalls_.back().second);
    auto stall = stalls_.rbegin();
    while (stall != stalls_.rend() && stall->first > at_s) ++stall;
    return stall == stalls_.rend() ? at_s : std::max(at_s, stall->second);
  }

  double after_throttling(double at_s) {
    constexpr double period_s = 0.1;
    if (behavior_.quota >= 1) return at_s;
    if (worked_s_ >= behavior_.quota * period_s) at_s = std::max(at_s, period_end_s_);
    if (at_s >= period_end_s_) {
      period_end_s_ = period_s * (std::floor((at_s / period_s) + 1e-9) + 1);
      worked_s_ = 0;
    }
    return at_s;
  }

  void advance(event e, const sink& finished) {
    if (e.is_decided) {
      finished({.due_ns = std::llround(e.due_s * 1e9),
                .took_ns = std::llround((e.at_s - e.due_s + behavior_.latency_s) * 1e9),
                .granted = e.granted});
      return;
    }
    double& free_s = free_s_[e.key];
    const double deadline_s = e.due_s + behavior_.wait_s;
    if (behavior_.polls && free_s > e.at_s && e.at_s < deadline_s) {
      e.at_s += 0.001 + (0.019 * random_.uniform01());
    } else {
      const double start_s = after_stalls(after_throttling(std::max(e.at_s, free_s)));
      e.is_decided = true;
      e.granted = start_s < deadline_s;
      e.at_s = std::max(e.at_s, std::min(start_s, deadline_s));
      if (e.granted) {
        free_s =
            start_s + behavior_.constant_s + (behavior_.exponential_s * random_.exponential(1));
        worked_s_ += free_s - start_s;
        behavior_.constant_s += behavior_.growth_per_grant_s;
        behavior_.latency_s += behavior_.growth_per_grant_s;
      }
    }
    events_.push(e);
  }

  lock_behavior behavior_;
  stats::random_source random_;
  std::vector<double> free_s_;  // when each key becomes free
  std::priority_queue<event, std::vector<event>, std::greater<>> events_;
  double now_s_ = 0;
  std::vector<std::pair<double, double>> stalls_;  // start and end, in time order
  int in_cluster_ = 0;
  double phase_ = 0;
  double period_end_s_ = 0;
  double worked_s_ = 0;  // in the period of the quota
};

}  // namespace lockmark::capacity
