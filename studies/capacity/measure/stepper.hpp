// Runs the steps of a rate search within one connected run. The load pauses between steps until
// the queue is empty, so that one step does not affect the next.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "harness/measure/host/host.hpp"
#include "studies/capacity/measure/step_meter.hpp"
#include "studies/capacity/search/probed.hpp"

namespace lockmark::capacity {

class stepper final : public run::pacer {
 public:
  using listener = std::function<void(probed, observation)>;
  using host_sampler = std::function<run::host_sample()>;

  // REQUIRES: `search` has a next step, and outlives this object.
  // `sample_host` reads the load generator's host. Without it, steps report no CPU steal.
  stepper(rate_search& search, std::vector<objective> objectives, std::int64_t wait_ns,
          listener on_step, host_sampler sample_host = {});

  // `f` is called once the run is ready, before its first step.
  void on_start(std::function<void()> f) { on_start_ = std::move(f); }
  // `f` is called once the search has ended, and returns its closing steps.
  void on_end(std::function<std::vector<probe>()> f) { on_end_ = std::move(f); }

  double warmup_rate() const override { return search_->warmup_per_s(); }
  std::optional<double> rate(std::int64_t now_ns, bool idle) override;
  void see(const run::finished_attempt& attempt) override;
  void see(const run::interval& measured, std::int64_t at_ns) override;
  void see_decided(std::int64_t until_ns) override { decided_ns_ = until_ns; }

 private:
  std::optional<probe> next_step();
  void report(const step_meter& meter, std::int64_t now_ns);

  rate_search* search_;
  std::vector<objective> objectives_;
  std::int64_t wait_ns_;
  listener on_step_;
  std::function<void()> on_start_;
  std::function<std::vector<probe>()> on_end_;
  std::vector<probe> after_search_;
  host_sampler sample_host_;
  run::host_sample host_before_;
  probe step_;
  std::optional<step_meter> meter_;  // empty between steps
  std::int64_t started_ns_ = 0;
  std::int64_t decided_ns_ = INT64_MAX;
  std::optional<std::int64_t> paused_ns_;
  std::int64_t busy_ns_ = 0;  // when an attempt was last in progress during the pause
};

}  // namespace lockmark::capacity
