// The lock probe within a run, on correct and broken locks, under simulated time.
#include "harness/engine/run/lock_probe.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "drivers/faulty/faulty.hpp"
#include "drivers/memory/memory.hpp"
#include "harness/analysis/saving/result_json.hpp"
#include "harness/engine/run/testing/test_passing.hpp"
#include "workloads/workloads.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::StartsWith;

struct quirks {
  bool ignores_release = false;
  duration fixed_lease{};  // replaces the requested one, and the client is not told
  double refused_share = 0;
  int most_sessions = 100;
  bool throws_after_grant = false;
  bool throws_before_release = false;
};

struct session_counts {
  int opened = 0;
  int open = 0;
};

class quirky_session final : public passing_session {
 public:
  quirky_session(std::unique_ptr<session> inside, quirks q, session_counts& counts)
      : passing_session(std::move(inside)), quirks_(q), counts_(counts), random_(counts.opened) {}

  task<outcome<grant>> acquire(request r) override {
    if (std::bernoulli_distribution(quirks_.refused_share)(random_)) co_return refusal::busy;
    if (quirks_.throws_after_grant) {
      const auto reply = co_await passing_session::acquire(r);
      if (reply.done()) throw no_server("permission denied");
      co_return reply;
    }
    if (quirks_.fixed_lease == 0s) co_return co_await passing_session::acquire(r);
    r.lease = quirks_.fixed_lease;
    const auto reply = co_await passing_session::acquire(r);
    if (!reply.done()) co_return reply;
    co_return grant{.token = reply.value().token};
  }
  task<outcome<nothing>> release(request r) override {
    if (quirks_.throws_before_release) throw no_server("permission denied");
    if (quirks_.ignores_release) co_return nothing{};
    co_return co_await passing_session::release(r);
  }
  task<void> close() override {
    --counts_.open;
    return passing_session::close();
  }

 private:
  const quirks quirks_;
  session_counts& counts_;
  std::mt19937 random_;
};

class quirky_driver final : public passing_driver {
 public:
  quirky_driver(std::unique_ptr<driver> inside, quirks q, session_counts& counts)
      : passing_driver(std::move(inside)), quirks_(q), counts_(counts) {}

  task<std::unique_ptr<session>> open(loop& l, instance who, time_point by) override {
    if (counts_.open == quirks_.most_sessions) throw no_server("too many connections");
    ++counts_.open;
    ++counts_.opened;
    auto opened = co_await passing_driver::open(l, std::move(who), by);
    co_return std::make_unique<quirky_session>(std::move(opened), quirks_, counts_);
  }

 private:
  const quirks quirks_;
  session_counts& counts_;
};

constexpr const char* one_client_job = R"(
load: {loop: closed, instances: 1, clients: 1}
keys: own
hold: 1ms
lease: 10ms
wait: 10ms
warmup: 0s
stop: {duration: 100ms, samples: 0}
)";

class lock_probe_test : public testing::Test {
 protected:
  result run(std::string_view name, quirks q = {}, const option_values& flaws = {}) {
    std::vector<lock_kind> kinds = memory::kinds();
    std::ranges::copy(memory::shared_kinds(), std::back_inserter(kinds));
    const lock_kind& kind = *std::ranges::find(kinds, name, &lock_kind::name);
    option_values options;
    for (const lock_option& o : kind.options) options[std::string(o.name)] = o.preset;
    const std::uint32_t holders = kind.holders == nullptr ? 1 : kind.holders(options);
    const names one_key{"test", key_space::numbered(1)};
    sessions_ = {};
    options.insert(flaws.begin(), flaws.end());
    const lock_kind flawed = faulty::version_of(kind, "flawed");
    quirky_driver behind(flawed.make({"memory:", one_key, options}), q, sessions_);
    const workload_kind workload =
        kind.has.has(feature::optimistic) ? workloads::commit() : workloads::mutex();
    setup s{.job = job_,
            .lock = kind,
            .behind = behind,
            .workload = workload,
            .holders = holders,
            .run_id = "test",
            .target = "memory:",
            .topology = "memory"};
    s.probe = &record_;
    s.interrupts = &interrupts_;
    if (!keeps_record_) record_ = {};
    simulated_clock clock;
    const time_point began = clock.now();
    result r = run_job_simulated(s, clock);
    took_ = clock.now() - began;
    EXPECT_EQ(sessions_.open, 0);
    return r;
  }

  static const probe_finding& finding_of(const result& r) {
    if (!r.probe) throw std::logic_error("the run has no probe result");
    return *r.probe;
  }
  static std::string_view state_of(const result& r) { return name_of(finding_of(r).state); }

  config::job job_ = config::parse_job(one_client_job, "test.yaml");
  probe_record record_;
  bool keeps_record_ = false;
  std::atomic<int> interrupts_{0};
  session_counts sessions_;
  duration took_{};
};

TEST_F(lock_probe_test, passes_correct_locks_quickly_and_leaves_the_load_alone) {
  for (const char* name : {"memory/lock", "memory/try_lock", "memory/semaphore", "memory/read",
                           "memory/write", "memory/optimistic"}) {
    SCOPED_TRACE(name);
    const result r = run(name);
    EXPECT_EQ(state_of(r), "passed") << finding_of(r).text;
    EXPECT_EQ(r.how, ending::complete) << r.why;
    EXPECT_EQ(r.violations(), 0U);
    EXPECT_EQ(r.success_rate(), 1);
    EXPECT_LT(took_, 500ms);
  }
}

TEST_F(lock_probe_test, fails_a_lock_that_always_grants_before_any_load) {
  for (const char* name : {"memory/lock", "memory/try_lock", "memory/semaphore"}) {
    SCOPED_TRACE(name);
    const result r = run(name, {}, {{"delay", "20ms"}, {"two_holders", "1"}});
    EXPECT_EQ(state_of(r), "granted_twice");
    EXPECT_EQ(r.how, ending::failed);
    EXPECT_EQ(r.why, finding_of(r).text);
    EXPECT_EQ(r.violations(), 1U);
    EXPECT_EQ(r.attempts(), 0U);
    EXPECT_GT(r.started_wall_ns, 0);
    EXPECT_EQ(to_json(r).at("verdict").at("held"), false);
  }
}

TEST_F(lock_probe_test, reports_a_fatal_error_that_leaves_the_key_locked) {
  for (const quirks q : {quirks{.throws_after_grant = true}, {.throws_before_release = true}}) {
    EXPECT_THAT([&] { run("memory/try_lock", q); },
                testing::ThrowsMessage<no_server>(HasSubstr("permission denied")));
    EXPECT_EQ(sessions_.open, 0);
  }
}

TEST_F(lock_probe_test, fails_an_optimistic_lock_that_never_conflicts) {
  const result r = run("memory/optimistic", {}, {{"lost_updates", "1"}});
  EXPECT_EQ(state_of(r), "granted_twice");
  EXPECT_EQ(r.violations(), 1U);
}

TEST_F(lock_probe_test, fails_a_release_without_effect_even_if_the_lease_expires) {
  for (const char* name : {"memory/lock", "memory/try_lock"}) {
    for (const duration lease : {0s, 2s, 3s}) {
      SCOPED_TRACE(testing::Message() << name << ", lease in ns: " << lease.count());
      const result r = run(name, {.ignores_release = true, .fixed_lease = lease});
      EXPECT_EQ(state_of(r), "never_freed");
      EXPECT_THAT(r.why, HasSubstr("probe=false"));
      ASSERT_TRUE(r.progress.stuck());
      EXPECT_THAT(text_of(r.progress.keys.front().summary), StartsWith("STUCK: "));
      EXPECT_EQ(r.violations(), 0U);
      EXPECT_LT(took_, 5s);
    }
  }
}

TEST_F(lock_probe_test, takes_a_short_lease_neither_for_a_second_holder_nor_for_a_release) {
  EXPECT_EQ(state_of(run("memory/lock", {.fixed_lease = 80ms})), "inconclusive");
  EXPECT_EQ(state_of(run("memory/lock", {.ignores_release = true, .fixed_lease = 1s})),
            "inconclusive");
}

TEST_F(lock_probe_test, passes_a_slow_lock_and_one_that_refuses_at_random) {
  EXPECT_EQ(state_of(run("memory/lock", {}, {{"delay", "400ms"}})), "passed");
  EXPECT_EQ(state_of(run("memory/try_lock", {.refused_share = 0.5})), "passed");
}

TEST_F(lock_probe_test, never_fails_a_lock_for_lost_replies_or_a_stall) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const bool is_rare = seed % 2 == 0;
    const result r =
        run("memory/lock", {},
            {{"lost_replies", is_rare ? "0.03" : "0.4"}, {"seed", std::to_string(seed)}});
    EXPECT_FALSE(finding_of(r).has_failed()) << seed;
    EXPECT_TRUE(!is_rare || state_of(r) == "passed") << seed << finding_of(r).text;
  }
  for (int at_ms = 0; at_ms < 200; at_ms += 5) {
    const result r = run(
        "memory/lock", {},
        {{"delay", "10ms"}, {"stall_at", std::to_string(at_ms) + "ms"}, {"stall_for", "2500ms"}});
    EXPECT_FALSE(finding_of(r).has_failed()) << at_ms;
  }
}

TEST_F(lock_probe_test, leaves_an_occasional_second_holder_to_the_load) {
  EXPECT_EQ(run("memory/lock", {}, {{"two_holders", "2"}}).how, ending::complete);
}

TEST_F(lock_probe_test, is_inconclusive_without_a_second_connection_and_tries_twice) {
  keeps_record_ = true;
  for (const int sessions : {2, 2, 1}) {
    const result r = run("memory/lock", {.most_sessions = 1});
    EXPECT_EQ(finding_of(r).text, "the lock probe was inconclusive: too many connections");
    EXPECT_EQ(r.how, ending::complete);
    EXPECT_EQ(r.totals.errors.total(), 0U);
    EXPECT_EQ(sessions_.opened, sessions);
  }
}

TEST_F(lock_probe_test, reuses_a_pass_and_a_failure) {
  run("memory/lock");
  keeps_record_ = true;
  EXPECT_EQ(state_of(run("memory/lock")), "passed");
  EXPECT_EQ(sessions_.opened, 1);
  record_ = {};
  run("memory/lock", {.ignores_release = true});
  EXPECT_TRUE(run("memory/lock", {.ignores_release = true}).progress.stuck());
  EXPECT_EQ(sessions_.opened, 0);
}

TEST_F(lock_probe_test, can_be_turned_off) {
  job_.probe = false;
  const result r = run("memory/lock", {}, {{"two_holders", "1"}});
  EXPECT_EQ(state_of(r), "off");
  EXPECT_EQ(r.how, ending::complete);
}

TEST_F(lock_probe_test, gives_way_to_an_interrupt) {
  interrupts_ = 1;
  const result r = run("memory/lock", {.ignores_release = true});
  EXPECT_EQ(state_of(r), "inconclusive");
  EXPECT_EQ(r.how, ending::interrupted);
}

}  // namespace
}  // namespace lockmark::run
