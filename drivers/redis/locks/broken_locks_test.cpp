// Locks that are wrong as they are often written: the suite says of each what is wrong with it.
#include <gmock/gmock.h>

#include "deploy/local/cluster.hpp"
#include "deploy/local/versions.hpp"
#include "drivers/redis/testing/test_servers.hpp"
#include "tests/conformance/conformance.hpp"

namespace lockmark::redis {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

struct broken_server {
  static constexpr const char* topology = "redis";
};
using broken_redis_locks = servers_test<broken_server>;

// Whoever asks EXISTS after SETNX is granted always.
TEST_F(broken_redis_locks, setnx_whose_answer_is_ignored) {
  conformance::subject s{.kind = setnx(), .target = url()};
  s.release_checks_owner = false;
  EXPECT_THAT(conformance::findings(s, "exclusion.two-processes"), IsEmpty());
  EXPECT_THAT(conformance::findings(s, "exclusion.stress"), IsEmpty());
  s.options["grant"] = "exists";
  EXPECT_THAT(conformance::findings(s, "exclusion.two-processes"), Not(IsEmpty()));
  EXPECT_THAT(conformance::findings(s, "exclusion.stress"),
              Contains(HasSubstr("hold the lock at the same time")));
}

// A paused holder is a LIMIT only for a lock that promises no fencing tokens. One reader and
// one writer break no rule about the order of tokens, so only the LIMIT shows that there are none.
TEST_F(broken_redis_locks, declared_tokens_that_are_missing) {
  conformance::subject s{.kind = redisson_read(), .target = url()};
  s.writer = redisson_write();
  s.lease = 2s;
  EXPECT_THAT(conformance::findings(s, "holder.paused"), IsEmpty());
  s.kind.has = s.kind.has | feature::fencing_token;
  EXPECT_THAT(conformance::findings(s, "holder.paused"),
              Contains(HasSubstr("LIMIT instead of PASS")));
}

}  // namespace
}  // namespace lockmark::redis
