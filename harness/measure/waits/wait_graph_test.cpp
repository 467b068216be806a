#include "harness/measure/waits/wait_graph.hpp"

#include <gtest/gtest.h>

#include "harness/api/outcome.hpp"

namespace lockmark::waits {
namespace {

using check::event_kind;

constexpr std::int64_t long_ns = 1'000'000'000;

struct scene {
  explicit scene(std::uint32_t permits = 1) : graph(8, permits, 1000) {}

  void holds(std::uint32_t client, std::uint32_t key, bool shared = false) {
    for (const event_kind kind : {event_kind::began, event_kind::granted}) {
      graph.see({.key = key, .client = client, .kind = kind, .shared = shared, .step = 1});
    }
  }
  void wants(std::uint32_t client, std::uint32_t key, bool shared = false) {
    graph.see({.key = key, .client = client, .shared = shared, .step = 2});
  }
  void gives_up(std::uint32_t client, std::int64_t at_ns) {
    const auto refused = static_cast<std::uint64_t>(check::answer::refused);
    graph.see({.at_ns = at_ns, .token = refused, .client = client, .kind = event_kind::ended});
  }
  void make_ring(std::uint32_t clients, bool shared = false) {
    for (std::uint32_t c = 0; c < clients; ++c) holds(c, 10 + c, shared);
    for (std::uint32_t c = 0; c < clients; ++c) wants(c, 10 + ((c + 1) % clients), shared);
  }

  wait_graph graph;
};

TEST(wait_graph, counts_a_cycle_once_and_lists_its_clients) {
  scene s;
  s.make_ring(3);
  for (std::uint32_t c = 0; c < 3; ++c) s.gives_up(c, long_ns);
  EXPECT_EQ(s.graph.found().cycles, 1U);
  const auto& members = s.graph.found().shortest.members;
  ASSERT_EQ(members.size(), 3U);
  for (std::size_t n = 0; n < 3; ++n) {
    EXPECT_EQ(members[n].holds, 10 + members[n].client);
    EXPECT_EQ(members[n].awaits, members[(n + 1) % 3].holds);
  }
}

TEST(wait_graph, a_chain_and_a_ring_of_readers_are_no_deadlock) {
  scene chain;
  chain.holds(0, 1);
  chain.holds(1, 2);
  chain.wants(0, 2);
  chain.wants(1, 3);
  chain.gives_up(0, long_ns);
  EXPECT_EQ(chain.graph.found().cycles, 0U);

  scene readers;
  readers.make_ring(2, true);
  readers.gives_up(0, long_ns);
  EXPECT_EQ(readers.graph.found().cycles, 0U);
}

TEST(wait_graph, a_prompt_refusal_is_no_deadlock_but_a_prompt_abort_is) {
  scene s;
  s.make_ring(2);
  s.gives_up(0, 10);
  EXPECT_EQ(s.graph.found().cycles, 0U);
  const auto aborted = static_cast<std::uint64_t>(refusal::deadlock);
  s.graph.see({.at_ns = 20, .token = aborted, .client = 1, .kind = event_kind::refused});
  EXPECT_EQ(s.graph.found().cycles, 1U);
}

TEST(wait_graph, a_semaphore_deadlocks_only_if_every_holder_waits) {
  for (const std::uint32_t waiting : {3U, 4U}) {
    scene s(2);
    for (std::uint32_t c = 0; c < 4; ++c) s.holds(c, c % 2);
    for (std::uint32_t c = 0; c < waiting; ++c) s.wants(c, 1 - (c % 2));
    for (std::uint32_t c = 0; c < waiting; ++c) s.gives_up(c, long_ns);
    EXPECT_EQ(s.graph.found().cycles, waiting == 4 ? 1U : 0U);
  }
}

}  // namespace
}  // namespace lockmark::waits
