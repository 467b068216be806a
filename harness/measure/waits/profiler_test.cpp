#include "harness/measure/waits/profiler.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "harness/base/stats/random.hpp"

namespace lockmark::waits {
namespace {

using check::event;
using check::event_kind;
using testing::ElementsAre;
using testing::Field;

void feed(profiler& to, const event& e, double weight = 1) {
  switch (e.kind) {
    case event_kind::began: return to.began(e);
    case event_kind::pooled: return to.pool_changed(e);
    case event_kind::granted: return to.granted(e, weight);
    case event_kind::ended: return to.ended(e, weight);
    case event_kind::released: return to.released(e);
    default: return to.release_ended(e);
  }
}

// Clients that change their state at random, whether or not a lock would allow it. The four parts
// are counted tick by tick, from the state of all clients.
class random_history {
 public:
  random_history(std::uint64_t seed, const profiler::shape& s)
      : random_(seed), shape_(s), profiler_(s), clients_(s.clients.size()) {}

  void run(std::int64_t ticks) {
    for (now_ = 100; now_ < ticks; ++now_) {
      for (std::uint32_t c = 0; c < clients_.size(); ++c) {
        if (random_.below(6) == 0) change(c);
      }
      for (client& c : clients_) {
        if (c.is_waiting()) c.parts[part_of(c)] += 1;
      }
    }
  }

  profile measured() const { return profiler_.result(); }
  split counted;

 private:
  enum class state : std::uint8_t { idle, in_pool, waiting, holding, releasing, overtaken };
  struct client {
    state is = state::idle;
    std::uint32_t key = 0;
    bool reads = false;
    split parts;

    bool is_waiting() const { return is == state::in_pool || is == state::waiting; }
  };

  void note(std::uint32_t number, event_kind kind, state next, std::uint64_t token = 0) {
    client& c = clients_[number];
    c.is = next;
    feed(profiler_, {now_, token, c.key, number, kind, false, c.reads});
  }

  void change(std::uint32_t number) {
    client& c = clients_[number];
    switch (c.is) {
      case state::idle:
        c = {.key = static_cast<std::uint32_t>(random_.below(3)),
             .reads = shape_.mixes_readers && random_.below(2) == 0,
             .parts = {1, {static_cast<double>(random_.below(3)), 0, 0, 0}}};
        return note(number, event_kind::began, state::waiting,
                    static_cast<std::uint64_t>(c.parts[part::queued]));
      case state::in_pool: return note(number, event_kind::pooled, state::waiting, 0);
      case state::waiting: return go_on_waiting(number);
      case state::holding: return note(number, event_kind::released, state::releasing);
      default: return note(number, event_kind::answered, state::idle);
    }
  }

  void go_on_waiting(std::uint32_t number) {
    const client& c = clients_[number];
    const std::uint64_t choice = random_.below(5);
    if (choice == 0) return note(number, event_kind::pooled, state::in_pool, 1);
    const bool would_mix = std::ranges::any_of(clients_, [&c](const client& other) {
      return other.key == c.key && other.is == state::holding && other.reads != c.reads;
    });
    counted.add(c.parts);
    if (choice == 1 || would_mix) return note(number, event_kind::ended, state::idle);
    for (client& other : clients_) {
      if (other.key == c.key && other.is == state::releasing) other.is = state::overtaken;
    }
    note(number, event_kind::granted, state::holding);
  }

  part part_of(const client& c) const {
    if (c.is == state::in_pool) return part::queued;
    const bool writer_waits = std::ranges::any_of(
        clients_, [&c](const client& o) { return o.key == c.key && o.is_waiting() && !o.reads; });
    const auto in_its_way = [&](state s) {
      return std::ranges::count_if(clients_, [&](const client& other) {
        return other.key == c.key && other.is == s && (!c.reads || !other.reads || writer_waits);
      });
    };
    if (shape_.holders == 0) return part::free;
    if (in_its_way(state::holding) >= shape_.holders) return part::held;
    const bool is_full =
        in_its_way(state::holding) + in_its_way(state::releasing) >= shape_.holders;
    return is_full ? part::releasing : part::free;
  }

  stats::random_source random_;
  profiler::shape shape_;
  profiler profiler_;
  std::vector<client> clients_;
  std::int64_t now_ = 0;
};

TEST(wait_profile, equals_a_count_of_every_moment) {
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    const bool mixes_readers = seed % 5 == 4;
    random_history history(seed,
                           {.keys = seed % 2 == 0 ? 3U : 1'000'000U,
                            .clients = 2 + (seed % 11),
                            .holders = mixes_readers ? 1 : static_cast<std::uint32_t>(seed % 5),
                            .mixes_readers = mixes_readers});
    history.run(3000);
    const split all = history.measured().all();
    EXPECT_GT(all.attempts, 50);
    EXPECT_EQ(all.attempts, history.counted.attempts) << "seed " << seed;
    EXPECT_EQ(all.ns, history.counted.ns) << "seed " << seed;
  }
}

// An M/G/1 queue whose service has three phases: the grant, the hold and the release. An arrival
// waits for the rest of the current service and for the whole service of everybody in the queue.
TEST(wait_profile, matches_queueing_theory_on_a_first_come_first_served_key) {
  constexpr double rate = 1 / 10e6, grant = 0.5e6, hold = 5e6, release = 1e6;
  constexpr std::uint32_t clients = 200;
  stats::random_source random(1);
  std::vector<event> events;
  std::int64_t arrival = 0, free_at = 0;
  for (std::uint32_t n = 0; n < 100'000; ++n) {
    arrival += std::llround(random.exponential(1 / rate));
    const std::int64_t granted = std::max(arrival, free_at) + std::llround(grant);
    const std::int64_t released = granted + 1 + std::llround(random.exponential(hold));
    free_at = released + std::llround(release);
    events.insert(events.end(), {{arrival, 0, 0, n % clients, event_kind::began},
                                 {granted, 0, 0, n % clients, event_kind::granted},
                                 {released, 0, 0, n % clients, event_kind::released},
                                 {free_at, 0, 0, n % clients, event_kind::answered}});
  }
  std::ranges::stable_sort(events, {}, &event::at_ns);
  profiler measured({.clients = clients});
  for (const event& e : events) feed(measured, e);

  const double service = grant + hold + release;
  const double queue =
      rate * rate * ((hold * hold) + (service * service)) / (2 * (1 - (rate * service)));
  const split all = measured.result().all();
  const auto expect_mean = [&all](part p, double ns) {
    EXPECT_NEAR(all[p] / all.attempts, ns, 0.04 * ns) << name_of(p);
  };
  expect_mean(part::queued, 0);
  expect_mean(part::held, (queue + (rate * grant) + (rate * hold)) * hold);
  expect_mean(part::releasing, (queue + (rate * (grant + hold + (release / 2)))) * release);
  expect_mean(part::free, (queue + (rate * grant / 2) + 1) * grant);
}

// Client 1 waits from 10 to 1000 for key 7, which client 0 holds until 800 and releases until 900.
void feed_one_long_wait(profiler& p) {
  for (const event& e : std::vector<event>{{0, 0, 7, 0, event_kind::began},
                                           {5, 0, 7, 0, event_kind::granted},
                                           {10, 0, 7, 1, event_kind::began},
                                           {800, 0, 7, 0, event_kind::released},
                                           {900, 0, 7, 0, event_kind::answered},
                                           {1000, 0, 7, 1, event_kind::granted}}) {
    feed(p, e);
  }
}

TEST(wait_profile, tells_the_slowest_attempts_from_the_rest) {
  profiler p({.keys = 8, .clients = 3});
  feed_one_long_wait(p);
  for (std::int64_t at = 2000; at < 2000 + (98 * 200); at += 200) {
    feed(p, {at, 0, 1, 2, event_kind::began});
    feed(p, {at + 100, 0, 1, 2, event_kind::ended});
  }
  const profile found = p.result();
  EXPECT_GT(found.all().share(part::free), 0.9);
  EXPECT_THAT(found.slowest().ns, ElementsAre(0, 790, 100, 100));
  EXPECT_THAT(found.keys, ElementsAre(Field(&key_wait::key, 1), Field(&key_wait::key, 7)));
  const slow_attempt slow = found.slow.value_or(slow_attempt{});
  EXPECT_EQ(slow.client, 1U);
  EXPECT_THAT(slow.turns, ElementsAre(Field(&turn::release_ended_ns, 900)));
}

TEST(wait_profile, keeps_the_ranking_of_a_key_that_is_forgotten) {
  profiler p({.keys = 1'000'000, .clients = 2});
  feed_one_long_wait(p);
  feed(p, {1100, 0, 7, 1, event_kind::released});
  p.forget(7);
  feed(p, {1200, 0, 7, 1, event_kind::answered});
  EXPECT_THAT(p.result().keys, ElementsAre(Field(&key_wait::wait_ns, 995)));
}

void die(profiler& p, event e) {
  p.died(e);
  feed(p, e, 0);
  p.release_ended(e);
}

TEST(wait_profile, counts_dead_waiters_until_a_later_client_gets_the_key) {
  profiler p({.keys = 1, .clients = 3});
  p.window_began();
  feed(p, {0, 0, 0, 0, event_kind::began});
  feed(p, {0, 0, 0, 1, event_kind::began});
  die(p, {10, 0, 0, 1, event_kind::ended});
  feed(p, {10, 0, 0, 0, event_kind::granted});  // it was ahead of the dead one
  feed(p, {20, 0, 0, 2, event_kind::began});
  feed(p, {100, 0, 0, 0, event_kind::released});
  feed(p, {110, 0, 0, 0, event_kind::answered});
  feed(p, {1110, 0, 0, 2, event_kind::granted});
  feed(p, {1200, 0, 0, 2, event_kind::released});
  feed(p, {1210, 0, 0, 2, event_kind::began});
  feed(p, {5000, 0, 0, 2, event_kind::granted});
  EXPECT_EQ(p.result().dead_waiters.ns, 1000);
  EXPECT_EQ(p.result().dead_holders.ns, 0);
}

TEST(wait_profile, counts_a_dead_permit_until_the_live_holders_fill_the_semaphore) {
  profiler p({.keys = 1, .clients = 3, .holders = 2});
  p.window_began();
  feed(p, {0, 0, 0, 0, event_kind::began});
  feed(p, {0, 0, 0, 0, event_kind::granted});
  die(p, {10, 0, 0, 0, event_kind::released});
  feed(p, {20, 0, 0, 1, event_kind::began});
  feed(p, {50, 0, 0, 1, event_kind::granted});  // a permit was free
  feed(p, {100, 0, 0, 2, event_kind::began});
  feed(p, {600, 0, 0, 2, event_kind::granted});
  feed(p, {700, 0, 0, 2, event_kind::released});
  feed(p, {710, 0, 0, 2, event_kind::began});
  feed(p, {5000, 0, 0, 2, event_kind::granted});
  EXPECT_EQ(p.result().dead_holders.ns, 500);
}

TEST(wait_profile, lists_clients_whose_calls_never_returned_as_waiters) {
  constexpr auto in_doubt = static_cast<std::uint64_t>(check::answer::in_doubt);
  profiler p({.keys = 8, .clients = 3});
  feed_one_long_wait(p);
  feed(p, {1100, 0, 7, 2, event_kind::began});
  feed(p, {5000, in_doubt, 7, 2, event_kind::ended});
  p.window_ended(6000);
  const profile found = p.result();
  ASSERT_EQ(found.at_end.size(), 1U);
  EXPECT_THAT(found.at_end[0].holders, ElementsAre(1));
  EXPECT_THAT(found.at_end[0].waiters, ElementsAre(2));
}

TEST(wait_profile, adds_the_sums_of_another_profile_and_refuses_malformed_ones) {
  profiler p({.keys = 8, .clients = 2});
  feed_one_long_wait(p);
  std::vector<double> sums = p.result().sums();
  profile merged;
  merged.add_sums(sums);
  merged.add_sums(sums);
  EXPECT_THAT(merged.all().ns, ElementsAre(0, 2 * 790, 2 * 100, 2 * 105));
  sums.pop_back();
  EXPECT_THROW(merged.add_sums(sums), std::runtime_error);
}

}  // namespace
}  // namespace lockmark::waits
