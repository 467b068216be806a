#include "harness/measure/check/guard_replay.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <utility>
#include <vector>

namespace lockmark::check {
namespace {

struct clocks_20ns_apart final : clock_errors {
  std::int64_t between(std::uint32_t client, std::uint32_t other, std::int64_t) const override {
    return client == other ? 0 : 20;
  }
};

event guarded_event(event_kind kind, std::int64_t at_ns, std::uint32_t client,
                    std::uint64_t token) {
  event e{at_ns, token, 0, client, kind};
  e.guarded = true;
  return e;
}

// Client 1 holds from 0 until `first_ends_ns`. Client 2 holds from 100 to 200, with a higher token.
guard_counts replay_two_holds(std::int64_t first_ends_ns, bool first_writes = true) {
  std::vector events{guarded_event(event_kind::granted, 0, 1, 1),
                     guarded_event(event_kind::released, first_ends_ns, 1, 1),
                     guarded_event(event_kind::granted, 100, 2, 2),
                     guarded_event(event_kind::released, 200, 2, 2)};
  events[1].guarded = first_writes;
  std::ranges::sort(events, before);
  const clocks_20ns_apart clocks;
  guard_replay replay(3, true, &clocks);
  for (const event& e : events) replay.see(e);
  return replay.counts();
}

TEST(guard_replay, an_overlap_beyond_the_clock_error_is_proof) {
  for (const std::int64_t first_ends_ns : {121, 195, 205, 900}) {
    const guard_counts counts = replay_two_holds(first_ends_ns);
    EXPECT_EQ(counts.lost_updates, 1U) << first_ends_ns;
    EXPECT_EQ(counts.stale_accesses, 1U) << first_ends_ns;
  }
}

TEST(guard_replay, an_overlap_within_the_clock_error_is_not) {
  for (const std::int64_t first_ends_ns : {50, 101, 120}) {
    const guard_counts counts = replay_two_holds(first_ends_ns);
    EXPECT_EQ(counts.writes, 2U);
    EXPECT_EQ(counts.proofs() + counts.misjudged_without_order, 0U) << first_ends_ns;
  }
}

TEST(guard_replay, a_holder_that_skips_its_write_loses_nothing) {
  const guard_counts counts = replay_two_holds(900, false);
  EXPECT_EQ(counts.writes, 1U);
  EXPECT_EQ(counts.proofs(), 0U);
}

TEST(guard_replay, with_one_clock_it_equals_the_register) {
  std::mt19937 random(1);
  std::vector<guarded_register> registers(1);
  guard real(registers, true);
  guard_replay replay(3, true, nullptr);
  std::vector<std::uint64_t> tokens(3);
  std::vector<std::uint64_t> read(3);
  for (std::int64_t at_ns = 1; at_ns < 2'000; ++at_ns) {
    const auto client = static_cast<std::uint32_t>(random() % 3);
    std::uint64_t& token = tokens[client];
    if (token == 0) {
      token = static_cast<std::uint64_t>(at_ns) + (random() % 5);
      read[client] = real.read(0, token);
      replay.see(guarded_event(event_kind::granted, at_ns, client, token));
    } else {
      real.write(0, token, read[client]);
      replay.see(guarded_event(event_kind::released, at_ns, client, std::exchange(token, 0)));
    }
  }
  EXPECT_GT(real.counts().misjudged_without_order, 0U);
  EXPECT_EQ(replay.counts().lost_updates, real.counts().lost_updates);
  EXPECT_EQ(replay.counts().stale_accesses, real.counts().stale_accesses);
  EXPECT_EQ(replay.counts().misjudged_without_order, real.counts().misjudged_without_order);
}

}  // namespace
}  // namespace lockmark::check
