#include "studies/audit/stage/lifetime.hpp"

#include <algorithm>

#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// Up to `elapsed` of the time had passed when it was read. Configured times are round numbers.
duration rounded_lifetime(duration left, duration elapsed) {
  if (left == duration::max()) return left;
  for (const duration unit : {1000ms, 100ms}) {
    const duration round = (left + unit - duration{1}) / unit * unit;
    if (round <= left + elapsed + 1ms) return round;
  }
  return left;
}

// The lock's keys are those that its release removes. Others may be counters or signals.
task<void> watch_one_hold(stage& s, duration lease, lifetime& found) {
  const party holder = co_await s.join({.lease = lease, .is_victim = true});
  const grant got = co_await holder.take();
  if (s.about().client.reports_validity && got.valid_until != never)
    found.promised = got.valid_until - s.l().now();
  const key_expiries held = co_await holder.network().read_expiries(s.in(1s));
  const duration elapsed = s.l().now() - holder.last_call().record.began;
  co_await holder.give_up();
  const key_expiries released = co_await holder.network().read_expiries(s.in(1s));
  found.shown = holder.network().session_timeout();
  for (const auto& [key, left] : held) {
    if (released.contains(key)) continue;
    found.shown = std::max(found.shown.value_or(0s), rounded_lifetime(left, elapsed));
  }
}

}  // namespace

task<void> read_lifetime(bench& on, pace timing, lifetime& found) {
  const duration lease = lease_at(on.about(), timing);
  found.asked = lives_by_session(on.about()) ? session_timeout_for(on.about(), lease) : lease;
  const stage::script play = [lease, &found](stage& s) { return watch_one_hold(s, lease, found); };
  stage s(on);
  co_await s.play(play);
}

std::optional<duration> own_lifetime(const lifetime& brief, const lifetime& lasting) {
  constexpr duration accuracy = 500ms;
  if (!brief.shown || !lasting.shown || *brief.shown == duration::max()) return std::nullopt;
  if (lasting.promised - accuracy > *lasting.shown || *brief.shown < accuracy / 2)
    return std::nullopt;
  const auto is_near = [accuracy](duration a, duration b) {
    return std::chrono::abs(a - b) < accuracy;
  };
  const bool is_constant = is_near(*brief.shown, *lasting.shown);
  const bool is_minimum = is_near(*lasting.shown, lasting.asked) && *brief.shown > brief.asked + 1s;
  return is_constant || is_minimum ? brief.shown : std::nullopt;
}

}  // namespace lockmark::audit
