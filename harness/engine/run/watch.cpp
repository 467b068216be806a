#include "harness/engine/run/watch.hpp"

#include <algorithm>
#include <utility>

#include "harness/engine/run/run_job.hpp"
#include "harness/job/faults/schedule.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

constexpr duration live_every = 1s;
constexpr duration server_every = 5s;
constexpr duration server_within = 2s;
constexpr duration look_at_resource_every = 250ms;
constexpr duration sampled_call = 2ms;
constexpr duration sampled_stall = 50ms;
constexpr duration look_for_slow_calls_every = 250ms;

bool has_sources_of(const server_counters& reading, const server_counters& other) {
  return std::ranges::all_of(other, [&reading](const auto& entry) {
    if (!entry.first.starts_with(source_prefix)) return true;
    const auto same = reading.find(entry.first);
    return same != reading.end() && same->second <= entry.second + start_tolerance_s;
  });
}

}  // namespace

watch::watch(const setup& s, loop& l, collector& g, const faults::schedule& planned,
             driver_calls& calls)
    : setup_(s),
      loop_(l),
      collector_(g),
      faults_(planned),
      calls_(calls),
      background_(l),
      over_(l),
      resource_over_(l) {}

void watch::begin(time_point went, server_counters before, resource_meter& resources) {
  went_ = granted_before_at_ = live_at_ = resource_replied_at_ = went;
  server_before_ = std::move(before);
  if (setup_.on_live || resources.has_levels()) background_.spawn(count_on_server(resources));
  if (setup_.resource.rows != nullptr && !setup_.resource.shares_server)
    background_.spawn(watch_resource());
}

void watch::begin_window(const result& known) {
  known_ = &known;
  live_at_ = loop_.now();
}

task<void> watch::end() {
  counting_ = false;
  over_.set();
  resource_over_.set();
  co_await background_.join();
}

// Samples cost the server some time, so they are taken only if there is a wait to explain.
bool watch::has_slow_calls() const {
  const auto is_slow = [this](series s) {
    const stats::histogram& times = collector_.totals()[s];
    return !times.empty() &&
           (times.mean_ns() > static_cast<double>((sampled_call + setup_.job.rtt).count()) ||
            times.max_ns() > (sampled_stall + setup_.job.rtt).count());
  };
  return setup_.job.faults.empty() && (is_slow(series::service) || is_slow(series::release));
}

task<bool> watch::pause_sampling(duration length, time_point until) {
  co_await over_.wait_until(std::min(until, loop_.now() + length));
  co_return counting_&& loop_.now() < until;
}

task<void> watch::wait_for_reading(time_point until) {
  while (counting_ && loop_.now() < until && !has_slow_calls()) {
    co_await over_.wait_until(std::min(until, loop_.now() + look_for_slow_calls_every));
  }
  if (!counting_ || loop_.now() >= until) co_return;
  const driver::sample_pause pause = [this, until](duration d) { return pause_sampling(d, until); };
  // The first samples also stand for the slow calls that led to them.
  const time_point since = std::max(sampled_until_.value_or(went_), loop_.now() - server_every);
  try {
    const server_counters per_s = co_await setup_.behind.sample_waits(loop_, pause);
    for (const auto& [name, us] : per_s) {
      sampled_[name] +=
          static_cast<std::uint64_t>(static_cast<double>(us) * to_seconds(loop_.now() - since));
    }
    sampled_until_ = loop_.now();
  } catch (const std::exception&) {
    sampled_until_ = until;  // only the evidence is lost
  }
  if (counting_) co_await over_.wait_until(until);
}

// The first reading is in the warm-up, where it cannot disturb a short measurement.
task<void> watch::count_on_server(resource_meter& resources) {
  const duration warmup = setup_.job.warmup;
  duration pause = warmup > duration{} ? std::min<duration>(warmup / 2, 1s) : 1s;
  while (counting_) {
    co_await wait_for_reading(loop_.now() + std::exchange(pause, server_every));
    if (!counting_) break;
    server_counters after;
    try {
      const time_point by = loop_.now() + server_within;
      after = co_await calls_.wait_for(setup_.behind.counters(loop_, by), by, "counters");
    } catch (const stuck_call&) {
      break;  // the end of the run will meet it again
    } catch (const std::exception&) {
      continue;  // the run itself finds out whether its server is lost
    }
    resources.see(after);
    // A short run would otherwise export mostly lockmark's own commands, which its result omits.
    if (readings_++ > 0) server_ = grown(server_before_, after);
  }
}

void watch::note_writes(const write_tally& endings) {
  have_writes_failed_ |= endings.unsuccessful() > 0;
  if (endings.successful() == 0) return;
  resource_replied_at_ = loop_.now();
  have_writes_failed_ = is_resource_silent_ = false;
}

// Writes also stop if the lock is stuck or the rows are busy, so this asks the server itself.
task<void> watch::watch_resource() {
  const duration suspect_after = setup_.job.give_up_after / 2;
  const duration timeout = std::clamp<duration>(suspect_after, 1s, 4s) + 8 * setup_.job.rtt;
  while (counting_) {
    co_await resource_over_.wait_until(loop_.now() + look_at_resource_every);
    const bool is_in_use = have_writes_failed_ || collector_.sum(&gauges::in_flight) > 0;
    if (!counting_ || !is_in_use || loop_.now() - resource_replied_at_ < suspect_after) continue;
    const time_point asked_at = loop_.now();
    const time_point by = asked_at + timeout;
    try {
      co_await calls_.wait_for(setup_.resource.rows->identify(loop_, by), by, "identify");
      resource_replied_at_ = loop_.now();
      have_writes_failed_ = is_resource_silent_ = false;
    } catch (const stuck_call&) {
      break;  // the end of the run will meet it again
    } catch (const std::exception&) {
      // An idle load has not asked for a reply since the last one.
      if (resource_replied_at_ > asked_at || std::exchange(is_resource_silent_, true)) continue;
      resource_replied_at_ = std::max(resource_replied_at_, asked_at - suspect_after);
    }
  }
}

bool watch::resource_is_lost() const {
  return is_resource_silent_ && loop_.now() - resource_replied_at_ > setup_.job.give_up_after;
}

duration watch::server_silent() const {
  const std::int64_t reached_ns = std::max(collector_.latest(&gauges::reached_ns), to_ns(went_));
  if (collector_.latest(&gauges::failed_ns) <= reached_ns) return duration::zero();
  return loop_.now() - from_ns(reached_ns);
}

bool watch::server_is_silent_for(duration limit) const {
  constexpr int conclusive_failures = 5;
  const bool is_conclusive = silence_.failures >= conclusive_failures;
  return server_silent() > limit + (is_conclusive ? duration{} : silence_.idle);
}

void watch::note_requests() {
  const duration passed = loop_.now() - std::max(went_, std::exchange(looked_at_, loop_.now()));
  const std::int64_t reached_ns = collector_.latest(&gauges::reached_ns);
  const std::int64_t failed_ns = collector_.latest(&gauges::failed_ns);
  if (reached_ns != silence_.reached_ns) {
    silence_ = {reached_ns, failed_ns};
  } else if (std::exchange(silence_.failed_ns, failed_ns) != failed_ns) {
    ++silence_.failures;
  } else if (collector_.sum(&gauges::in_flight) == 0) {
    silence_.idle += passed;
  }
}

void watch::look(phase now, double elapsed_s, double fraction) {
  if (now == phase::warming_up || now == phase::measuring) note_requests();
  if (setup_.on_progress) show_progress(now, elapsed_s, fraction);
  if (setup_.on_live && known_ != nullptr && loop_.now() - live_at_ >= live_every) show_live(now);
}

void watch::show_progress(phase now, double elapsed_s, double fraction) {
  progress p;
  p.now = now;
  p.elapsed_s = elapsed_s;
  p.attempts = collector_.sum(&gauges::counted);
  p.connected = collector_.sum(&gauges::connected);
  p.clients = static_cast<std::int64_t>(setup_.job.clients_in_all());
  p.in_flight = collector_.sum(&gauges::in_flight);
  p.violations = collector_.history().violations_so_far();
  p.server_silent_s = went_ == time_point{} ? 0 : to_seconds(server_silent());
  p.fraction = fraction;
  if (fraction > 0) p.remaining_s = elapsed_s * (1 - fraction) / fraction;
  const std::int64_t granted = collector_.sum(&gauges::granted);
  const double since_s = to_seconds(loop_.now() - granted_before_at_);
  if (since_s > 0) p.tps = static_cast<double>(granted - granted_before_) / since_s;
  granted_before_ = granted;
  granted_before_at_ = loop_.now();
  if (const timeline_point* last = collector_.last_point(); last && last->attempts > 0) {
    p.has_point = true;
    p.success_rate = static_cast<double>(last->successful) /
                     static_cast<double>(last->granted + last->not_granted);
    if (last->committed) p.tps = static_cast<double>(*last->committed) / last->length_s;
    p.response_p50 = last->latency_p50;
    p.response_p99 = last->latency_p99;
  }
  setup_.on_progress(p);
}

void watch::show_live(phase now) {
  live_at_ += live_every;
  const findings found = collector_.found(setup_.job);
  live_view view{
      .known = *known_, .totals = collector_.totals(), .found = found, .server = server_};
  view.now = now;
  view.in_flight = collector_.sum(&gauges::in_flight);
  view.holding = collector_.sum(&gauges::holding);
  view.offered_per_s = offered_per_s(setup_.job);
  if (setup_.job.has_timeline() || setup_.pacer != nullptr) {
    const timeline_point* const last = collector_.last_point();
    view.offered_per_s =
        last == nullptr ? 0 : static_cast<double>(last->scheduled) / last->length_s;
  }
  view.server_silent_s = to_seconds(server_silent());
  view.faults = faults_.active();
  setup_.on_live(view);
}

server_counters grown(const server_counters& before, const server_counters& after) {
  server_counters all;
  if (!has_sources_of(before, after) || !has_sources_of(after, before)) return all;
  for (const auto& [name, value] : after) {
    if (name.starts_with(level_prefix) || name.starts_with(late_prefix) ||
        name.starts_with(source_prefix))
      continue;
    const auto was = before.find(name);
    if (name.starts_with(last_value_prefix)) {
      all[name] = value;
    } else if (was != before.end()) {
      if (value >= was->second) all[name] = value - was->second;
    } else if (!before.empty() && (name.starts_with("cmd.") || is_work_of_other_clients(name))) {
      all[name] = value;  // Redis lists a command from its first call on
    }
  }
  return all;
}

}  // namespace lockmark::run
