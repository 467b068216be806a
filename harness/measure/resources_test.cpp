#include "harness/measure/resources.hpp"

#include <gtest/gtest.h>

namespace lockmark::run {
namespace {

TEST(resource_meter, measures_levels_from_before_the_clients_connected) {
  resource_meter meter({{"now.connections", 100}, {"commands", 5}});
  meter.load_begins({{"now.connections", 104}});
  meter.see({{"now.connections", 130}});
  meter.see({{"now.connections", 110}});
  meter.see({});
  ASSERT_EQ(meter.result().size(), 1U);
  const resource_use& use = meter.result()[0];
  EXPECT_EQ(use.name, "connections");
  EXPECT_EQ(use.peak, 30);
  EXPECT_EQ(use.growth(), 6);
}

}  // namespace
}  // namespace lockmark::run
