// Sessions of the gate on simulated runs, for tests: with noise and effects of known size.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <string>
#include <vector>

#include "harness/base/stats/random.hpp"
#include "studies/gate/decision/session.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {

// The ln of a run's figure, one after the other: the noise of the machine, which knows no sides.
// `spread`: the deviation of the ln of the ratio of two runs of a pair.
struct noise {
  double spread = 0.05;
  double drift = 0;        // over thirty pairs
  double correlation = 0;  // of a run with the one before (AR(1))
  bool outliers = false;   // one run in eight takes three times as long, as on a shared machine

  // The next run's, from the last one's.
  double next(stats::random_source& random, double& last) const {
    const double deviation = spread / std::sqrt(2 * (1 - correlation));
    last =
        correlation * last + random.normal(0, deviation * std::sqrt(1 - correlation * correlation));
    return last + (outliers && random.below(8) == 0 ? std::log(3.0) : 0);
  }
};

inline noise normal(double spread) {
  return {.spread = spread};
}

// The typical metrics of the gate, without the server's count.
inline std::vector<metric> typical_metrics() {
  std::vector<metric> all = known_metrics(true);
  std::erase_if(all, [](const metric& m) { return m.is_pooled() || m.is_counted_by_server; });
  return all;
}

// Counts never vary. A pooled metric must follow the typical metric that it belongs to.
struct simulation {
  noise of = {};
  double shared = 0;                 // the part of the noise common to all metrics, 0 to 1
  std::vector<double> effects = {};  // relative, by metric
  double control_effect = 0;         // how much faster the control is with the candidate
  std::vector<metric> metrics = typical_metrics();
  std::size_t stored = 0;    // runs of a stored baseline; 0: pairs
  double block_seconds = 2;  // short blocks share a process
  double lasting = 0;        // standard deviation of the speed of a process, for its whole life
  // A slow block has ten times the p99 and half the throughput.
  double slow_share = 0;   // of the candidate's blocks
  double stall_share = 0;  // of the blocks of both sides
  // A burst of noise makes every timing of a block ten times worse, on either side.
  double burst_share = 0;          // of the blocks
  double lasting_burst_share = 0;  // of the processes, in all their blocks
  bool is_quick = false;

  // The runs of one session, in order of time.
  struct runs {
    std::vector<double> last;  // by metric; the last one is common to all
    std::size_t made = 0;
    std::size_t processes = 0;
    std::array<double, 2> offsets{};  // of the baseline's and the candidate's process
    std::array<double, 2> bursts{};

    void restart(const simulation& s, stats::random_source& random) {
      ++processes;
      if (s.lasting > 0) offsets = {random.normal(0, s.lasting), random.normal(0, s.lasting)};
      for (double& burst : bursts) {
        if (s.lasting_burst_share > 0)
          burst = random.uniform01() < s.lasting_burst_share ? std::log(10) : 0;
      }
    }

    block next(const simulation& s, stats::random_source& random, bool candidate) {
      last.resize(s.metrics.size() + 1);
      block b{.values = {}, .control = {}, .process = std::to_string(processes)};
      b.seconds = s.block_seconds;
      const double common = s.of.next(random, last.back());
      const double drifted = s.of.drift * static_cast<double>(made++) / 60;
      const auto happens = [&](double share) { return share > 0 && random.uniform01() < share; };
      const bool is_slow = happens(s.stall_share) || (candidate && happens(s.slow_share));
      const double burst = happens(s.burst_share) ? std::log(10) : bursts.at(candidate ? 1 : 0);
      double p99 = 100, throughput = 100;
      for (std::size_t m = 0; m < s.metrics.size(); ++m) {
        const metric& one = s.metrics[m];
        double worse = s.shared * common + (1 - s.shared) * s.of.next(random, last[m]) + drifted +
                       offsets.at(candidate ? 1 : 0) + burst;
        if (one.exact) worse = 0;
        if (candidate && m < s.effects.size()) worse += std::log1p(s.effects[m]);
        double value = 100 * std::exp(one.higher_is_better ? -worse : worse);
        if (one.name == "acquire_p99") value = p99 = is_slow ? 10 * value : value;
        if (one.name == "throughput") value = throughput = is_slow ? value / 2 : value;
        if (one.is_pooled()) value = one.summary == summary_kind::total ? throughput : p99;
        b.values.push_back(value);
      }
      b.latencies = {
          {p99 / 2, 0.9 * throughput}, {0.8 * p99, 0.085 * throughput}, {p99, 0.015 * throughput}};
      b.control =
          1000 * (1 + (candidate ? s.control_effect : 0)) * std::exp(random.normal(0, 0.01));
      return b;
    }
  };

  conclusion run(stats::random_source& random) const {
    runs all;
    std::vector<block> before;
    while (before.size() < stored) {
      all.restart(*this, random);
      before.push_back(all.next(*this, random, false));
    }
    session s(metrics, before);
    if (is_quick) s.prefer_speed();
    const std::string order = order_of_sides(random.next(), most_pairs);
    while (s.wants_more()) {
      if (!s.is_round_open()) all.restart(*this, random);
      if (stored > 0) {
        s.add(all.next(*this, random, true));
      } else {
        s.add(one_pair(all, random, order[s.pairs()]));
      }
    }
    return s.conclude();
  }

  pair one_pair(runs& all, stats::random_source& random, char first) const {
    pair p;
    if (first == 'b') p.baseline = all.next(*this, random, false);
    p.candidate = all.next(*this, random, true);
    if (first == 'c') p.baseline = all.next(*this, random, false);
    return p;
  }
  pair one_pair(stats::random_source& random) const {
    runs all;
    return one_pair(all, random, 'b');
  }

  std::vector<conclusion> sessions(int n, std::uint64_t seed) const {
    stats::random_source random(seed);
    std::vector<conclusion> all;
    while (n-- > 0) all.push_back(run(random));
    return all;
  }

  int count(decision wanted, int n, std::uint64_t seed = 7) const {
    return static_cast<int>(std::ranges::count(sessions(n, seed), wanted, &conclusion::how));
  }
};

// All metrics, as the gate compares them by default.
inline simulation whole_gate(double spread, double block_seconds) {
  return {.of = normal(spread), .metrics = known_metrics(true), .block_seconds = block_seconds};
}

}  // namespace lockmark::gate
