// One run that needs a file, a relay and a signal from agents on other machines. The other cases
// are in isolated_extended_test.cpp.
#include "tests/agents/isolated_fixture.hpp"

namespace lockmark::cli {
namespace {

using isolated_agents = isolated_fixture;

TEST_F(isolated_agents, use_a_local_tls_server_and_have_their_holder_killed) {
  const auto r = run_job(2,
                         "faults/holder_killed --on local:redis-tls --lock redis/lua --duration 3s "
                         "--hold 1s --set lease=1500ms");
  EXPECT_EQ(r["verdict"]["violations"], 0);
  EXPECT_EQ(r["safety"]["orphaned"]["holds"], 1);
  EXPECT_EQ(r["faults"].size(), 1U);
  EXPECT_THAT(r["faults"].dump(), testing::HasSubstr("remaining on the lease"));
  ASSERT_EQ(r["hosts"].size(), 2U);
  EXPECT_EQ(r["hosts"][0]["relayed"], true);
  EXPECT_THAT(r["provenance"]["preflight"].dump(),
              testing::HasSubstr("relayed through the coordinator"));
}

}  // namespace
}  // namespace lockmark::cli
