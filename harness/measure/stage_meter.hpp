// The results of each load stage, and the time that the lock needs to recover from a spike.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "harness/base/stats/censored.hpp"
#include "harness/job/stages.hpp"
#include "harness/measure/pacer.hpp"

namespace lockmark::run {

struct stage_result {
  config::load_stage offered;
  std::int64_t attempts = 0;  // that were due during the stage
  std::int64_t granted = 0;   // of those attempts
  std::uint64_t dropped = 0;
  double tps = 0;  // grants during the stage, whenever they were due
  // Response times. A percentile is missing if there are too few attempts.
  std::optional<stats::quantile_ns> p50;
  std::optional<stats::quantile_ns> p99;
  std::optional<std::int64_t> granted_p50_ns;

  // The stage has a constant rate, at most two thirds of the preceding peak, and there was a
  // comparable stage before that peak.
  bool follows_spike = false;
  // The time until response times were back to normal, if that happened during the stage.
  std::optional<duration> recovery;
};

class stage_meter {
 public:
  // For the recovery time, an attempt that was not granted weighs as much as one that took `wait`.
  stage_meter(const std::vector<config::load_stage>& stages, duration wait);

  // For a paced run: the rate changes now. A rate of 0 ends the current stage.
  void change_rate(duration now, double per_s);

  void see(const finished_attempt& attempt, bool counts_for_tps = true);
  void count_dropped(duration at, std::uint64_t count);

  // The stages that started before `end`.
  std::vector<stage_result> results(duration end) const;

 private:
  struct stage {
    config::load_stage offered;
    stats::histogram responses{2};
    std::int64_t failed = 0;
    stats::failed_times failures{.digits = 2};
    std::int64_t grants_during = 0;
    std::uint64_t dropped = 0;
  };
  // The attempts that were due in a short period.
  struct bin {
    std::int64_t attempts = 0;
    double sum_ns = 0;
  };

  stage* started_by(duration at);
  const stage* before_spike(std::size_t index) const;
  std::optional<duration> recovery_of(const config::load_stage& after, const stage& before) const;

  std::vector<stage> stages_;
  duration wait_;
  duration bin_length_{};
  std::vector<bin> bins_;  // empty in a paced run
};

}  // namespace lockmark::run
