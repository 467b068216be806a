// Exclusion, ownership, reentrancy and fencing tokens, without faults.
#include "harness/audit/cases/cases.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

task<void> exclusion_between_processes(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join_rival();
  co_await a.take();
  co_await b.must_be_kept_out();
  co_await a.give_up();
  co_await b.must_get_lock("the lock stays taken after its release");
  co_await a.must_be_kept_out();
  co_await b.give_up();
}

task<void> exclusion_within_a_process(stage& s) {
  co_await s.crowd(0);
  const party a = co_await s.join({.clients = 2});
  const party b = a.other_client(1);
  co_await a.take();
  co_await b.must_be_kept_out("two clients in one process hold the lock at the same time");
  co_await a.give_up();
  co_await b.must_get_lock("the lock stays taken after its release");
  co_await b.give_up();
}

// Eight owners hold eight keys at once, and then one owner acquires many keys in turn.
task<void> independent_keys(stage& s) {
  constexpr std::uint32_t at_once = 2 * clients_per_session;
  const party first = co_await s.join({.clients = clients_per_session});
  const party second = co_await s.join({.clients = clients_per_session});
  const auto owner_of = [&](std::uint32_t key) {
    return (key % 2 == 0 ? first : second).other_client(key / 2);
  };
  for (std::uint32_t key = 0; key < at_once; ++key) {
    const party owner = owner_of(key);
    co_await owner.must_get_lock("holding one key blocks another key", key);
  }
  for (std::uint32_t key = 0; key < at_once; ++key) {
    const party owner = owner_of(key);
    co_await owner.give_up(key);
  }
  for (std::uint32_t key = 0; key < 5 * at_once; ++key) {
    co_await first.take(key);
    co_await first.give_up(key);
  }
}

task<void> release_by_stranger(stage& s) {
  const party a = co_await s.join({.clients = 2});
  const party b = co_await s.join();
  const party rival = co_await s.join_rival();
  const party neighbor = a.other_client(1);
  co_await a.take();
  const call_ptr from_outside = co_await b.release();
  const call_ptr from_inside = co_await neighbor.release();
  co_await rival.must_be_kept_out("a client can release a lock that another client holds");
  s.expect_convention(
      from_outside->was_refused(refusal::not_owner) && from_inside->was_refused(refusal::not_owner),
      "release by another client is not refused as not_owner");
  co_await a.give_up();
}

task<void> release_of_free_key(stage& s) {
  const party a = co_await s.join();
  const call_ptr never_held = co_await a.release();
  co_await a.take();
  co_await a.give_up();
  const call_ptr again = co_await a.release();
  stage::expect(
      never_held->was_refused(refusal::not_owner) && again->was_refused(refusal::not_owner),
      "release of a free lock is not refused as not_owner");
}

task<void> nested_acquires(stage& s) {
  constexpr int levels = 3;
  const party a = co_await s.join({.clients = 2});
  const party b = co_await s.join_rival();
  co_await a.take();
  for (int level = 1; level < levels; ++level) {
    co_await a.must_get_lock("the holder of a reentrant lock cannot acquire it again");
  }
  if (!s.has(feature::shared)) {
    const party neighbor = a.other_client(1);
    co_await neighbor.must_be_kept_out("another client in the holder's process can re-enter");
  }
  for (int level = 0; level < levels; ++level) {
    co_await b.must_be_kept_out("a nested lock is freed before its last release");
    co_await a.give_up();
  }
  co_await b.must_get_lock("a nested lock stays taken after its last release");
  const call_ptr extra = co_await a.release();
  s.expect_convention(extra->was_refused(refusal::not_owner), "an extra release is not refused");
  co_await b.give_up();
}

task<void> no_nested_acquires(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join();
  co_await a.take();
  co_await a.must_be_kept_out("a lock that is not reentrant is granted to its holder again");
  co_await a.give_up();
  co_await b.must_get_lock("the lock stays taken after its release");
  co_await b.give_up();
}

task<void> tokens_increase(stage& s) {
  const party a = co_await s.join();
  const party b = co_await s.join();
  std::uint64_t last = 0;
  for (int round = 0; round < 6; ++round) {
    const party& who = round % 2 == 0 ? a : b;
    const grant got = co_await who.take();
    stage::expect(got.token > last, "a fencing token is not greater than the one before it");
    last = got.token;
    co_await who.give_up();
  }
}

}  // namespace lockmark::audit::cases
