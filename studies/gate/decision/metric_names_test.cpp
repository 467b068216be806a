#include "studies/gate/decision/metric_names.hpp"

#include <gtest/gtest.h>

#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {
namespace {

TEST(gate_metric_names, are_accepted_as_they_are_shown_and_as_they_were_released) {
  for (const metric& m : known_metrics(true)) {
    EXPECT_EQ(released_name(m.name), m.name);
    EXPECT_EQ(released_name(label_of(m.name)), m.name);
    EXPECT_EQ(released_name(option_name_of(m.name)), m.name);
  }
  EXPECT_EQ(label_of("throughput"), "TPS");
  EXPECT_EQ(released_name("Recovery"), "recovery");
}

TEST(gate_metric_names, keep_an_operation_and_an_unknown_name) {
  EXPECT_EQ(released_name("Check_out.P99"), "Check_out.acquire_p99");
  EXPECT_EQ(label_of("check_out.acquire_p99"), "check_out.p99");
  for (const char* unknown : {"", ".", "P42", "p99.9"}) EXPECT_EQ(released_name(unknown), unknown);
}

}  // namespace
}  // namespace lockmark::gate
