#include "studies/audit/stage/calibration.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "studies/audit/stage/grant_check.hpp"
#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;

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
    notice_feature(s.run(), feature::fencing_token, "fencing token", "acquire returns tokens");
  }
}

task<key_hashes::requests> requests_to_acquire(party who, std::uint32_t key) {
  const auto sent = std::make_shared<key_hashes::requests>();
  who.process().observers[clients_per_session] = [sent](std::uint64_t, const wire_message& m) {
    if (m.role == wire_role::request) sent->push_back(m);
  };
  co_await who.take(key);
  who.process().observers.erase(clients_per_session);
  co_await who.give_up(key);
  co_return *sent;
}

task<void> find_key_hash(stage& s) {
  const party a = co_await s.join({.is_victim = true});
  const party b = co_await s.join({.is_victim = true});
  const auto first = co_await requests_to_acquire(a, 0);
  const auto other_key = co_await requests_to_acquire(a, 1);
  const auto same_key = co_await requests_to_acquire(b, 0);
  s.run().hashes().calibrate(first, other_key, same_key);
  s.run().calibrated().has_unknown_keys = !s.run().hashes().is_calibrated();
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
  // If a waiter gives up at once, the cases repeat its calls, so that they still find other bugs.
  if (first.was_kept_out() && first.ended - first.began < wait / 8 && s.has(feature::server_wait)) {
    lock.kind.has = lock.kind.has.without(feature::server_wait);
    lock.should_wait = lock.has_broken_waiter =
        lock.client.lists_features || !lock.kind.takes_any_option;
  }
  // The waiter has left before the holder does, unless it has no timeout.
  co_await waiter.finish(waiting, wait);
}

}  // namespace

void notice_feature(bench& on, features added, const std::string& name, const std::string& sign) {
  lock_kind& kind = on.calibrated().kind;
  kind.has = kind.has | added;
  on.remark("the adapter does not declare \"" + name + "\", but " + sign +
            "; the audit assumes that feature, so add it to the adapter");
}

task<attempt> play_twice(bench& on, stage::script play) {
  attempt result{verdict::inconclusive};
  for (int tries = 0; tries < 2 && result.is == verdict::inconclusive; ++tries) {
    if (!on.error().empty()) break;
    stage s(on);
    result = co_await s.play(play);
  }
  co_return result;
}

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
  on.calibrated().has_worked = true;
  if (on.about().hides_keys && !on.about().in_process && !on.about().bypasses_proxy) {
    const stage::script hashing = find_key_hash;
    co_await play_twice(on, hashing);
  }
  if (on.about().is_external && !on.about().has(feature::optimistic)) {
    const stage::script waiting = try_waiting;
    co_await play_twice(on, waiting);
    if (on.about().has_crashed) on.calibrated().has_broken_waiter = true;
  }
  if (on.about().is_serial || on.about().bypasses_proxy) co_await on.close_sessions();
  if (on.about().bypasses_proxy) on.calibrated().in_process = true;
  co_return std::string{};
}

}  // namespace lockmark::audit
