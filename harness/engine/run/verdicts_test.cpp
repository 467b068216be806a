// The progress and error verdicts, for broken and correct locks under simulated time.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "drivers/memory/memory.hpp"
#include "harness/analysis/diagnosis/error_verdict.hpp"
#include "harness/analysis/diagnosis/failure_causes.hpp"
#include "harness/analysis/diagnosis/progress_rules.hpp"
#include "harness/api/external_session.hpp"
#include "harness/engine/participants/interval_codec.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/engine/run/testing/test_passing.hpp"
#include "workloads/workloads.hpp"

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

// Times count from the start of the run.
struct defects {
  std::optional<duration> drops_release_at;  // once, on key 0
  bool admits_drop = false;                  // that release ends in doubt
  bool repeats_token = false;                // when that client acquires the key again
  bool ignores_lease = false;
  duration down_from{}, down_until{};
  std::string cause;  // reported while down
  bool doubts_renewals = false;
  bool doubts_releases = false;
  bool refuses_probe = false;
  bool interrupts_probe = false;

  std::uint32_t opened = 0;
  std::atomic<int> interrupts{0};
  time_point start{};
};

class defective_session final : public passing_session {
 public:
  defective_session(std::unique_ptr<session> inside, loop& l, instance who, defects& d)
      : passing_session(std::move(inside)), loop_(l), who_(std::move(who)), d_(d) {}

  task<outcome<grant>> acquire(request r) override {
    if (d_.interrupts_probe && who_.number >= 3) d_.interrupts = 1;
    if (elapsed() >= d_.down_from && elapsed() < d_.down_until) {
      if (!d_.cause.empty()) who_.on_error(d_.cause);
      co_return refusal::unavailable;
    }
    if (d_.ignores_lease) r.lease = 24h;
    const auto answer = co_await passing_session::acquire(r);
    if (!answer.done()) co_return answer;
    if (!dropped_ || !d_.repeats_token) token_ = answer.value().token;
    co_return grant{token_, answer.value().valid_until};
  }
  task<outcome<grant>> renew(request r) override {
    const auto answer = co_await passing_session::renew(r);
    if (d_.doubts_renewals) co_return doubt::deadline;
    co_return answer;
  }
  task<outcome<nothing>> release(request r) override {
    if (r.key == 0 && elapsed() >= d_.drops_release_at.value_or(24h)) {
      d_.drops_release_at.reset();
      dropped_ = true;
      if (d_.admits_drop) co_return doubt::connection_lost;
      co_return nothing{};
    }
    const auto answer = co_await passing_session::release(r);
    if (d_.doubts_releases) co_return doubt::connection_lost;
    co_return answer;
  }

 private:
  duration elapsed() const { return loop_.now() - d_.start; }
  loop& loop_;
  instance who_;
  std::uint64_t token_ = 0;
  bool dropped_ = false;
  defects& d_;
};

class defective_driver final : public passing_driver {
 public:
  defective_driver(std::unique_ptr<driver> inside, defects& d)
      : passing_driver(std::move(inside)), d_(d) {}

  task<std::unique_ptr<session>> open(loop& l, instance who, time_point by) override {
    if (++d_.opened > 3 && d_.refuses_probe) throw no_server("too many connections");
    auto inside = co_await passing_driver::open(l, who, by);
    co_return std::make_unique<defective_session>(std::move(inside), l, who, d_);
  }

 private:
  defects& d_;
};

class verdicts : public testing::Test {
 protected:
  static lock_kind kind(std::string_view name) {
    const auto all = memory::kinds();
    return *std::ranges::find(all, name, &lock_kind::name);
  }

  result simulate(const lock_kind& lock, const std::vector<std::string>& set = {}) {
    const config::job job = config::parse_job(
        "load: {instances: 3, clients: 1}\nkeys: one\nhold: 20ms\nwait: 500ms\nlease: 2s\n"
        "warmup: 0s\nstop: {duration: 6s, at_most: 6s}\n",
        "test.yaml", set);
    option_values options;
    for (const lock_option& o : lock.options) options.emplace(o.name, o.preset);
    const key_space keys = key_space::numbered(job.keys.count(job.clients_in_all()));
    defective_driver behind(lock.make({"memory:", {"test", keys}, options}), d_);
    const workload_kind workload =
        lock.has.has(feature::optimistic) ? workloads::commit() : workloads::mutex();
    setup s{.job = job,
            .lock = lock,
            .behind = behind,
            .workload = workload,
            .holders = lock.holders == nullptr ? 1 : lock.holders(options),
            .run_id = "test",
            .target = "memory:",
            .topology = "memory"};
    s.interrupts = &d_.interrupts;
    s.secrets = {"hunter2"};
    simulated_clock clock;
    d_.start = clock.now();
    d_.opened = 0;
    result r = run_job_simulated(s, clock);
    took_ = clock.now() - d_.start;
    return r;
  }

  void leak_for_good() {
    d_.drops_release_at = 1s;
    d_.ignores_lease = true;
  }

  const lock_kind polling_ = kind("memory/try_lock");
  const lock_kind reentrant_ = kind("memory/lock");
  defects d_;
  duration took_{};
};

TEST_F(verdicts, a_healthy_run_is_not_probed) {
  const result r = simulate(reentrant_);
  EXPECT_EQ(r.progress.state(), progress_state::ok);
  EXPECT_EQ(d_.opened, 3U);
  EXPECT_EQ(r.totals.errors.total(), 0U);
}

TEST_F(verdicts, starved_waiters_and_long_holds_are_not_stuck) {
  for (const lock_kind& lock : memory::kinds()) {
    for (const char* hold : {"hold=100ms", "hold=1500ms"}) {
      const result r = simulate(lock, {hold, "wait=50ms"});
      EXPECT_EQ(r.progress.state(), progress_state::ok) << lock.name << " " << hold;
    }
  }
  const result r = simulate(reentrant_, {"hold=20s", "renew=true"});
  EXPECT_EQ(r.progress.state(), progress_state::ok);
}

TEST_F(verdicts, the_probe_clears_an_unfair_lock) {
  const result r = simulate(polling_, {"hold=200ms", "wait=50ms"});
  EXPECT_GT(r.found.clients.never_granted, 0U);
  EXPECT_EQ(r.progress.probed, 1U);
  EXPECT_EQ(r.progress.state(), progress_state::ok);
}

TEST_F(verdicts, one_leaked_key_among_healthy_ones_is_stuck) {
  leak_for_good();
  const result r = simulate(polling_, {"keys=uniform(3)", "session_timeout=1s"});
  ASSERT_EQ(r.progress.keys.size(), 1U);
  EXPECT_TRUE(r.progress.stuck());
  EXPECT_EQ(r.progress.keys[0].key, 0U);
  EXPECT_EQ(duration{r.progress.keys[0].allowed_ns}, 2s);
  EXPECT_TRUE(judge_without_probe(r, polling_, true, "merged").stuck());
  EXPECT_EQ(judge_without_probe(r, polling_, false, "merged").state(), progress_state::unconfirmed);
}

// The lease ends during the drain, early in the probe, or long after the load.
TEST_F(verdicts, reentering_a_leaked_lock_does_not_hide_it) {
  for (const char* lease : {"lease=1s", "lease=2s", "lease=30s"}) {
    for (const char* wait : {"wait=500ms", "wait=20s"}) {
      d_.drops_release_at = 1s;
      const result r = simulate(reentrant_, {lease, wait});
      ASSERT_TRUE(r.progress.stuck()) << lease << " " << wait;
      EXPECT_EQ(r.progress.keys[0].summary.id, "stuck_reentered");
    }
  }
}

// The waiters retry during the outage, then block in the server until the leaked lease expires.
TEST_F(verdicts, an_earlier_outage_does_not_hide_a_reentered_leak) {
  d_.down_until = 500ms;
  lock_kind leased = reentrant_;
  leased.has = leased.has.without(feature::session_bound);
  for (const char* lease : {"lease=1s", "lease=5s", "lease=30s"}) {
    for (const char* wait : {"wait=500ms", "wait=8s", "wait=20s"}) {
      SCOPED_TRACE(fmt::format("{} {}", lease, wait));
      EXPECT_EQ(simulate(leased, {lease, wait}).progress.state(), progress_state::ok);
      for (const bool in_doubt : {false, true}) {
        d_.drops_release_at = 0s;
        d_.admits_drop = in_doubt;
        EXPECT_TRUE(simulate(leased, {lease, wait}).progress.stuck()) << in_doubt;
      }
    }
  }
}

TEST_F(verdicts, a_waiter_may_notice_the_end_of_a_leak_one_lease_late) {
  const result r = simulate(reentrant_, {"lease=5s"});
  const auto is_leak = [&](duration granted_after, bool call_in_doubt) {
    const check::suspect_key k{.since_ns = duration{4s}.count(),
                               .granted_ns = duration{9950ms}.count(),
                               .released_ns = duration{10s}.count(),
                               .blocked_until_ns = (10s + granted_after).count(),
                               .reentered = true,
                               .abandoned = call_in_doubt};
    return progress_rules(r, reentrant_).acquired(k).has_value();
  };
  EXPECT_TRUE(is_leak(7s, true));
  EXPECT_FALSE(is_leak(7s, false));
  EXPECT_FALSE(is_leak(1s, true));
  EXPECT_FALSE(is_leak(12s, true));
}

// With some seeds, a waiter wakes up exactly one lease after the last grant.
TEST_F(verdicts, a_long_retry_pause_after_an_outage_is_not_stuck) {
  d_.down_until = 100ms;
  for (int seed = 1; seed <= 30; ++seed) {
    const result r = simulate(polling_, {"retry=jittered(1s, 10s)", "wait=20s", "hold=200ms",
                                         "give_up_after=60s", fmt::format("seed={}", seed)});
    EXPECT_EQ(r.progress.state(), progress_state::ok) << seed;
  }
}

TEST_F(verdicts, a_lease_explains_the_gap) {
  d_.drops_release_at = 1s;
  d_.admits_drop = true;
  EXPECT_EQ(simulate(polling_, {"lease=30s"}).progress.state(), progress_state::ok);
  EXPECT_GT(took_, 30s);
  d_.drops_release_at = 1s;
  EXPECT_EQ(simulate(polling_, {"lease=600s"}).progress.state(), progress_state::unconfirmed);
  EXPECT_LT(took_, 10s);
}

TEST_F(verdicts, a_confirmed_release_that_frees_nothing_is_named_as_a_leak) {
  d_.drops_release_at = 1s;
  const result r = simulate(polling_, {"lease=30s"});
  ASSERT_EQ(r.progress.state(), progress_state::unconfirmed);
  EXPECT_THAT(text_of(r.progress.keys[0].summary), HasSubstr("leaks keys: key 0 stayed locked"));
}

TEST_F(verdicts, a_lock_without_expiry_is_expected_to_stick_only_after_a_lost_request) {
  lock_kind plain = polling_;
  plain.has = {};
  leak_for_good();
  EXPECT_EQ(simulate(plain).progress.state(), progress_state::stuck);
  leak_for_good();
  d_.admits_drop = true;
  EXPECT_EQ(simulate(plain).progress.state(), progress_state::expected);
}

TEST_F(verdicts, an_outage_is_not_stuck) {
  d_.down_from = 2s;
  d_.down_until = 1h;
  const result r = simulate(polling_, {"give_up_after=60s", "hold=2ms"});
  EXPECT_EQ(r.progress.state(), progress_state::unconfirmed);
  EXPECT_TRUE(judge_errors(r).many);
  EXPECT_EQ(r.totals.errors.texts.at(0).text, "acquire failed: server unavailable");
}

TEST_F(verdicts, a_probe_that_cannot_connect_confirms_nothing) {
  leak_for_good();
  d_.refuses_probe = true;
  const result r = simulate(polling_);
  ASSERT_EQ(r.progress.state(), progress_state::unconfirmed);
  EXPECT_THAT(text_of(r.progress.keys[0].summary), HasSubstr("too many connections"));
}

TEST_F(verdicts, an_interrupt_ends_the_probe) {
  leak_for_good();
  d_.interrupts_probe = true;
  EXPECT_EQ(simulate(polling_, {"lease=30s"}).how, ending::interrupted);
  EXPECT_LT(took_, 9s);
}

TEST_F(verdicts, a_brief_outage_is_reported_without_its_password) {
  d_.down_from = 2s;
  d_.down_until = 2200ms;
  d_.cause = "READONLY\nhunter2 redis://u:other@h";
  const result r = simulate(reentrant_);
  EXPECT_TRUE(judge_errors(r).unexpected);
  EXPECT_FALSE(judge_errors(r).many);
  ASSERT_EQ(r.totals.errors.texts.size(), 1U);
  EXPECT_EQ(r.totals.errors.texts[0].text, "READONLY *** redis://u:***@h");
  EXPECT_NEAR(r.errors_during.value_or(time_span{}).from_s, 2, 0.6);
}

TEST_F(verdicts, a_lost_server_has_its_cause) {
  d_.down_until = 1h;
  d_.cause = "invalid auth token";
  const result r = simulate(polling_, {"give_up_after=1s"});
  EXPECT_EQ(r.how, ending::server_lost);
  EXPECT_THAT(r.why, HasSubstr("invalid auth token"));
}

TEST_F(verdicts, many_renewals_or_releases_in_doubt_invalidate_a_run) {
  d_.doubts_renewals = true;
  result r = simulate(reentrant_, {"hold=1s", "renew=true", "wait=5s"});
  EXPECT_FALSE(r.verdict.valid);
  EXPECT_THAT(text_of(r.verdict.reasons.at(0)), HasSubstr("renewal in doubt"));
  d_.doubts_releases = true;
  r = simulate(reentrant_);
  EXPECT_FALSE(r.verdict.valid);
  EXPECT_THAT(text_of(r.verdict.reasons.at(0)), HasSubstr("release in doubt"));
  r.job.faults = {{"1.do", "stall"}, {"1.who", "servers"}, {"1.at", "0s"}, {"1.for", "1ms"}};
  EXPECT_TRUE(judge_errors(r).many) << "a harmless fault excuses nothing";
  r.job.faults["1.for"] = "6s";
  EXPECT_FALSE(judge_errors(r).many);
}

TEST_F(verdicts, a_client_may_get_its_token_again_only_after_an_unconfirmed_release) {
  d_.drops_release_at = 1s;
  d_.repeats_token = true;
  EXPECT_GT(simulate(reentrant_).found.stale_tokens, 0U);
  d_.drops_release_at = 1s;
  d_.admits_drop = true;
  EXPECT_EQ(simulate(reentrant_).violations(), 0U);
}

TEST(token_order, an_unconfirmed_release_excuses_no_other_client_and_no_overtaken_token) {
  const auto grant_of = [](std::uint32_t client, std::uint64_t token) {
    return check::event{0, token, 0, client, check::event_kind::granted};
  };
  check::token_order order(1, 2, 1);
  order.granted(grant_of(0, 5));
  order.release_unconfirmed(grant_of(0, 0), 5);
  order.granted(grant_of(1, 5));
  EXPECT_EQ(order.stale(), 1U);
  order.granted(grant_of(1, 6));
  order.granted(grant_of(0, 5));
  EXPECT_EQ(order.stale(), 2U);
}

TEST(error_counts, stay_bounded_and_survive_encoding) {
  interval sent;
  for (int i = 0; i < 100; ++i) sent.errors.add(fmt::format("{}{:x<1000}", i, ""));
  for (int i = 0; i < 5; ++i) sent.errors.add("late but common");
  const std::string bytes = encode(sent);
  EXPECT_LT(bytes.size(), 6000U);
  interval received;
  decode(bytes, received);
  EXPECT_EQ(received.errors.total(), 105U);
  EXPECT_EQ(received.errors.texts.at(0).text, "late but common");
  EXPECT_EQ(received.errors.texts.at(0).count, 5U);
  EXPECT_THROW(decode(bytes.substr(0, bytes.size() - 9), received), std::runtime_error);
}

// A run that lost its server, with these errors from one participant.
result lost_after(std::initializer_list<error_origin> origins) {
  interval sent;
  for (const error_origin origin : origins) sent.errors.add(no_external_reply, 1, origin);
  interval received;
  decode(encode(sent), received);
  result r;
  r.how = ending::server_lost;
  r.why = "the server is silent";
  r.totals.errors.merge(received.errors);
  r.totals.errors.redact({"secret"});
  apply_error_verdict(r);
  return r;
}

TEST(error_counts, show_a_hang_by_their_origin_and_not_by_their_text) {
  const result thrown = lost_after({error_origin::driver});
  EXPECT_FALSE(has_hung(thrown));
  EXPECT_EQ(thrown.why,
            "the server is silent; most common error: the lock client did not reply in time");
  for (const result& r : {lost_after({error_origin::no_reply}),
                          lost_after({error_origin::driver, error_origin::no_reply}),
                          lost_after({error_origin::no_reply, error_origin::driver})}) {
    EXPECT_TRUE(has_hung(r));
    EXPECT_EQ(r.why, "the lock client did not reply in time: it hangs, or the server is silent");
  }
}

}  // namespace
}  // namespace lockmark::run
