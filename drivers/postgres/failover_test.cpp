// The primary of three servers goes: no client hangs, all find the promoted standby, and what was
// written on two servers is still there.
#include "drivers/sql/testing/failover.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <csignal>
#include <thread>

#include "deploy/local/cluster.hpp"
#include "deploy/local/roles.hpp"
#include "drivers/postgres/connection/errors.hpp"
#include "drivers/postgres/connection/route.hpp"
#include "drivers/postgres/postgres.hpp"
#include "harness/base/async/scope.hpp"

namespace lockmark::postgres {
namespace {

using namespace std::chrono_literals;
using sql::company;
using sql::fate;
using sql::patience;
using sql::play;

constexpr duration grant_limit = 30s;

// As a supervisor would, beside the clients.
task<local::promotion> promote(loop& l, const local::cluster& servers) {
  std::atomic<bool> done = false;
  local::promotion result;
  std::thread supervisor([&] {
    try {
      result = local::fail_over(servers.info(), "");
    } catch (const local::start_error& e) {
      ADD_FAILURE() << e.what();
    }
    done = true;
  });
  while (!done) co_await l.sleep_for(10ms);
  supervisor.join();
  co_return result;
}

task<void> lose_the_primary(loop& l, local::cluster& servers, company& all, bool by_death) {
  co_await all.gather(l);
  play p{.l = l};
  scope everybody{l};
  all.start(p, everybody);
  co_await all.see_all_granted(l, &fate::granted_before);
  if (by_death) servers.kill("postgres-1", SIGKILL);
  const local::promotion done = co_await promote(l, servers);
  EXPECT_EQ(done.from, by_death ? "" : "postgres-1");
  p.recovered = true;
  co_await all.see_all_granted(l, &fate::granted_after);
  p.over = true;
  co_await everybody.join();
  co_await all.leave(l);
}

// The primary dies and a standby becomes the primary: clients of every kind of lock get all answers
// in time, and locks again afterwards.
TEST(failover, clients_find_the_promoted_standby) {
  const real_clock clock;
  loop l{clock};
  auto servers = local::cluster::start("postgres-replicated");
  company all{grant_limit};
  all.add(kinds(), servers.target(), "fo1");
  run_to_end(l, lose_the_primary(l, servers, all, true));
  all.judge();
}

// The same where an administrator hands over while all servers are well.
TEST(failover, clients_follow_a_planned_one) {
  const real_clock clock;
  loop l{clock};
  auto servers = local::cluster::start("postgres-replicated");
  company all{grant_limit};
  all.add(kinds(), servers.target(), "fo2");
  run_to_end(l, lose_the_primary(l, servers, all, false));
  all.judge();
}

task<outcome<grant>> try_until_answered(loop& l, session& s) {
  outcome<grant> got = refusal::unavailable;
  const time_point limit = l.now() + 20s;
  while (got.refused(refusal::unavailable) && l.now() < limit) {
    got = co_await s.acquire(
        {.key = 0, .client = 0, .lease = 60s, .deadline = l.now() + patience, .grace = 5s});
    if (got.refused(refusal::unavailable)) co_await l.sleep_for(20ms);
  }
  co_return got;
}

task<void> hold_through_a_failover(loop& l, local::cluster& servers, bool is_row) {
  const lock_kind kind = is_row ? lease_row() : advisory();
  const auto locks = sql::make_driver(kind, servers.target(), {.run = "fo3", .keys = {"k"}});
  co_await locks->prepare(l, l.now() + 10s);
  const auto a = co_await locks->open(l, sql::numbered_instance(0, 1), l.now() + 10s);
  const auto b = co_await locks->open(l, sql::numbered_instance(1, 1), l.now() + 10s);
  const auto held = co_await try_until_answered(l, *a);
  EXPECT_TRUE(held.done());
  servers.kill("postgres-1", SIGKILL);
  co_await promote(l, servers);
  const auto got = co_await try_until_answered(l, *b);
  EXPECT_EQ(got.done(), !is_row);
  EXPECT_EQ(got.refused(refusal::busy), is_row);
  EXPECT_EQ(a->alive(), is_row);
  const play p{.l = l};
  auto freed = co_await a->release(p.ask(0, 0));
  for (int n = 0; n < 50 && is_row && !freed.done(); ++n) {
    co_await l.sleep_for(20ms);
    freed = co_await a->release(p.ask(0, 0));
  }
  EXPECT_EQ(freed.done(), is_row);
  co_await a->close();
  co_await b->close();
  co_await locks->wipe(l, l.now() + 10s);
}

// A granted lease is on the standby that takes over; an advisory lock is not, and its holder knows.
TEST(failover, rows_survive_it_and_advisory_locks_do_not) {
  const real_clock clock;
  for (const bool is_row : {true, false}) {
    loop l{clock};
    auto servers = local::cluster::start("postgres-replicated");
    run_to_end(l, hold_through_a_failover(l, servers, is_row));
  }
}

task<void> ask_all(loop& l, const std::string& target, std::string& why) {
  std::vector<endpoint> standbys = read_servers(target);
  standbys.erase(standbys.begin());
  route way{std::move(standbys)};
  traffic unused;
  connection c{l, unused};
  const reached there = co_await way.reach(l, c, l.now() + 5s);
  why = there.why;
}

// Without a primary there is no server, and each one's reason is told.
TEST(failover, standbys_are_not_enough) {
  const real_clock clock;
  loop l{clock};
  const auto servers = local::cluster::start("postgres-replicated");
  std::string why;
  run_to_end(l, ask_all(l, servers.target(), why));
  EXPECT_NE(why.find("is read-only (it is a standby); postgres://"), std::string::npos) << why;
}

}  // namespace
}  // namespace lockmark::postgres
