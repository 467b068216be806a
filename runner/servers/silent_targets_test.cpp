#include "runner/servers/silent_targets.hpp"

#include <gtest/gtest.h>

#include "harness/api/driver.hpp"

namespace lockmark::cli {
namespace {

using namespace std::chrono_literals;

config::job job_with_lock(const char* lock) {
  config::job job;
  job.lock = lock;
  return job;
}

TEST(silent_targets, gives_up_after_two_timeouts_of_one_client_on_one_target) {
  silent_targets targets;
  targets.note_failure("a", job_with_lock("redis/lua"), "no reply", 4s);
  EXPECT_NO_THROW(targets.check("a", job_with_lock("redis/lua")));
  targets.note_failure("a", job_with_lock("redis/redisson"), "no reply", 4s);
  EXPECT_THROW(targets.check("a", job_with_lock("redis/setnx")), no_server);
  EXPECT_NO_THROW(targets.check("b", job_with_lock("redis/lua")));
  EXPECT_NO_THROW(targets.check("a", job_with_lock("exec/redisson")));
}

TEST(silent_targets, keeps_trying_after_other_failures) {
  const config::job job = job_with_lock("redis/lua");
  silent_targets targets;
  targets.note_reached("reached", job);
  for (const char* const error : {"first", "second", "third"}) {
    targets.note_failure("reached", job, "no reply", 4s);
    targets.note_failure("quick", job, "refused", 1ms);
    targets.note_failure("changing", job, error, 4s);
  }
  for (const char* const target : {"reached", "quick", "changing"}) {
    EXPECT_NO_THROW(targets.check(target, job)) << target;
  }
}

}  // namespace
}  // namespace lockmark::cli
