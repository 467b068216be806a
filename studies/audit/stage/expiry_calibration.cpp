// Finds out how and when an external client's lock ends by itself.
#include <fmt/format.h>

#include <algorithm>

#include "harness/job/values/quantity.hpp"
#include "studies/audit/model/holds.hpp"
#include "studies/audit/stage/calibration.hpp"
#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

// Whether the lifetime of this lock is its session timeout rather than its lease.
bool lives_by_session(const subject& s) {
  return s.has(feature::session_timeout) && !s.has(feature::lease);
}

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

// Acquires and releases a lock with the times of this pace.
task<void> read_lifetime(bench& on, pace timing, lifetime& found) {
  const duration lease = lease_at(on.about(), timing);
  found.asked = lives_by_session(on.about()) ? session_timeout_for(on.about(), lease) : lease;
  const stage::script play = [lease, &found](stage& s) { return watch_one_hold(s, lease, found); };
  stage s(on);
  co_await s.play(play);
}

// The renewals of a watchdog are requests that no call explains.
task<void> watch_live_holder(stage& s, bool& seems_to_renew) {
  const party holder = co_await s.join(s.short_lived_victim());
  const party other = co_await s.join_rival(s.short_lived());
  co_await holder.take();
  const call_record taken = holder.last_call().record;
  const duration lease = holder.lease();
  const bool is_taken_over = co_await other.tries_for(lease * 5 / 4, lease / 4);
  const auto is_unrequested = [&](const request_record& r) {
    const bool is_for_lock = r.key || (s.about().has_unknown_keys && s.has(feature::lease));
    return r.process == taken.process && r.at > taken.ended + lease / 10 && is_for_lock;
  };
  seems_to_renew =
      !is_taken_over && std::ranges::any_of(s.history_so_far().requests, is_unrequested);
  const duration lasted = is_taken_over ? other.last_call().record.ended - taken.began : lease;
  const bool is_early =
      s.has(feature::lease) && lasted > lease / 4 && lasted < lease - lease_margin(s.contract());
  s.run().calibrated().early_expiry = is_early ? to_seconds(lasted) / to_seconds(lease) : 0;
  if (is_taken_over && !s.about().can_expire() &&
      other.last_call().record.ended > taken.began + lease * 3 / 4) {
    notice_feature(s.run(), feature::lease, "lease", "its lock expires after the lease");
  }
}

enum class takeover : std::uint8_t { unknown, none, at_once, later };

struct dead_holder {
  takeover replaced = takeover::unknown;
  duration after{};
};

task<void> watch_dead_holder(stage& s, bool waits, dead_holder& seen) {
  const party holder = co_await s.join(s.short_lived_victim());
  const party other = co_await s.join_rival(s.short_lived());
  co_await holder.take();
  holder.kill();
  const time_point killed = s.l().now();
  const duration within = s.until_freed() + (waits ? other.lease() : 0s);
  const bool has_it = co_await other.tries_for(waits ? 0s : within, waits ? within : 1s);
  if (!has_it && other.is_busy())
    co_await other.finish(other.state().last_call, waits ? within : 0s);
  seen.after = s.l().now() - killed;
  seen.replaced = !other.last_call().succeeded()   ? takeover::none
                  : seen.after < other.lease() / 2 ? takeover::at_once
                                                   : takeover::later;
}

task<void> calibrate_live_holder(bench& on, bool& seems_to_renew) {
  const stage::script play = [&seems_to_renew](stage& s) {
    return watch_live_holder(s, seems_to_renew);
  };
  if (!on.about().renews_itself) co_await play_twice(on, play);
}

task<void> calibrate_dead_holder(bench& on, bool waits, dead_holder& seen) {
  const stage::script play = [waits, &seen](stage& s) { return watch_dead_holder(s, waits, seen); };
  co_await play_twice(on, play);
}

// This feature excuses two holders after a lost connection, so a wrong declaration hides bugs.
task<void> verify_connection_bound(bench& on) {
  subject& lock = on.calibrated();
  const bool has_both = lock.has(feature::session_bound) && lock.has(feature::lease);
  if (!has_both || lock.has(feature::session_timeout)) co_return;
  dead_holder again;
  co_await calibrate_dead_holder(on, false, again);
  if (again.replaced != takeover::later) co_return;
  lock.kind.has = lock.kind.has.without(feature::session_bound);
  on.remark(
      "the adapter declares \"session-bound\", but its lock outlives its process until the lease "
      "ends; the audit ignores that feature, so remove it from the adapter");
}

struct expiry_evidence {
  bool seems_to_renew = false;
  dead_holder dead{};
  lifetime brief{};
  lifetime lasting{};
};

task<expiry_evidence> watch_holders(bench& on) {
  expiry_evidence seen;
  scope all{on.l()};
  all.spawn(calibrate_live_holder(on, seen.seems_to_renew));
  all.spawn(calibrate_dead_holder(on, false, seen.dead));
  if (on.about().can_expire() && on.about().own_lease == duration{}) {
    all.spawn(read_lifetime(on, pace::expiring, seen.brief));
    all.spawn(read_lifetime(on, pace::lasting, seen.lasting));
  }
  co_await all.join();
  co_return seen;
}

// Returns whether the lock has a time of its own. A key's expiry may only collect garbage, so it
// does not count if the dead holder was replaced much sooner.
bool learn_own_lifetime(bench& on, const expiry_evidence& seen) {
  const std::optional<duration> own = own_lifetime(seen.brief, seen.lasting);
  if (!own || (seen.dead.replaced != takeover::none && seen.dead.after < *own * 3 / 5))
    return false;
  const bool is_session = lives_by_session(on.about());
  (is_session ? adopt_own_session_timeout : adopt_own_lease)(on.calibrated(), *own);
  const duration asked = *own == seen.brief.asked ? seen.lasting.asked : seen.brief.asked;
  on.remark(fmt::format(
      "the server shows a {} of {} when the audit asks for {}, so the audit uses that time; if the "
      "library has a setting for it, the adapter or the library ignores that setting",
      is_session ? "session timeout" : "lease", config::print_duration(*own),
      config::print_duration(asked)));
  return true;
}

task<void> verify_declared_lease(bench& on) {
  lifetime seen;
  if (!on.about().has(feature::session_timeout)) co_await read_lifetime(on, pace::lasting, seen);
  std::string text =
      "the adapter declares a fixed lease of " + config::print_duration(on.about().own_lease);
  if (seen.shown == duration::max()) {
    text += ", but the server shows that the lock's key has no expiry";
  } else if (seen.shown && std::chrono::abs(*seen.shown - seen.asked) > 500ms) {
    text += fmt::format(
        ", but the server shows {}; if every lock lasts that long, correct setup.fixed_lease",
        config::print_duration(*seen.shown));
    // A key can outlive its lease, but not the other way round.
    if (*seen.shown < seen.asked) on.abort(text);
  }
  on.remark(text);
}

std::string why_nobody_takes_over(const subject& s, const lifetime& seen) {
  if (s.own_lease > duration{}) return "check the fixed lease";
  if (seen.shown == duration::max()) return "the server shows that the lock's key has no expiry";
  if (seen.shown && *seen.shown > seen.asked + 1s) {
    return fmt::format("the server shows an expiry after {} instead of {}",
                       config::print_duration(*seen.shown), config::print_duration(seen.asked));
  }
  return "check that the adapter passes the lease and the session timeout to the library, or "
         "declare the library's own lease with setup.fixed_lease";
}

task<void> try_takeover_by_waiting(bench& on, lifetime shown) {
  subject& lock = on.calibrated();
  dead_holder dead;
  co_await calibrate_dead_holder(on, true, dead);
  lock.takes_over_by_waiting =
      dead.replaced == takeover::later || dead.replaced == takeover::at_once;
  lock.cannot_take_over =
      dead.replaced == takeover::none && (lock.can_expire() || lock.has(feature::session_bound));
  if (!lock.cannot_take_over) co_return;
  on.remark(
      "no client took over from a dead holder, so the cases that depend on that were skipped; " +
      why_nobody_takes_over(lock, shown));
}

}  // namespace

task<void> calibrate_expiry(bench& on) {
  subject& lock = on.calibrated();
  if (!lock.is_external || lock.in_process || !has_rival(lock) || !lock.false_grant.empty())
    co_return;
  if (lock.own_lease > duration{}) co_await verify_declared_lease(on);
  if (lock.expires_late()) co_return;
  expiry_evidence seen = co_await watch_holders(on);
  if (learn_own_lifetime(on, seen)) {
    if (lock.expires_late()) co_return;
    seen = co_await watch_holders(on);
  }
  if (seen.brief.shown && *seen.brief.shown < seen.brief.asked / 2) {
    on.remark(fmt::format(
        "the server shows an expiry after {} instead of {}; if the library has a fixed lease, "
        "declare it with setup.fixed_lease",
        config::print_duration(*seen.brief.shown), config::print_duration(seen.brief.asked)));
  }
  if (seen.dead.replaced == takeover::none) co_await try_takeover_by_waiting(on, seen.brief);
  // If a dead holder keeps the lock too, the live one's requests were not what kept it.
  if (seen.seems_to_renew && !lock.cannot_take_over) {
    lock.renews_itself = true;
    notice_feature(on, feature::lease, "watchdog", "it sends renewals that nobody requested");
  }
  if (seen.dead.replaced == takeover::at_once && !lock.has(feature::session_bound) &&
      !lock.can_expire()) {
    notice_feature(on, feature::session_bound, "session-bound", "its lock ends with its process");
  }
  if (seen.dead.replaced == takeover::later) co_await verify_connection_bound(on);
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
