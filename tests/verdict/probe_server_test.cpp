// Every built-in lock passes the lock probe on a real server.
#include <gtest/gtest.h>

#include <filesystem>

#include "runner/execution/execute.hpp"
#include "tests/support/backend_list.hpp"
#include "tests/support/test_program.hpp"

namespace lockmark::cli {
namespace {

// The probe must not depend on the job's short timeouts or on its single client.
constexpr const char* brief_job = R"(
load: {loop: closed, instances: 1, clients: 1}
keys: own
wait: 20ms
warmup: 0s
floor: 0s
stop: {duration: 20ms, samples: 0}
)";

class probe_on : public testing::TestWithParam<std::string> {};

TEST_P(probe_on, passes_every_built_in_lock) {
  const catalogue known;
  const scratch dir;
  resolved_target where = resolve_target("local:" + GetParam());
  for (const lock_kind& lock : known.locks()) {
    if (lock.rows == row_place::only_rows) continue;
    if (!runs_on(lock, where.form) || backend_of(lock.name) == "exec") continue;
    SCOPED_TRACE(lock.name);
    run_request request;
    request.job = config::parse_job(brief_job, "brief.yaml");
    request.job.lock = lock.name;
    request.runs = dir.path();
    const run::result r = execute(known, where, std::move(request)).result;
    if (!r.probe) FAIL() << "the probe did not run";
    EXPECT_EQ(r.violations(), 0U);
    // This lock loses updates by design.
    if (lock.name == "mysql/optimistic_update_time") continue;
    EXPECT_EQ(name_of(r.probe->state), "passed") << r.probe->text;
  }
}

INSTANTIATE_TEST_SUITE_P(servers, probe_on,
                         testing::ValuesIn(backend_names_and({"redis-independent"})));

}  // namespace
}  // namespace lockmark::cli
