// Several blocks on the same sessions, and the cooldown of a run, under simulated time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "drivers/faulty/faulty.hpp"
#include "drivers/memory/memory.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/engine/run/testing/test_passing.hpp"
#include "workloads/workloads.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

class session_counter final : public passing_driver {
 public:
  using passing_driver::passing_driver;
  task<std::unique_ptr<session>> open(loop& l, instance who, time_point by) override {
    ++opened;
    return passing_driver::open(l, std::move(who), by);
  }

  int opened = 0;
};

struct block_series {
  std::vector<result> blocks;
  result last;
  int sessions = 0;
};

block_series run_blocks(std::string_view lock_name, const std::vector<std::string>& set,
                        std::size_t wanted) {
  const config::job job = config::parse_job(
      "load: {instances: 2, clients: 4}\nhold: 5ms\nwarmup: 100ms\nstop: {samples: 200}", "job",
      set);
  const auto locks = lock_name.starts_with("faulty") ? faulty::kinds() : memory::kinds();
  const lock_kind& lock = *std::ranges::find(locks, lock_name, &lock_kind::name);
  option_values options;
  for (const lock_option& o : lock.options) options.emplace(o.name, o.preset);
  for (const auto& [name, value] : job.options) options[name] = value;
  session_counter driver(lock.make({"memory:", {"id", {"k0"}}, options}));
  const workload_kind workload =
      lock.has.has(feature::optimistic) ? workloads::commit() : workloads::mutex();
  setup s{.job = job,
          .lock = lock,
          .behind = driver,
          .workload = workload,
          .run_id = "id",
          .target = "memory:",
          .topology = "memory"};
  block_series series;
  int polls = 0;
  s.blocks.finish = [&](result r) { series.blocks.push_back(std::move(r)); };
  s.blocks.next = [&] {
    if (++polls % 100 != 0) return block_order::wait;
    return series.blocks.size() < wanted ? block_order::measure : block_order::end;
  };
  s.blocks.start = [&] { ++s.job.seed; };
  simulated_clock clock;
  series.last = run_job_simulated(s, clock);
  series.sessions = driver.opened;
  return series;
}

TEST(run_blocks, share_their_sessions_but_not_their_counts) {
  for (const char* lock : {"memory/lock", "memory/try_lock", "memory/optimistic"}) {
    for (const auto& set :
         std::vector<std::vector<std::string>>{{}, {"load.loop=poisson", "load.rate=50/s"}}) {
      SCOPED_TRACE(lock);
      const block_series series = run_blocks(lock, set, 3);
      ASSERT_EQ(series.blocks.size(), 3U);
      EXPECT_EQ(series.sessions, 2);
      for (const result& r : series.blocks) {
        EXPECT_EQ(r.violations(), 0U);
        EXPECT_THAT(r.attempts(), testing::AllOf(testing::Ge(200U), testing::Lt(230U)));
        EXPECT_LT(r.grants_in_all, series.blocks.front().grants_in_all + 50);
        EXPECT_NEAR(r.tps() / series.blocks.front().tps(), 1, 0.3);
      }
      EXPECT_EQ(series.blocks.back().job.seed, series.blocks.front().job.seed + 2);
    }
  }
}

TEST(run_blocks, end_with_the_first_violation) {
  const block_series series = run_blocks("faulty/lock", {"options.two_holders=300"}, 5);
  EXPECT_EQ(series.blocks.size(), 1U);
  EXPECT_GT(series.last.violations(), 0U);
}

// Without think time, the holder of a polling lock takes it again at once, so the others starve.
TEST(run_cooldown, keeps_the_load_until_the_measured_attempts_have_finished) {
  for (const char* key : {"cooldown=true", "cooldown=false"}) {
    const block_series series = run_blocks("memory/try_lock", {key, "wait=2s", "warmup=0s"}, 2);
    ASSERT_EQ(series.blocks.size(), 2U);
    for (const result& r : series.blocks) EXPECT_EQ(r.totals.counts.not_granted(), 7U) << key;
  }
}

// The key serves 200/s, so the last measured attempt waits for half a second.
TEST(run_cooldown, keeps_the_rate_of_the_last_stage) {
  const result r = run_blocks("memory/lock",
                              {"load.loop=open", "load.rate=300/s", "load.clients=200", "warmup=0s",
                               "load.stages.1.duration=1s", "load.stages.1.target=300/s"},
                              1)
                       .last;
  EXPECT_EQ(r.attempts(), 300U);
  EXPECT_GT(r.grants_in_all, 400U);
}

}  // namespace
}  // namespace lockmark::run
