#include "runner/jobs/job_difference.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"

namespace lockmark::cli {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

TEST(jobs, differ_by_what_they_do_and_not_by_how_long) {
  const run::sample_run made;
  const report::recorded_run run{"first", run::to_json(made.r)};
  config::job job = made.r.job;
  EXPECT_THAT(other_job(run, job), IsEmpty());
  job.stop_duration += std::chrono::seconds{3};
  job.warmup += std::chrono::seconds{1};
  job.seed += 1;
  EXPECT_THAT(other_job(run, job), IsEmpty());
  job.wait += std::chrono::seconds{1};
  EXPECT_THAT(other_job(run, job), HasSubstr("wait is "));
}

}  // namespace
}  // namespace lockmark::cli
