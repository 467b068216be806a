#include "studies/capacity/capacity_runs.hpp"

#include <gtest/gtest.h>

#include "harness/analysis/cause.hpp"

namespace lockmark::cli {
namespace {

TEST(observed_run, has_the_limit_that_the_run_itself_names) {
  run::result r;
  r.account.named = {
      {run::cause_kind::server, restored_message("bottleneck_both_cpus", {"30", "60"})}};
  EXPECT_EQ(observe(r, "run", {}).limit, run::resource::server);
  r.account.named = {
      {run::cause_kind::load_generator, restored_message("bottleneck_machine_cpu", {"1.8", "2"})}};
  EXPECT_EQ(observe(r, "run", {}).limit, run::resource::load_generator);
}

}  // namespace
}  // namespace lockmark::cli
