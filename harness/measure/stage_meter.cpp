#include "harness/measure/stage_meter.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

#include "harness/base/stats/confidence.hpp"

namespace lockmark::run {
namespace {

constexpr duration shortest_bin = std::chrono::milliseconds{100};
constexpr std::int64_t max_bins = 20'000;
// Response times must stay normal for this many bins to count as recovered.
constexpr std::size_t calm_bins = 10;
constexpr double spike_factor = 1.5;
constexpr duration open_ended = std::chrono::hours{24 * 365};

double peak_of(const config::load_stage& s) {
  return std::max(s.from_per_s, s.to_per_s);
}

}  // namespace

stage_meter::stage_meter(const std::vector<config::load_stage>& stages, duration wait)
    : wait_(wait) {
  for (const config::load_stage& s : stages) stages_.push_back({.offered = s});
  if (stages.empty()) return;
  const duration total = stages.back().start + stages.back().length;
  bin_length_ = std::max(shortest_bin, total / max_bins);
  bins_.resize(static_cast<std::size_t>(total / bin_length_) + 1);
}

void stage_meter::change_rate(duration now, double per_s) {
  if (!stages_.empty() && stages_.back().offered.length == open_ended) {
    stages_.back().offered.length = now - stages_.back().offered.start;
  }
  if (per_s <= 0) return;
  stages_.push_back(
      {.offered = {.start = now, .length = open_ended, .from_per_s = per_s, .to_per_s = per_s}});
}

stage_meter::stage* stage_meter::started_by(duration at) {
  const auto next =
      std::ranges::upper_bound(stages_, at, {}, [](const stage& s) { return s.offered.start; });
  return next == stages_.begin() ? nullptr : &*std::prev(next);
}

void stage_meter::see(const finished_attempt& attempt, bool counts_for_tps) {
  const duration due{attempt.due_ns};
  stage* const own = started_by(due);
  if (own == nullptr) return;
  if (attempt.granted) {
    own->responses.record(attempt.took_ns, attempt.count);
    const duration granted = due + duration{std::max<std::int64_t>(attempt.took_ns, 0)};
    stage& during = *started_by(granted);
    if (counts_for_tps && granted < during.offered.start + during.offered.length) {
      during.grants_during += attempt.count;
    }
  } else {
    own->failed += attempt.count;
    // An attempt that never left the backlog has no time.
    if (attempt.took_ns > 0 || attempt.refused) {
      own->failures.record(attempt.took_ns, attempt.refused, attempt.count);
    }
  }
  if (bins_.empty()) return;
  bin& b = bins_[std::min(static_cast<std::size_t>(due / bin_length_), bins_.size() - 1)];
  b.attempts += attempt.count;
  const std::int64_t took_ns =
      attempt.granted ? attempt.took_ns : std::max(attempt.took_ns, wait_.count());
  b.sum_ns += static_cast<double>(took_ns) * static_cast<double>(attempt.count);
}

void stage_meter::count_dropped(duration at, std::uint64_t count) {
  if (stage* const own = started_by(at)) own->dropped += count;
}

// The last stage with a comparable rate before the spike that ends at stages_[index].
const stage_meter::stage* stage_meter::before_spike(std::size_t index) const {
  const config::load_stage& after = stages_[index].offered;
  if (bins_.empty() || after.from_per_s != after.to_per_s || after.to_per_s <= 0) return nullptr;
  for (std::size_t i = index; i-- > 0;) {
    if (peak_of(stages_[i].offered) >= spike_factor * after.to_per_s) continue;
    return i + 1 < index && !stages_[i].responses.empty() ? &stages_[i] : nullptr;
  }
  return nullptr;
}

// Normal means a mean response time of at most twice the mean before the spike, or its p99 if that
// is higher.
std::optional<duration> stage_meter::recovery_of(const config::load_stage& after,
                                                 const stage& before) const {
  const double normal_ns = std::max(2 * before.responses.mean_ns(),
                                    static_cast<double>(before.responses.value_at_quantile(0.99)));
  const auto first = static_cast<std::size_t>(after.start / bin_length_);
  const auto end = static_cast<std::size_t>((after.start + after.length) / bin_length_);
  const std::size_t needed = std::clamp<std::size_t>((end - first) / 2, 1, calm_bins);
  std::size_t calm_since = first;
  for (std::size_t b = first; b < end; ++b) {
    if (bins_[b].sum_ns > normal_ns * static_cast<double>(bins_[b].attempts)) {
      calm_since = b + 1;
    } else if (bins_[b].attempts > 0 && b + 1 - calm_since >= needed) {
      return static_cast<std::int64_t>(calm_since - first) * bin_length_;
    }
  }
  return std::nullopt;
}

std::vector<stage_result> stage_meter::results(duration end) const {
  std::vector<stage_result> all;
  for (std::size_t i = 0; i < stages_.size() && stages_[i].offered.start < end; ++i) {
    const stage& s = stages_[i];
    const stats::attempts responses{.granted = s.responses,
                                    .censored = s.failed + static_cast<std::int64_t>(s.dropped),
                                    .failed = &s.failures};
    stage_result& r = all.emplace_back();
    r.offered = s.offered;
    if (const duration ran = end - s.offered.start; ran < s.offered.length) {
      const double share = std::chrono::duration<double>(ran) / s.offered.length;
      r.offered.to_per_s = std::lerp(s.offered.from_per_s, s.offered.to_per_s, share);
      r.offered.to_clients =
          std::round(std::lerp(s.offered.from_clients, s.offered.to_clients, share));
      r.offered.length = ran;
    }
    r.attempts = s.responses.count() + s.failed;
    r.granted = s.responses.count();
    r.dropped = s.dropped;
    r.tps = static_cast<double>(s.grants_during) /
            std::chrono::duration<double>(r.offered.length).count();
    // The grants of a stage that was cut short include those after the end of the window.
    if (r.offered.length < s.offered.length) r.tps = std::numeric_limits<double>::quiet_NaN();
    if (stats::is_supported(0.5, r.attempts)) r.p50 = responses.at_quantile(0.5);
    if (stats::is_supported(0.99, r.attempts)) r.p99 = responses.at_quantile(0.99);
    if (stats::is_supported(0.5, r.granted)) r.granted_p50_ns = s.responses.value_at_quantile(0.5);
    const stage* const before = before_spike(i);
    r.follows_spike = before != nullptr;
    if (before != nullptr) r.recovery = recovery_of(r.offered, *before);
  }
  return all;
}

}  // namespace lockmark::run
