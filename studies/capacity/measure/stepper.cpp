#include "studies/capacity/measure/stepper.hpp"

#include <utility>

#include "studies/capacity/model/observed.hpp"

namespace lockmark::capacity {
namespace {

// Finished attempts are reported with a delay.
constexpr std::int64_t reporting_delay_ns = 150'000'000;
// The lag of the load generator is reported twice per second.
constexpr std::int64_t interval_delay_ns = 700'000'000;
// In addition to the wait timeout. A server that is still busy then affects the next step.
constexpr std::int64_t longest_pause_ns = 5'000'000'000;

}  // namespace

stepper::stepper(rate_search& search, std::vector<objective> objectives, std::int64_t wait_ns,
                 listener on_step, host_sampler sample_host)
    : search_(&search),
      objectives_(std::move(objectives)),
      wait_ns_(wait_ns),
      on_step_(std::move(on_step)),
      sample_host_(std::move(sample_host)),
      step_(search.next().value_or(probe{})) {}

std::optional<probe> stepper::next_step() {
  if (const std::optional<probe> next = search_->next()) return next;
  if (on_end_) after_search_ = std::exchange(on_end_, {})();
  if (after_search_.empty()) return std::nullopt;
  const probe next = after_search_.front();
  after_search_.erase(after_search_.begin());
  return next;
}

std::optional<double> stepper::rate(std::int64_t now_ns, bool idle) {
  if (on_start_) std::exchange(on_start_, {})();
  if (!meter_) {
    const std::optional<probe> next = next_step();
    if (!next) return std::nullopt;
    step_ = *next;
    started_ns_ = now_ns;
    if (sample_host_) host_before_ = sample_host_();
    meter_.emplace(step_, now_ns, objectives_, wait_ns_);
  }
  if (!paused_ns_) {
    if (meter_->needs_load(now_ns, decided_ns_)) return step_.rate_per_s;
    paused_ns_ = now_ns;
    busy_ns_ = now_ns;
  }
  if (!idle) busy_ns_ = now_ns;
  const bool lacks_noise = meter_->awaits_interval() && now_ns - *paused_ns_ < interval_delay_ns;
  if ((now_ns - busy_ns_ >= reporting_delay_ns && !lacks_noise) ||
      now_ns - *paused_ns_ >= wait_ns_ + longest_pause_ns) {
    report(*meter_, now_ns);
    meter_.reset();
    paused_ns_.reset();
  }
  return 0;
}

void stepper::report(const step_meter& meter, std::int64_t now_ns) {
  observation o = meter.observed();
  probed p;
  p.what = step_;
  p.started_s = static_cast<double>(started_ns_) / 1e9;
  p.noise = meter.noise();
  if (sample_host_ && host_before_.steal_ticks)
    p.noise.steal_share = run::steal_share(host_before_, sample_host_());
  p.found = meter.result(o, p.noise.steal_share.value_or(0));
  if (step_.is_closing) search_->add_closing_step(step_, p.found);
  p.verdict = search_->tell(p.found, static_cast<double>(now_ns - started_ns_) / 1e9);
  p.quantiles = o.quantiles;
  p.mean_wait_s = bound_mean_wait_s({o.against.data(), 1}, doubt_shown);
  p.granted_per_s = o.granted_per_s;
  p.service_s = meter.service_s();
  p.tail_s = meter.tail_s(1);
  p.far_tail_s = meter.tail_s(0.5);
  p.release_s = meter.release_s();
  p.stalls = meter.stalls();
  p.harness_to_blame = p.found.disturbed && !lies_within(p.found);
  on_step_(std::move(p), std::move(o));
}

void stepper::see(const run::finished_attempt& attempt) {
  if (meter_) meter_->see(attempt);
}

void stepper::see(const run::interval& measured, std::int64_t at_ns) {
  if (meter_) meter_->see(measured, at_ns);
}

}  // namespace lockmark::capacity
