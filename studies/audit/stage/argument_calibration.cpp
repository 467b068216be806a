// Finds out which waits and leases the cases can use with a client.
#include "studies/audit/stage/calibration.hpp"
#include "studies/audit/stage/clients.hpp"

namespace lockmark::audit {

namespace {

using namespace std::chrono_literals;

// Each way. A real try gets a free lock on any network, but a very short timeout does not.
constexpr duration latency_for_tries = 15ms;

// Gives up, with the reason, unless a wait of zero means one attempt. One grant, of a used key or
// a new one, is enough, so that the bugs of a real try are left for the cases to find.
task<void> try_without_wait(stage& s, bool& works) {
  const party trying = co_await s.join({.is_victim = true});
  const party holder = co_await s.join_rival();
  co_await trying.take();
  co_await trying.give_up();
  if (!s.about().in_process) trying.network().set_latency(latency_for_tries);
  const std::uint32_t new_key = 2;
  bool has_it = co_await trying.tries_for(a_moment, 0s);
  if (!has_it && !trying.is_busy()) has_it = co_await trying.tries_for(0s, 0s, new_key);
  if (!has_it) stage::give_up("acquire of a free lock returns: " + trying.last_call().text());
  if (!s.about().in_process) trying.network().set_latency(0s);
  co_await trying.give_up(trying.last_call().record.key);

  const std::uint32_t other_key = 1;
  co_await holder.take(other_key);
  const call_ptr tried = trying.start(operation::acquire, 0s, s.about().tolerance, other_key);
  const bool has_returned = co_await trying.finish(tried, s.about().tolerance * 2 / 3);
  if (!has_returned) {
    co_await holder.release(other_key);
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
  const bool has_rival = most_holders(lock) != 0 || lock.has_writer();
  if (!lock.is_external || !has_rival || !lock.false_grant.empty()) co_return;
  if (lock.has(feature::optimistic)) co_return;
  bool works = false;
  const stage::script play = [&works](stage& s) { return try_without_wait(s, works); };
  const attempt tried = co_await play_twice(on, play);
  lock.cannot_try = !works;
  if (!lock.cannot_try || lock.client.has_no_timeout || on.is_stopping()) co_return;
  on.remark("try-locks were not checked. With a wait of zero, " + tried.finding +
            ". Make the adapter call the library's try-lock for that wait; if it already does, "
            "this is a bug in the library");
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
