// The names in each description refer to that backend's own locks and topologies.
#include "drivers/backends.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "deploy/local/servers.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark {
namespace {

TEST(backends, are_found_by_their_schemes_topologies_and_locks) {
  for (const backend& b : backends::all) {
    const auto owner = backends::of<&backend::name>;
    for (const config::scheme& s : b.schemes) EXPECT_EQ(owner(s.name), b.name);
    for (const local::topology& t : b.local_servers().topologies) EXPECT_EQ(owner(t.name), b.name);
    for (const lock_kind& lock : b.locks()) EXPECT_EQ(owner(lock.name), b.name);
  }
}

TEST(backends, other_targets_get_the_defaults) {
  EXPECT_EQ(backends::of<&backend::make_admin>("tcp"), nullptr);
  EXPECT_TRUE(backends::of<&backend::keeps_data>("memory"));
}

TEST(backends, list_only_their_own_locks) {
  for (const backend& b : backends::all) {
    const auto known = distinct(b.locks(), &lock_kind::name);
    for (const auto list : {b.default_locks, b.table_locks, b.table_variants, b.stand_in_locks}) {
      for (const std::string_view word : split(list, ' ')) {
        EXPECT_THAT(known, testing::Contains(word.substr(0, word.find(':'))));
      }
    }
  }
}

TEST(backends, list_only_their_own_topologies) {
  for (const backend& b : backends::all) {
    const auto known = distinct(b.local_servers().topologies, &local::topology::name);
    EXPECT_THAT(split(b.fault_topologies, ' '), testing::IsSubsetOf(known));
    EXPECT_THAT(split(b.client_topologies, ' '), testing::IsSubsetOf(known));
  }
}

}  // namespace
}  // namespace lockmark
