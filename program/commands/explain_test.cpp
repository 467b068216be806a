// What a job does, in words.
#include "program/commands/explain.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "workloads/jobs.hpp"

namespace lockmark::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

std::string explanation_of(const std::string& name, const std::vector<std::string>& set = {}) {
  return explained(find_job(name, set), idea_of(find_job_text(name).yaml));
}

TEST(explained_job, says_load_keys_attempt_and_time) {
  EXPECT_EQ(explanation_of("contended"),
            "contended: How does the lock perform under contention?\n"
            "load     Closed loop with 16 clients (4 instances with 4 each). When an attempt ends, "
            "the client starts the next one after a think time of exponential(20ms).\n"
            "keys     All clients compete for the same key.\n"
            "attempt  A client holds the lock for 5ms. An attempt times out after 1s. If the lock "
            "uses a lease, the lease lasts 30s.\n"
            "time     500ms to measure lockmark's own overhead, then 1s of warm-up, then "
            "measurement until the run reaches 1000 samples and 5s (at most 15s). The total is "
            "6.5s to 16.5s, plus the time to start servers and finish pending attempts.\n");
}

TEST(explained_job, says_what_is_set) {
  EXPECT_THAT(
      explanation_of("contended", {"lock=redis/lua", "load.loop=open", "load.think=0s",
                                   "load.rate=100/s", "keys=own", "hold=0s", "renew=true",
                                   "floor=0s", "warmup=0s", "stop.samples=0", "stop.duration=2s"}),
      AllOf(HasSubstr("\nlock     redis/lua\n"), HasSubstr("at a constant rate of 100/s"),
            HasSubstr("uses a different key"),
            HasSubstr("releases the lock as soon as it is granted"),
            HasSubstr("lasts 30s and is renewed.\n"),
            HasSubstr("\n"
                      "time     2s of measurement. The total is 2s,")));
}

TEST(explained_job, says_the_faults) {
  EXPECT_THAT(explanation_of("faults/stale_release"),
              HasSubstr("\nfault    pause holder at 500ms, for 2250ms\n"));
  EXPECT_THAT(explanation_of("contended"), Not(HasSubstr("fault ")));
}

// Each begins with its purpose, and can be explained.
TEST(explained_job, is_any_that_is_shipped) {
  for (const auto& [name, yaml] : workloads::shipped_jobs()) {
    const std::string text = explanation_of(name, {"stop.at_most=1h"});
    const char* const length = name == "flash_sale" ? "until the last request" : ". The total is ";
    EXPECT_THAT(text, AllOf(HasSubstr("\nload     "), HasSubstr(length))) << name;
    EXPECT_FALSE(idea_of(std::string(yaml)).empty()) << name;
  }
}

}  // namespace
}  // namespace lockmark::cli
