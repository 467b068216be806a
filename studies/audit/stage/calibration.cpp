#include "studies/audit/stage/calibration.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "studies/audit/stage/grant_check.hpp"
#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

void notice_feature(stage& s, features added, const std::string& name, const std::string& sign) {
  lock_kind& kind = s.run().calibrated().kind;
  kind.has = kind.has | added;
  s.run().remark("the adapter does not declare \"" + name + "\", but " + sign +
                 "; the audit assumes that feature, so add it to the adapter");
}

struct first_cycle {
  bool has_started = false;
  bool has_acquired = false;
  std::string error{};  // the adapter's exception or its last words, with their line breaks
};

// Empty unless the adapter threw an exception or died.
std::string error_of(const call& c) {
  if (!c.crash.empty() || c.details.error.empty()) return c.crash;
  return fmt::format("the adapter's first {} failed without any fault:\n{}", name_of(c.record.what),
                     c.details.trace.empty() ? c.details.error : c.details.trace);
}

task<void> try_cycle(stage& s, first_cycle& seen) {
  seen.error.clear();
  const party only = co_await s.join({.clients = s.about().is_external ? 2U : 1U});
  seen.has_started = true;
  bool has_it = co_await only.tries_for(0s, 1s);
  // Only the first exception of its kind comes with a stack trace.
  const std::string first_error = error_of(only.last_call());
  if (!has_it && only.is_busy()) {
    co_await only.finish(only.state().last_call, s.about().tolerance);
    has_it = only.last_call().succeeded();
  }
  if (!has_it && !only.is_busy()) {
    has_it = co_await only.tries_for(first_error.empty() ? s.about().tolerance : 300ms, 1s);
  }
  if (!has_it) {
    seen.error = error_of(only.last_call());
    if (!seen.error.empty() && !first_error.empty()) seen.error = first_error;
    stage::give_up("acquire of a free lock returned: " + only.last_call().text());
  }
  seen.has_acquired = true;
  const grant got = only.last_call().granted();
  const call_ptr released = co_await only.release();
  seen.error = error_of(*released);
  if (!released->record.is_definite()) stage::give_up("release returned: " + released->text());
  if (!s.about().is_external) co_return;
  const auto& requests = s.history_so_far().requests;
  s.run().calibrated().bypasses_proxy = requests.empty() && !s.about().in_process;
  s.run().calibrated().hides_keys =
      std::ranges::none_of(requests, [](const request_record& r) { return r.key.has_value(); });
  if (got.token != 0 && !s.has(feature::fencing_token)) {
    notice_feature(s, feature::fencing_token, "fencing token", "acquire returns tokens");
  }
}

task<void> try_waiting(stage& s) {
  constexpr duration wait = 1s;
  const party holder = co_await s.join_rival();
  const party waiter = co_await s.join({.clients = 2});
  const party neighbor = waiter.other_client(1);
  co_await holder.take();
  const call_ptr waiting = waiter.start(operation::acquire, wait, s.about().tolerance);
  const call_ptr other = neighbor.start(operation::acquire, wait, s.about().tolerance, 2);
  const bool has_returned = co_await neighbor.finish(other, wait + s.about().tolerance);
  const call_record& first = waiting->record;
  const bool has_waited = !waiting->is_running() && first.ended - first.began > wait / 2;
  subject& lock = s.run().calibrated();
  lock.is_serial = !has_returned || (has_waited && other->record.ended >= first.ended);
  co_await waiter.finish(waiting, wait / 2);
  if (waiting->is_running() || has_waited) lock.kind.has = lock.kind.has | feature::server_wait;
  // A waiter that gives up at once never meant to wait. One that gives up later has a bug.
  if (first.was_kept_out() && first.ended - first.began < wait / 8 && s.has(feature::server_wait)) {
    lock.kind.has = lock.kind.has.without(feature::server_wait);
    s.run().remark(
        "the adapter declares \"server-side wait\", but acquire tries only once, so the audit "
        "repeats it; this is a bug if the library should wait, and otherwise the adapter must not "
        "declare that feature");
  }
  // The waiter has left before the holder does, unless it has no timeout.
  co_await waiter.finish(waiting, wait);
}

// The renewals of a watchdog are requests that no call explains.
task<void> watch_live_holder(stage& s) {
  const party holder = co_await s.join(s.short_lived_victim());
  const party other = co_await s.join_rival(s.short_lived());
  co_await holder.take();
  const call_record taken = holder.last_call().record;
  const duration lease = holder.lease();
  const bool is_taken_over = co_await other.tries_for(lease * 5 / 4, lease / 4);
  const auto unrequested =
      std::ranges::count_if(s.history_so_far().requests, [&](const request_record& r) {
        const bool is_for_lock = r.key || (s.about().hides_keys && s.has(feature::lease));
        return r.process == taken.process && r.at > taken.ended + lease / 10 && is_for_lock;
      });
  if (!is_taken_over && unrequested > 0) {
    s.run().calibrated().renews_itself = true;
    notice_feature(s, feature::lease, "watchdog", "it sends renewals that nobody requested");
  }
  if (is_taken_over && !s.about().can_expire() &&
      other.last_call().record.ended > taken.began + lease * 3 / 4) {
    notice_feature(s, feature::lease, "lease", "its lock expires after the lease");
  }
}

enum class takeover : std::uint8_t { unknown, none, at_once, later };

task<void> watch_dead_holder(stage& s, bool waits, takeover& seen) {
  const party holder = co_await s.join(s.short_lived_victim());
  const party other = co_await s.join_rival(s.short_lived());
  co_await holder.take();
  holder.kill();
  const time_point killed = s.l().now();
  const duration within = s.until_freed() + (waits ? other.lease() : 0s);
  const bool has_it = co_await other.tries_for(waits ? 0s : within, waits ? within : 1s);
  if (!has_it && other.is_busy())
    co_await other.finish(other.state().last_call, waits ? within : 0s);
  seen = !other.last_call().succeeded()             ? takeover::none
         : s.l().now() - killed < other.lease() / 2 ? takeover::at_once
                                                    : takeover::later;
}

// Returns the result of the first attempt that is not inconclusive.
task<attempt> play_twice(bench& on, stage::script play) {
  attempt result{verdict::inconclusive};
  for (int tries = 0; tries < 2 && result.is == verdict::inconclusive; ++tries) {
    if (!on.error().empty()) break;
    stage s(on);
    result = co_await s.play(play);
  }
  co_return result;
}

task<void> calibrate_live_holder(bench& on) {
  const stage::script play = watch_live_holder;
  if (!on.about().renews_itself) co_await play_twice(on, play);
}

task<void> calibrate_dead_holder(bench& on, bool waits, takeover& seen) {
  const stage::script play = [waits, &seen](stage& s) { return watch_dead_holder(s, waits, seen); };
  co_await play_twice(on, play);
}

// This feature excuses two holders after a lost connection, so a wrong declaration hides bugs.
task<void> verify_connection_bound(bench& on) {
  subject& lock = on.calibrated();
  const bool has_both = lock.has(feature::session_bound) && lock.has(feature::lease);
  if (!has_both || lock.has(feature::session_timeout)) co_return;
  takeover again = takeover::unknown;
  co_await calibrate_dead_holder(on, false, again);
  if (again != takeover::later) co_return;
  lock.kind.has = lock.kind.has.without(feature::session_bound);
  on.remark(
      "the adapter declares \"session-bound\", but its lock outlives its process until the lease "
      "ends; the audit ignores that feature, so remove it from the adapter");
}

}  // namespace

task<std::string> try_client(bench& on) {
  first_cycle seen;
  const stage::script cycle = [&seen](stage& s) { return try_cycle(s, seen); };
  const attempt first = co_await play_twice(on, cycle);
  if (!seen.has_started) throw no_server("the audit cannot start: " + first.finding);
  if (!on.error().empty()) throw no_server(on.error());
  if (seen.has_acquired) co_await check_grants(on);
  const std::string& false_grant = on.about().false_grant;
  if (!seen.error.empty()) {
    throw no_server(false_grant.empty() ? seen.error : false_grant + "; then " + seen.error);
  }
  if (!false_grant.empty()) co_return std::string{};
  if (first.is == verdict::inconclusive) co_return first.finding;
  if (on.about().is_external && !on.about().has(feature::optimistic)) {
    const stage::script waiting = try_waiting;
    co_await play_twice(on, waiting);
  }
  if (on.about().is_serial || on.about().bypasses_proxy) co_await on.close_sessions();
  if (on.about().bypasses_proxy) on.calibrated().in_process = true;
  co_return std::string{};
}

task<void> calibrate_expiry(bench& on) {
  subject& lock = on.calibrated();
  const bool has_rival = most_holders(lock) != 0 || lock.has_writer();
  if (!lock.is_external || lock.in_process || !has_rival || !lock.false_grant.empty()) co_return;
  takeover by_polling = takeover::unknown;
  scope both{on.l()};
  both.spawn(calibrate_live_holder(on));
  both.spawn(calibrate_dead_holder(on, false, by_polling));
  co_await both.join();
  if (by_polling == takeover::at_once && !lock.has(feature::session_bound) && !lock.can_expire()) {
    stage s(on);
    notice_feature(s, feature::session_bound, "session-bound", "its lock ends with its process");
  }
  if (by_polling == takeover::later) co_await verify_connection_bound(on);
  if (by_polling != takeover::none) co_return;
  takeover by_waiting = takeover::unknown;
  co_await calibrate_dead_holder(on, true, by_waiting);
  lock.takes_over_by_waiting = by_waiting == takeover::later || by_waiting == takeover::at_once;
  lock.cannot_take_over =
      by_waiting == takeover::none && (lock.can_expire() || lock.has(feature::session_bound));
  if (lock.cannot_take_over) {
    on.remark(
        "no client took over from a dead holder, so the cases that depend on that were skipped; "
        "check that the adapter passes the lease and the session timeout to the library");
  }
}

}  // namespace lockmark::audit
