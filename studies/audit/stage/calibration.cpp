#include "studies/audit/stage/calibration.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "studies/audit/stage/clients.hpp"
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

constexpr const char* without_request =
    "acquire reports success without sending a request to the server (is an await missing?)";
constexpr const char* without_reply =
    "acquire reports success before the server has replied (is an await missing?)";

task<void> acquire_unanswered(stage& s) {
  const party only = co_await s.join({.clients = 2});
  // A library may discover other addresses in its first call.
  const bool works = co_await only.tries_for(s.about().tolerance, 1s);
  if (!works) co_return;
  const call_record first = only.last_call().record;
  co_await only.release();
  only.network().set(proxy_mode::hold);
  const std::uint64_t bytes_before = only.network().bytes_from_client();
  const call_ptr held = only.start(operation::acquire, patience, s.about().tolerance, 1);
  co_await only.finish(held, std::min<duration>(200ms + 2 * (first.ended - first.began), 600ms));
  if (!held->succeeded()) {
    only.network().set(proxy_mode::pass);
    co_await only.finish(held, patience);
    co_return;
  }
  co_await s.l().sleep_for(100ms);  // for a request that the call did not wait for
  const bool has_sent = only.network().bytes_from_client() > bytes_before;
  const party rival = co_await s.join_rival();
  co_await rival.tries_for(0s, 300ms, 1);
  subject& lock = s.run().calibrated();
  if (rival.last_call().succeeded()) {
    lock.false_grant = has_sent ? without_reply : without_request;
    lock.bypasses_proxy = false;
  } else {
    lock.bypasses_proxy = true;
  }
}

// Holds back all traffic while the client acquires a new key. If it gets the lock anyway, another
// process shows why: either nothing was locked (subject::false_grant), or the client has another
// way to the server (subject::bypasses_proxy). Heartbeats through the proxy cannot hide either.
task<void> check_grants(bench& on) {
  const subject& lock = on.about();
  if (!lock.is_external || lock.in_process || !has_rival(lock)) co_return;
  stage s(on);
  const stage::script play = acquire_unanswered;
  co_await s.play(play);
}

task<void> check_and_clean_up(bench& on) {
  co_await on.prepare();
  co_await check_grants(on);
  co_await on.close_sessions();
  co_await on.wipe();
}

// Each way. A real try gets a free lock on any network, but a very short timeout does not.
constexpr duration latency_for_tries = 15ms;

// A wait of zero is a try if it gets a free lock, and returns from a held one. Each script gives up
// with the reason otherwise. They check nothing else, so that the bugs of a real try are left for
// the cases to find. One grant, of a used key or a new one, is enough.
task<void> try_free_lock(stage& s, bool& works) {
  const party trying = co_await s.join({.is_victim = true});
  co_await trying.take();
  co_await trying.release();
  if (!s.about().in_process) trying.network().set_latency(latency_for_tries);
  const std::uint32_t new_key = 1;
  works = co_await trying.tries_for(a_moment, 0s);
  if (!works && !trying.is_busy()) works = co_await trying.tries_for(0s, 0s, new_key);
  if (!works) stage::give_up("acquire of a free lock returns: " + trying.last_call().text());
}

task<void> try_held_lock(stage& s, bool& works) {
  const party trying = co_await s.join({.is_victim = true});
  const party holder = co_await s.join_rival();
  co_await holder.take();
  const call_ptr tried = trying.start(operation::acquire, 0s, s.about().tolerance);
  const bool has_returned = co_await trying.finish(tried, s.about().tolerance * 2 / 3);
  if (!has_returned) {
    co_await holder.release();
    co_await trying.finish(tried, a_moment);
    stage::give_up("acquire keeps waiting for a held lock, as if zero meant no limit");
  }
  if (tried->record.failed()) stage::give_up("acquire of a held lock returns: " + tried->text());
  works = true;
}

// Some libraries use the acquirer's lease to decide whether another client's hold has expired.
task<void> try_mixed_leases(stage& s) {
  const party brief = co_await s.join(s.short_lived_victim());
  const party lasting = co_await s.join_rival();
  const party rival = co_await s.join_rival(s.short_lived());
  co_await lasting.take(1);
  co_await brief.take();
  brief.pause();
  const bool is_displaced = co_await rival.tries_for(rival.lease() * 5 / 4, a_moment, 1);
  const bool takes_over = co_await lasting.tries_for(1s, a_moment);
  s.run().calibrated().can_mix_leases = takes_over && !is_displaced;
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

bool bypasses_proxy(const subject& s) {
  constexpr std::uint32_t keys = 4;
  const real_clock clock;
  loop l{clock};
  bench own(l, s, keys, 1);
  run_to_end(l, check_and_clean_up(own));
  return own.about().bypasses_proxy;
}

task<void> calibrate_tries(bench& on) {
  subject& lock = on.calibrated();
  if (!lock.is_external || !has_rival(lock) || !lock.false_grant.empty()) co_return;
  if (lock.has(feature::optimistic)) co_return;
  for (const auto check : std::array{try_free_lock, try_held_lock}) {
    bool works = false;
    const stage::script play = [check, &works](stage& s) { return check(s, works); };
    const attempt tried = co_await play_twice(on, play);
    if (works) continue;
    lock.cannot_try = true;
    if (lock.client.has_no_timeout || on.is_stopping()) co_return;
    on.remark(
        "try-locks were not checked. Make the adapter call the library's try-lock for a wait of "
        "zero; if it already does, this is a bug in the library. With that wait, " +
        tried.finding);
    co_return;
  }
}

task<void> calibrate_mixed_leases(bench& on) {
  const subject& lock = on.about();
  const bool is_exclusive = most_holders(lock) == 1;
  const bool has_two_leases =
      lock.has(feature::lease) && lease_at(lock, pace::lasting) == long_lease;
  if (!is_exclusive || !has_two_leases || lock.cannot_take_over) co_return;
  stage mixed(on);
  const stage::script play = try_mixed_leases;
  co_await mixed.play_in_lane(play);
}

}  // namespace lockmark::audit
