// Paces a run that offers one rate for one step, and then waits for the attempts that remain.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "studies/capacity/measure/step_meter.hpp"

namespace lockmark::capacity {

class single_step final : public run::pacer {
 public:
  single_step(const probe& step, const std::vector<objective>& objectives, std::int64_t wait_ns)
      : rate_per_s_(step.rate_per_s), wait_ns_(wait_ns), meter_(step, 0, objectives, wait_ns) {}

  double warmup_rate() const override { return rate_per_s_; }

  std::optional<double> rate(std::int64_t now_ns, bool idle) override {
    constexpr std::int64_t reporting_delay_ns = 700'000'000;
    if (!stopped_ns_) {
      if (meter_.needs_load(now_ns, decided_ns_)) return rate_per_s_;
      stopped_ns_ = now_ns;
    }
    if (now_ns - *stopped_ns_ < reporting_delay_ns + (idle ? 0 : wait_ns_)) return 0;
    return std::nullopt;
  }

  void see(const run::finished_attempt& attempt) override { meter_.see(attempt); }
  void see(const run::interval& measured, std::int64_t at_ns) override {
    meter_.see(measured, at_ns);
  }
  void see_decided(std::int64_t until_ns) override { decided_ns_ = until_ns; }

  const step_meter& meter() const { return meter_; }

 private:
  double rate_per_s_;
  std::int64_t wait_ns_;
  step_meter meter_;
  std::int64_t decided_ns_ = INT64_MAX;
  std::optional<std::int64_t> stopped_ns_;
};

}  // namespace lockmark::capacity
