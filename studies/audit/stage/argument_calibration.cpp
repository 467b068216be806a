// Finds out which waits and leases the cases can use with a client.
#include <array>

#include "studies/audit/stage/calibration.hpp"
#include "studies/audit/stage/clients.hpp"

namespace lockmark::audit {

namespace {

using namespace std::chrono_literals;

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
