// The checks allocate nothing in a steady cycle. This program replaces operator new, so it must not
// run under a sanitizer, as programs with the label `unit` do.
#include <gtest/gtest.h>

#include <cstdlib>

#include "harness/measure/history_checker.hpp"

namespace {
std::size_t allocations = 0;
}

void* operator new(std::size_t bytes) {
  ++allocations;
  if (void* const memory = std::malloc(bytes)) return memory;
  throw std::bad_alloc();
}
void operator delete(void* memory) noexcept {
  std::free(memory);
}
void operator delete(void* memory, std::size_t) noexcept {
  std::free(memory);
}

namespace lockmark::run {
namespace {

TEST(history_checker, allocates_nothing_once_it_is_warm) {
  using enum check::event_kind;
  constexpr std::uint32_t cycles = 50'000;
  for (const std::uint32_t keys : {1'000'000'000U, 5'000U, 1U}) {
    window measured;
    measured.start_ns = 0;
    history_checker::shape shape;
    shape.keys = keys;
    shape.clients = shape.competitors = 2;
    history_checker checker(shape, measured);
    std::int64_t now_ns = 0;
    std::size_t when_warm = 0;
    for (std::uint32_t cycle = 0; cycle < cycles + (cycles / 5); ++cycle) {
      if (cycle == cycles) when_warm = allocations;
      for (const auto& [kind, client] : {std::pair{began, 0U},
                                         {began, 1U},
                                         {granted, 0U},
                                         {released, 0U},
                                         {granted, 1U},
                                         {released, 1U}}) {
        now_ns += 1000;
        checker.see({now_ns, 0, cycle % keys, client, kind, true});
      }
    }
    EXPECT_GT(when_warm, 0U);
    EXPECT_EQ(allocations, when_warm) << keys << " keys";
  }
}

}  // namespace
}  // namespace lockmark::run
