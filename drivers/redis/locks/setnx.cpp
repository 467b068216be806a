// redis/setnx: the oldest and simplest lock, shown for what it is worth.
// redis/setnx_expire: the same with a lease that comes too late.
//
// SETNX takes the key, DEL gives it up. Without a lease, a client that dies keeps the lock for
// ever. No owner's mark is checked: a DEL frees the lock, also somebody else's.
//
// With `grant=exists`, what SETNX answers is ignored, as in a class that is often copied: EXISTS
// then asks whether the key is there. It is, whoever set it, so that everybody is granted.
//
// setnx_expire sets the lease by a second command, EXPIRE: a client that dies between the two keeps
// the lock for ever. EXPIRE counts whole seconds; a lease is rounded up to them.
#include "drivers/redis/locks/lock_driver.hpp"
#include "drivers/redis/redis.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::redis {
namespace {

class setnx_session : public lock_session {
 public:
  setnx_session(loop& l, run_data& run, const instance& who)
      : lock_session(l, run, who), asks_exists_(found_in(run.options, "grant") == "exists") {}

  task<outcome<grant>> acquire(request r) override {
    const auto said = co_await client(r).command(r, "SETNX", key(r), "1");
    const auto ending = done_if(said, 1, grant{}, refusal::busy);
    if (!asks_exists_ || !said.done()) co_return ending;
    const auto there = co_await client(r).command(r.follow_up(), "EXISTS", key(r));
    // Not asked: what SETNX has set is there all the same.
    if (there.refused() && ending.done()) co_return doubt::connection_lost;
    co_return done_if(there, 1, grant{}, refusal::busy);
  }

  task<outcome<nothing>> release(request r) override {
    const auto said = co_await client(r).command(release_limit(r), "DEL", key(r));
    co_return done_if(said, 1, nothing{}, refusal::not_owner);
  }

 private:
  const bool asks_exists_;
};

class setnx_expire_session final : public setnx_session {
 public:
  using setnx_session::setnx_session;

  task<outcome<grant>> acquire(request r) override {
    const grant g{.valid_until = end_of(r.lease)};
    const auto taken = co_await client(r).command(r, "SETNX", key(r), "1");
    const auto ending = done_if(taken, 1, g, refusal::busy);
    if (!ending.done()) co_return ending;
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(r.lease).count();
    const auto bounded = co_await client(r).command(r.follow_up(), "EXPIRE", key(r), seconds);
    // The key is taken, so this is no refusal; and nobody knows for how long.
    if (bounded.refused()) co_return doubt::connection_lost;
    co_return done_if(bounded, 1, g, refusal::busy);
  }
};

constexpr recipe by_setnx{.make_session = make_session<setnx_session>, .commands = "setnx"};
constexpr recipe by_setnx_and_expire{.make_session = make_session<setnx_expire_session>,
                                     .commands = "setnx expire"};

}  // namespace

lock_kind setnx() {
  return {
      .name = "redis/setnx",
      .summary = "acquires with SETNX and releases with DEL, with no lease and no owner check",
      .has = {},
      .promises = safety::none,
      .topologies = one_deployment,
      .algorithm = "the pattern from the Redis SETNX documentation",
      .cost = {2, 2},
      .options = {{.name = "grant",
                   .values = "answer, exists",
                   .preset = "answer",
                   .help = "how a client decides that it has acquired the lock. 'answer' uses the "
                           "reply to SETNX. 'exists' is a deliberate bug that only checks whether "
                           "the key exists, so every client gets the lock"}},
      .make = make_driver_of<by_setnx>,
  };
}

lock_kind setnx_expire() {
  return {
      .name = "redis/setnx_expire",
      .summary =
          "acquires with SETNX followed by a separate EXPIRE. If the client crashes between the "
          "two commands, the lock never expires",
      .has = feature::lease,
      .promises = safety::none,
      .topologies = one_deployment,
      .algorithm = "SETNX and EXPIRE, a common pattern before SET supported NX and PX",
      .cost = {3, 3},
      .options = {},
      .make = make_driver_of<by_setnx_and_expire>,
  };
}

}  // namespace lockmark::redis
