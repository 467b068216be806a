// Exercises an installed lockmark in a way that needs its preloaded libraries.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/test_program.hpp"

namespace lockmark::cli {

inline ended run_clock_fault(const std::filesystem::path& prefix,
                             const std::filesystem::path& where) {
  return program({prefix / "bin/lockmark", "run", "contended", "--on=local:redis-independent",
                  "--lock=redis/redlock", "--set=faults.1.do=jump_clock", "--set=faults.1.at=200ms",
                  "--set=faults.1.who=server 3", "--set=faults.1.by=60s", "--set=warmup=0s",
                  "--set=floor=0s", "--set=stop.samples=0", "--duration=500ms", "--out",
                  where / "runs"},
                 where)
      .wait(run_limit);
}

inline void expect_clock_fault_works(const std::filesystem::path& prefix,
                                     const std::filesystem::path& where) {
  const ended e = run_clock_fault(prefix, where);
  EXPECT_TRUE(passed_or_noisy(e));
  EXPECT_THAT(e.out, testing::HasSubstr("the clock of server 3 jumped"));
}

}  // namespace lockmark::cli
