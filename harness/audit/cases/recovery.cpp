// Recovery after a lost connection or a server restart.
#include "harness/audit/cases/cases.hpp"

namespace lockmark::audit::cases {

using namespace std::chrono_literals;

namespace {

// A's next lock must work and exclude B.
task<void> expect_recovery(party a, party b, const char* finding) {
  stage& s = a.on();
  const bool has_it = co_await a.gets_lock_within(s.about().session_timeout + patience, 1);
  stage::expect(has_it, finding);
  s.expect_convention(a.process().open->alive(), "a working session reports that it is lost");
  co_await b.must_be_kept_out("two clients hold the lock at the same time", 1);
}

}  // namespace

task<void> reconnects(stage& s) {
  const party a = co_await s.join({.is_victim = true});
  const party b = co_await s.join_rival();
  s.note(a, "all connections are reset, and new ones are refused");
  a.network().set(proxy_mode::cut);
  call_ptr last;
  for (int n = 0; n < 3 && !(last && last->is_running()); ++n) {
    last = a.start(operation::acquire, soon, no_grace);
    co_await a.finish(last, s.about().is_external ? soon : soon + s.about().tolerance);
    stage::expect(!last->succeeded(), "acquire succeeds without a server");
    if (!s.about().is_external) expect_unanswered(*last);
  }
  s.note(a, "the server is reachable again");
  a.network().set(proxy_mode::pass);
  const bool has_returned = co_await a.finish(last, patience);
  stage::expect(has_returned, "a call never returns after the connection was lost");
  if (!s.about().is_external) co_await a.settle();
  if (s.about().is_external && last->succeeded()) co_await a.release();
  co_await expect_recovery(a, b, "the client does not reconnect after it lost its connection");
  co_await a.give_up(1);
  const bool has_first_key = co_await a.gets_lock_within(s.until_freed());
  stage::expect(has_first_key, "after a failed acquire, the client cannot acquire that free lock");
  s.expect_convention(a.process().open->sent().reconnects > 0, "the reconnect is not counted");
}

task<void> recovers_after_restart(stage& s) {
  const party a = co_await s.join({.is_victim = true});
  const party b = co_await s.join_rival({.is_victim = true});
  const party c = co_await s.join_rival({.is_victim = true});
  co_await a.take();
  s.note(a, "the server is killed and started again");
  co_await s.in_thread(s.about().restart_server);
  s.note(b, "tries a key that no client has used");
  const bool works = co_await b.gets_lock_within(s.about().session_timeout + patience, 2);
  stage::expect(works, "the client does not work after the server restarts");
  co_await b.release(2);
  // C's first attempt may only notice that its connection is gone.
  bool is_forgotten = co_await c.tries_for(0s, soon);
  if (!is_forgotten) is_forgotten = co_await c.gets_lock_within(1s);
  if (is_forgotten) {
    s.note_limit("two holders after a restart, because the server does not keep its locks");
    co_await c.release();
  }
  co_await a.release();

  co_await expect_recovery(a, b, "the client does not work after the server restarts");
}

task<void> lost_connection_frees(stage& s) {
  const party a = co_await s.join(s.short_lived_victim());
  const party b = co_await s.join_rival();
  co_await a.take();
  a.network().set(proxy_mode::cut);
  const bool has_it = co_await b.gets_lock_within(s.until_freed());
  stage::expect(has_it, "the lock of a lost session stays taken");
  const call_ptr late = co_await a.make_call(operation::release, soon, no_grace);
  stage::expect(!late->succeeded(), "release reports success without a server");
  stage::expect(!a.process().open->alive(), "a lost session reports that it is alive");
  a.network().set(proxy_mode::pass);
  const call_ptr settled = co_await a.settle();
  stage::expect(settled->was_refused(refusal::not_owner), "a late release is not refused");
  // A must be connected to the same server as B before it can be kept out.
  co_await a.take(1);
  co_await a.give_up(1);
  co_await a.must_be_kept_out();
  co_await b.give_up();
}

}  // namespace lockmark::audit::cases
