// Each rule about holds and results sees a broken lock and a correct one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "studies/audit/model/testing/story.hpp"

namespace lockmark::audit {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

TEST(model_exclusion, a_grant_entitles_its_holder_until_it_begins_to_release) {
  for (const int release_begins : {50, 150}) {
    story s(lasting_lease);
    s.acquire(0, 0, 1);
    s.release(0, release_begins, 200);
    s.acquire(1, 99, 100);
    EXPECT_THAT(s.verdict(), StartsWith(release_begins < 100 ? "PASS" : "exclusion: "));
  }
}

TEST(model_exclusion, a_lease_ends_by_itself_but_not_early) {
  for (const int taken_over : {1000, 2000}) {
    story s(short_lease);
    s.acquire(0, 0, 1);
    s.acquire(1, 5, taken_over);
    EXPECT_THAT(s.verdict(), HasSubstr(taken_over < 2000 ? "before its lease ends" : "PASS"));
  }
}

TEST(model_exclusion, a_holder_that_is_told_of_the_loss_is_not_entitled) {
  for (const bool is_told : {false, true}) {
    story s(with_watchdog);
    s.acquire(0, 0, 1);
    s.fault(0, disruption::outage, 100, 12'000);
    if (is_told) s.tell_loss(0, 7000);
    s.acquire(1, 200, 8100);
    EXPECT_THAT(s.verdict(),
                StartsWith(is_told ? "PASS" : "LIMIT: two holders after a long delay"));
  }
}

TEST(model_exclusion, a_watchdog_must_survive_one_reset_but_not_two) {
  story s(with_watchdog);
  s.acquire(0, 0, 1);
  s.fault(0, disruption::reset, 2600, 2601);
  s.acquire(1, 2700, 8000);
  EXPECT_EQ(s.verdict(), "exclusion: the watchdog loses the lock after one failed renewal");
  EXPECT_FALSE(s.judge().violations.front().is_proof);
  s.fault(0, disruption::reset, 5300, 5301);
  EXPECT_THAT(s.verdict(), StartsWith("LIMIT"));
}

TEST(model_exclusion, a_hold_that_begins_after_an_outage_is_not_excused_by_it) {
  story s(with_watchdog);
  s.fault(0, disruption::outage, 0, 9000);
  s.acquire(0, 9100, 9101);
  s.acquire(1, 9200, 17'200);
  EXPECT_THAT(s.verdict(), HasSubstr("does not renew the next hold"));
}

TEST(model_exclusion, a_waiter_with_an_expired_session_must_not_be_granted_the_lock) {
  story s(with_session);
  s.acquire(1, 0, 1);
  s.acquire(0, 10, 21'010);
  s.fault(0, disruption::partition, 20, 20'000);
  s.release(1, 21'000, 21'001);
  s.acquire(2, 21'020, 21'021);
  EXPECT_THAT(s.verdict(), HasSubstr("has expired is still granted"));
}

story delayed_grant(lock_contract lock, std::uint64_t delayed_token = 0) {
  story s(lock);
  s.acquire(0, 0, 2500).token = delayed_token;
  s.fault(0, disruption::partition, 1, 2499);
  s.acquire(1, 1500, 2001).token = 5;
  return s;
}

TEST(model_exclusion, a_grant_that_expired_on_its_way_must_not_look_valid) {
  story s = delayed_grant(short_lease);
  EXPECT_THAT(s.verdict(), StartsWith("validity: acquire reports success"));
  s.lock.reports_validity = true;
  s.events.calls[0].valid_until = story::at(4500);
  EXPECT_THAT(s.verdict(), StartsWith("validity: the reported validity ignores a delay"));
  s.events.calls[0].valid_until = story::at(2000);
  EXPECT_EQ(s.verdict(), "PASS");
}

TEST(model_exclusion, a_delayed_grant_is_not_taken_for_a_fresh_one_after_the_other_has_left) {
  story s = delayed_grant(short_lease);
  s.release(1, 2100, 2101);
  s.acquire(2, 2600, 2601);
  EXPECT_THAT(s.verdict(), StartsWith("validity: acquire reports success"));
}

TEST(model_exclusion, readers_share_and_a_semaphore_counts) {
  for (const std::uint32_t permits : {0U, 2U, 3U}) {
    story s(lasting_lease);
    s.lock.permits = permits;
    for (std::uint32_t n = 0; n < 3; ++n) s.acquire(n, 0, 1 + static_cast<int>(n)).is_shared = true;
    EXPECT_THAT(s.verdict(), HasSubstr(permits == 2 ? "more holders than it has permits" : "PASS"));
    s.acquire(3, 10, 11);
    EXPECT_GT(s.judge().count(rule::exclusion), permits == 2 ? 1U : 0U);
  }
}

TEST(model_exclusion, a_nested_lock_is_held_until_its_last_release) {
  story s(lasting_lease);
  s.lock.is_reentrant = true;
  s.acquire(0, 0, 1);
  s.acquire(0, 2, 3);
  s.release(0, 4, 5);
  s.acquire(1, 10, 11);
  EXPECT_THAT(s.verdict(), HasSubstr("before its last release"));
  s.release(0, 6, 7);
  EXPECT_EQ(s.verdict(), "PASS");
}

TEST(model_exclusion, nothing_is_granted_without_a_server) {
  story s(lasting_lease);
  s.fault(0, disruption::outage, 0, 100);
  s.acquire(0, 10, 11);
  EXPECT_THAT(s.verdict(), HasSubstr("without a server"));
}

TEST(model_exclusion, a_restart_excuses_two_holders_only_if_the_server_loses_data) {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.fault(every_process, disruption::server_loss, 10, 2000);
  s.acquire(1, 2100, 2101);
  EXPECT_THAT(s.verdict(), StartsWith("LIMIT"));
  s.lock.keeps_data = true;
  EXPECT_THAT(s.verdict(), StartsWith("exclusion: the lock is lost in a restart"));
}

TEST(model_harm, is_not_blamed_after_an_earlier_overlap) {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.acquire(1, 2, 3);
  s.release(0, 4, 5);
  s.acquire(2, 6, 7);
  EXPECT_EQ(s.judge().count(rule::exclusion), 2U);
}

TEST(model_harm, is_not_blamed_for_an_expiry) {
  story s(with_watchdog);
  s.acquire(0, 0, 1);
  s.release(1, 7000, 7001, reply::not_owner);
  s.acquire(2, 7100, 8100);
  EXPECT_THAT(s.verdict(), StartsWith("exclusion: the watchdog lets"));
  s.request(0, "EVAL", 5400);
  EXPECT_THAT(s.verdict(), StartsWith("harm: "));
  s.acquire(3, 7010, 7011, reply::busy);
  EXPECT_THAT(s.verdict(), StartsWith("exclusion: "));
}

TEST(model_harm, is_blamed_on_the_late_call_until_the_other_lease_should_end) {
  for (const int third_gets_it : {3700, 4010}) {
    story s(short_lease);
    s.acquire(0, 0, 1);
    s.acquire(1, 5, 2002);
    s.release(0, 2100, 2101, reply::not_owner);
    s.acquire(2, 2200, third_gets_it - 200);
    EXPECT_THAT(s.verdict(), StartsWith(third_gets_it < 4000 ? "harm: release can" : "PASS"));
  }
}

// A renews by GET and then PEXPIRE, or by one script, and the first reply is delayed.
TEST(model_renewal, must_not_succeed_after_another_client_got_the_lock) {
  for (const bool is_atomic : {false, true}) {
    story s(short_lease);
    s.acquire(0, 0, 1);
    s.renew(0, 50, 2600);
    s.request(0, is_atomic ? "EVAL" : "GET", 51);
    s.fault(0, disruption::partition, 52, 2550);
    s.acquire(1, 60, 2060);
    for (int ms = 61; ms < 2060; ms += 20) s.request(1, "SET", ms);
    if (!is_atomic) s.request(0, "PEXPIRE", 2551);
    EXPECT_THAT(s.verdict(), StartsWith(is_atomic ? "renewal: a renewal that outlasted"
                                                  : "renewal: renew reports success"));
  }
}

TEST(model_renewal, may_take_an_expired_lock_again_only_if_nobody_had_it) {
  story s(short_lease);
  s.acquire(0, 0, 1);
  s.renew(0, 3000, 3001);
  EXPECT_EQ(s.verdict(), "PASS");
  s.acquire(1, 2100, 2101);
  s.release(1, 2200, 2201);
  EXPECT_THAT(s.verdict(), StartsWith("renewal: "));
}

TEST(model_renewal, of_an_expired_lock_must_take_it_again) {
  story s(short_lease);
  s.acquire(0, 0, 1);
  s.renew(0, 3000, 3001);
  s.acquire(1, 3500, 3501);
  EXPECT_THAT(s.verdict(), StartsWith("renewal: renew reports success although"));
}

TEST(model_renewal, extends_the_entitlement_and_is_not_refused_in_time) {
  story s(short_lease);
  s.acquire(0, 0, 1);
  s.renew(0, 1000, 1001);
  s.acquire(1, 5, 2002);
  EXPECT_THAT(s.verdict(), HasSubstr("does not extend"));
  s.events.calls.back().got = reply::not_owner;
  EXPECT_THAT(s.verdict(), HasSubstr("cannot renew"));
}

TEST(model_release, reports_an_expired_lock_if_the_library_reports_anything) {
  story s(short_lease);
  s.acquire(0, 0, 1);
  s.acquire(1, 5, 2002);
  s.release(0, 2100, 2101);
  EXPECT_THAT(s.verdict(), StartsWith("release: release reports success"));
  s.events.calls.back().is_confirmed = false;
  EXPECT_EQ(s.verdict(), "PASS");
}

TEST(model_release, does_not_refuse_the_holder_unless_a_retry_can_explain_it) {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.release(0, 10, 20, reply::not_owner);
  EXPECT_THAT(s.verdict(), HasSubstr("refuses the client that holds"));
  s.fault(0, disruption::reset, 12, 13);
  EXPECT_EQ(s.verdict(), "PASS");
}

TEST(model_validity, of_a_fresh_grant_has_not_ended) {
  for (const int valid_until : {2000, 4900}) {
    story s(short_lease);
    s.acquire(1, 0, 1);
    s.renew(1, 1500, 1501);
    s.acquire(0, 5, 3001).valid_until = story::at(valid_until);
    s.release(1, 3000, 3002);
    EXPECT_THAT(s.verdict(), HasSubstr(valid_until == 2000 ? "already expired" : "PASS"));
  }
}

TEST(model_tokens, follow_the_order_of_the_grants_and_not_of_the_replies) {
  lock_contract fenced = short_lease;
  fenced.has_tokens = true;
  EXPECT_EQ(delayed_grant(fenced, 4).verdict(), "PASS");
  EXPECT_THAT(delayed_grant(fenced, 6).verdict(), StartsWith("tokens: "));
}

TEST(model_tokens, may_repeat_only_after_the_server_lost_its_data) {
  story s(lasting_lease);
  s.lock.has_tokens = true;
  s.acquire(0, 0, 1).token = 7;
  s.release(0, 2, 3);
  s.acquire(1, 100, 101).token = 7;
  EXPECT_THAT(s.verdict(), StartsWith("tokens: "));
  s.fault(every_process, disruption::server_loss, 10, 90);
  EXPECT_THAT(s.verdict(), StartsWith("LIMIT: fencing tokens repeat"));
}

TEST(model_exclusion, a_session_can_expire_just_after_a_silence) {
  for (const int granted : {11'100, 14'000}) {
    story s(with_session);
    s.fault(0, disruption::delay, 0, 11'000);
    s.acquire(0, granted - 1, granted);
    s.acquire(1, granted + 1, granted + 500);
    EXPECT_THAT(s.verdict(), StartsWith(granted == 11'100 ? "LIMIT" : "exclusion"));
  }
}

TEST(model_exclusion, blames_renewals_only_if_the_first_lease_can_have_ended_the_hold) {
  for (const int taken_over : {3000, 4400}) {
    story s(short_lease);
    s.acquire(0, 0, 1);
    for (int ms = 700; ms < taken_over; ms += 700) s.renew(0, ms, ms + 1);
    s.acquire(1, taken_over, taken_over + 1);
    EXPECT_THAT(s.verdict(), StartsWith(taken_over == 3000 ? "renewal" : "exclusion"));
  }
}

TEST(model_loss, can_be_caused_by_a_waiter_that_stalls_in_a_transaction) {
  for (const int stall_ends : {500, 9000}) {
    story s(with_watchdog);
    s.acquire(0, 0, 1);
    s.acquire(1, 10, 9010, reply::error);
    s.fault(1, disruption::delay, 20, stall_ends);
    s.tell_loss(0, 8100);
    EXPECT_THAT(s.verdict(), StartsWith(stall_ends == 500 ? "false-loss" : "stall"));
  }
}

TEST(model_loss, must_be_real) {
  story released(with_watchdog);
  released.acquire(0, 0, 1);
  released.release(0, 100, 101);
  released.tell_loss(0, 102);
  EXPECT_THAT(released.verdict(200),
              AllOf(StartsWith("false-loss"), HasSubstr("released normally")));
  released.fault(0, disruption::partition, 100, 9000);
  EXPECT_EQ(released.verdict(9100), "PASS");
  for (const disruption what : {disruption::error, disruption::outage}) {
    story s(with_watchdog);
    s.acquire(0, 0, 1);
    s.fault(0, what, 2600, what == disruption::error ? 2601 : 12'000);
    s.tell_loss(0, 2700);
    EXPECT_THAT(s.verdict(13'000), StartsWith(what == disruption::error ? "false-loss" : "PASS"));
  }
}

TEST(model_doubt, is_an_error_without_a_fault) {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.release(0, 2, 5, reply::error);
  EXPECT_EQ(s.verdict(), "DOUBT: release fails without any fault");
  s.fault(0, disruption::reset, 3, 4);
  EXPECT_EQ(s.verdict(), "PASS");
}

TEST(model_doubt, is_not_one_error_among_refusals) {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.acquire(1, 10, 300, reply::error);
  EXPECT_EQ(s.verdict(), "DOUBT: acquire fails without any fault");
  s.acquire(1, 400, 700, reply::timed_out);
  EXPECT_EQ(s.verdict(), "PASS");
}

TEST(model_conventions, apply_only_to_built_in_drivers) {
  story s(with_session);
  s.release(0, 0, 1);
  EXPECT_EQ(s.verdict(), "PASS");
  s.lock.follows_conventions = true;
  EXPECT_THAT(s.verdict(), StartsWith("convention: "));
}

// A server that is right by construction. Its requests and replies are delayed at random, some for
// longer than the lease. With `checks_owner` false, a release deletes any client's lock.
story simulated_lease_lock(std::uint32_t seed, bool checks_owner) {
  std::mt19937 random(seed);
  const auto below = [&random](int limit) { return static_cast<int>(random() % 100'000) % limit; };
  struct pending {
    int began = 0;
    int executes = 0;
    bool holds = false;
  };
  story s(short_lease);
  s.lock.has_tokens = true;
  std::array<pending, 3> clients{pending{0, 1}, pending{2, 3}, pending{4, 5}};
  std::uint32_t owner = 0;
  int expires = 0;
  for (std::uint64_t token = 1; token < 60; ++token) {
    pending& next = *std::ranges::min_element(clients, {}, &pending::executes);
    const auto who = static_cast<std::uint32_t>(&next - clients.data());
    const int now = next.executes;
    const int ended = now + (below(8) == 0 ? below(4000) : 0) + 1;
    const bool is_owner = owner == who && now < expires;
    if (ended - next.began > 5) s.fault(who, disruption::partition, next.began, ended);
    if (!next.holds) {
      next.holds = now >= expires;
      s.acquire(who, next.began, ended, next.holds ? reply::success : reply::busy).token = token;
      if (next.holds) std::tie(owner, expires) = std::pair{who, now + 2000};
    } else if (below(2) == 0) {
      s.renew(who, next.began, ended, is_owner ? reply::success : reply::not_owner);
      if (is_owner) expires = now + 2000;
    } else {
      s.release(who, next.began, ended, is_owner ? reply::success : reply::not_owner);
      if (is_owner || !checks_owner) expires = 0;
      next.holds = false;
    }
    s.request(who, "EVAL", now);
    next.began = ended + 1 + below(1200);
    next.executes = next.began + (below(8) == 0 ? below(4000) : 0) + 1;
  }
  return s;
}

TEST(model, never_fails_a_correct_lock_and_finds_a_broken_one) {
  int found = 0;
  for (std::uint32_t seed = 0; seed < 300; ++seed) {
    story correct = simulated_lease_lock(seed, true);
    EXPECT_TRUE(correct.judge().violations.empty()) << seed << ": " << correct.verdict();
    found += simulated_lease_lock(seed, false).judge().violations.empty() ? 0 : 1;
  }
  EXPECT_GT(found, 100);
}

TEST(model_tokens, may_repeat_for_the_holder_only_if_its_release_has_failed) {
  const auto verdict = [](reply released, std::uint32_t next) {
    story s(with_session);
    s.lock.has_tokens = true;
    s.acquire(0, 0, 1).token = 7;
    s.release(0, 10, 20, released);
    s.fault(0, disruption::error, 12, 13);
    s.acquire(next, 30, 31).token = 7;
    return s.verdict();
  };
  EXPECT_EQ(verdict(reply::error, 0), "PASS");
  EXPECT_THAT(verdict(reply::error, 1), testing::StartsWith("tokens"));
  EXPECT_THAT(verdict(reply::success, 0), testing::StartsWith("tokens"));
}

}  // namespace
}  // namespace lockmark::audit
