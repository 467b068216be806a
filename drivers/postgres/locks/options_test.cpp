#include <gtest/gtest.h>

#include "drivers/postgres/locks/lock_driver.hpp"
#include "drivers/postgres/postgres.hpp"

namespace lockmark::postgres {
namespace {

// Every option accepts its preset, and no nonsense.
TEST(options, accept_their_presets) {
  for (const lock_kind& kind : kinds()) {
    for (const lock_option& o : kind.options) {
      EXPECT_TRUE(o.allows(o.preset)) << kind.name << " " << o.name;
      EXPECT_FALSE(o.allows("no such: value")) << kind.name << " " << o.name;
    }
  }
}

// What a commit waits for is left alone unless it is asked for.
TEST(options, set_what_a_commit_waits_for) {
  EXPECT_EQ(writing_settings({{"synchronous_commit", "server"}}).size(), 0U);
  EXPECT_EQ(writing_settings({{"synchronous_commit", "local"}}).at("synchronous_commit"), "local");
}

// The writers' lock knows its readers, and both their names.
TEST(kinds, belong_together) {
  EXPECT_EQ(advisory().readers, advisory_shared().name);
  EXPECT_TRUE(advisory_shared().has.has(feature::shared));
  EXPECT_EQ(advisory_shared().holders({}), 0U);
}

}  // namespace
}  // namespace lockmark::postgres
