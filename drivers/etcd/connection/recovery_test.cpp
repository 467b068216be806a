// Recovery from events that the installed etcd cannot produce on demand, with a scripted server.
#include <gmock/gmock.h>

#include <atomic>

#include "drivers/etcd/connection/grpc_frames.hpp"
#include "drivers/etcd/testing/fake_server.hpp"
#include "drivers/etcd/testing/test_world.hpp"
#include "etcd.pb.h"

namespace lockmark::etcd {
namespace {

struct lock_cycle {
  std::function<bool()> hold_until = [] { return true; };
  bool granted = false;
  bool released = false;
  duration held{};
  std::vector<std::string> errors{};
};

task<void> acquire_and_release(world& w, lock_cycle& cycle) {
  instance who{.id = "i"};
  who.on_error = [&cycle](std::string_view text) { cycle.errors.emplace_back(text); };
  const auto s = co_await w.backend->open(w.here, who, w.in(seconds(20)));
  const auto got = co_await s->acquire(w.ask(seconds(20)));
  cycle.granted = got.done();
  const time_point start = w.here.now();
  while (!cycle.hold_until() && w.here.now() < start + seconds(20)) {
    co_await w.here.sleep_for(milliseconds(5));
  }
  cycle.held = w.here.now() - start;
  const auto gone = co_await s->release(w.ask(seconds(20)));
  cycle.released = gone.done();
  co_await s->close();
}

lock_cycle run_cycle(const fake_server::manner& script, lock_cycle cycle = {},
                     const lock_kind& kind = mutex()) {
  const fake_server server{script};
  world w{kind, fmt::format("etcd://me:secret@127.0.0.1:{}", server.port())};
  run_to_end(w.here, acquire_and_release(w, cycle));
  return cycle;
}

// Issues the same token at every login, as etcd does for JWTs within one second.
void answer_with_login(fake_peer& p, const fake_peer::call& c) {
  if (c.name() == "Authenticate") return p.answer(c.id, "\x12\x03one");
  answer_honestly(p, c);
}

// Like etcd 3.6, rejects the token of keep-alive streams, until the given number of logins.
lock_cycle hold_until_renewed(int valid_login, std::atomic<int>& streams) {
  std::atomic<int> logins = 0;
  std::atomic<bool> renewed = false;
  const auto script = [&](fake_peer& p, const fake_peer::call& c) {
    if (c.name() == "Authenticate") ++logins;
    if (c.name() == "LeaseGrant") return p.answer(c.id, "\x10\x07\x18\x03");  // for 3 s
    if (c.name() == "LeaseKeepAlive" && !renewed) {
      ++streams;
      if (logins < valid_login) return p.end(c.id, 16, "etcdserver: invalid auth token");
      renewed = true;
    }
    answer_with_login(p, c);
  };
  return run_cycle({script}, {.hold_until = [&] { return renewed.load(); }});
}

TEST(keep_alive, logs_in_before_it_reopens_a_rejected_stream) {
  std::atomic<int> streams = 0;
  EXPECT_TRUE(hold_until_renewed(2, streams).released);
  EXPECT_EQ(streams, 2);
}

TEST(keep_alive, backs_off_while_new_tokens_are_rejected) {
  std::atomic<int> streams = 0;
  // The eleven delays add up to 1.5 s. Without them the renewal succeeds after 1 s.
  EXPECT_GT(hold_until_renewed(12, streams).held, milliseconds(1500));
  EXPECT_EQ(streams, 12);
}

TEST(goaway, lets_an_accepted_call_finish_and_repeats_a_refused_one) {
  for (const bool accepted : {true, false}) {
    std::atomic<int> transactions = 0;
    const auto script = [&](fake_peer& p, const fake_peer::call& c) {
      if (c.name() == "Txn" && ++transactions == 1) {
        p.go_away(accepted ? c.id : c.id - 2);
        if (!accepted) return;
      }
      answer_with_login(p, c);
    };
    const lock_cycle cycle = run_cycle({.answer = script, .drip_ms = 1});
    EXPECT_TRUE(cycle.released) << accepted;
    EXPECT_EQ(transactions, accepted ? 1 : 2);
  }
}

// Queues the client behind another key, which is gone after `watches` requests got `reply`.
lock_cycle wait_with(const wire::WatchResponse& reply, int watches) {
  const auto script = [&](fake_peer& p, const fake_peer::call& c) {
    if (c.name() == "Txn") {
      wire::TxnResponse txn;
      txn.mutable_header()->set_revision(5);
      txn.set_succeeded(true);
      txn.add_responses()->mutable_response_put();
      return p.answer(c.id, txn.SerializeAsString());
    }
    if (c.name() == "Range" && watches > 0) {
      wire::RangeResponse range;
      range.mutable_header()->set_revision(5);
      range.add_kvs()->set_key("older");
      range.mutable_kvs(0)->set_create_revision(4);
      return p.answer(c.id, range.SerializeAsString());
    }
    wire::WatchRequest watch;
    if (c.name() == "Watch" && watch.ParseFromString(c.message) && watch.has_create_request()) {
      --watches;
      return p.say(c.id, framed(reply.SerializeAsString()));
    }
    answer_with_login(p, c);
  };
  return run_cycle({script}, {}, rw());
}

TEST(watch, is_repeated_after_a_compaction) {
  wire::WatchResponse compacted;
  compacted.set_created(true);
  compacted.set_canceled(true);
  compacted.set_compact_revision(6);
  EXPECT_TRUE(wait_with(compacted, 3).granted);
}

TEST(watch, is_repeated_if_a_proxy_never_confirms_it) {
  EXPECT_TRUE(wait_with({}, 2).granted);
}

TEST(watch, that_is_always_refused_fails_the_attempt_with_the_cause) {
  wire::WatchResponse refused;
  refused.set_watch_id(-1);
  refused.set_created(true);
  refused.set_canceled(true);
  refused.set_cancel_reason("etcdserver: permission denied");
  const lock_cycle cycle = wait_with(refused, 100);
  EXPECT_FALSE(cycle.granted);
  EXPECT_THAT(cycle.errors,
              testing::ElementsAre(testing::EndsWith("refused a watch: permission denied")));
}

}  // namespace
}  // namespace lockmark::etcd
