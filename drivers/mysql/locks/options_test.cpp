#include <gtest/gtest.h>

#include "drivers/mysql/mysql.hpp"

namespace lockmark::mysql {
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

}  // namespace
}  // namespace lockmark::mysql
