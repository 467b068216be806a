// The rules about exceptions, single refusals and keys, each with a broken and a correct lock.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "studies/audit/model/history.hpp"
#include "studies/audit/model/testing/story.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::StartsWith;

TEST(model_release, knows_its_owner_after_an_error_reply_but_not_after_a_lost_one) {
  for (const disruption what : {disruption::error, disruption::reset}) {
    story s(lasting_lease);
    s.acquire(0, 0, 1);
    s.release(0, 10, 20, reply::not_owner);
    s.fault(0, what, 12, 13);
    s.acquire(1, 30, 31);
    EXPECT_THAT(s.verdict(), StartsWith(what == disruption::error ? "release: " : "PASS"));
  }
}

TEST(model_crashes, are_findings_unless_the_lock_may_be_lost) {
  for (const disruption what : {disruption::reset, disruption::outage}) {
    story s(with_watchdog);
    s.acquire(0, 0, 1);
    s.fault(0, what, 10, what == disruption::reset ? 11 : 9000);
    s.release(0, 9100, story::forever, reply::none).has_crashed = true;
    EXPECT_THAT(s.verdict(), StartsWith(what == disruption::reset ? "recovery: " : "PASS"));
  }
}

TEST(model_crashes, of_a_waiter_need_no_fault) {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.acquire(1, 10, story::forever, reply::none).has_crashed = true;
  EXPECT_EQ(s.verdict(), "recovery: a waiter ends its process without any fault");
}

TEST(model_blame, spares_a_killed_waiter_if_the_lock_stayed_taken) {
  for (const bool stays_taken : {true, false}) {
    story s(short_lease);
    s.acquire(0, 0, 1);
    s.acquire(1, 2, story::forever, reply::none);
    s.fault(1, disruption::exit, 10, story::forever);
    if (stays_taken) s.acquire(2, 400, 700, reply::timed_out);
    s.acquire(2, 1200, 1201);
    EXPECT_THAT(s.verdict(), StartsWith(stays_taken ? "exclusion: the lock is freed" : "harm: "));
  }
}

story one_refusal_after_a_release() {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.release(0, 10, 11);
  s.acquire(1, 100, 101, reply::busy).wait = 1s;
  s.acquire(1, 200, 201);
  return s;
}

TEST(model_refusals, of_a_free_lock_count_although_it_heals) {
  story s = one_refusal_after_a_release();
  EXPECT_EQ(s.verdict(), "leftover: acquire is refused although the lock is free");
  EXPECT_FALSE(s.judge().ends_case());
}

TEST(model_refusals, under_load_must_wait_for_their_timeout) {
  for (const int took : {1, 2000}) {
    story s(lasting_lease);
    s.lock.is_under_load = true;
    s.acquire(0, 0, took, reply::timed_out).wait = 2s;
    EXPECT_EQ(check_safety(s.lock, s.events).count(rule::early_refusal), took == 1 ? 1U : 0U);
  }
}

TEST(model_waiters, that_are_stuck_after_a_release_are_not_blamed_on_a_lease) {
  story s(with_session);
  s.acquire(0, 0, 1);
  s.acquire(1, 10, story::forever, reply::none);
  s.release(0, 500, 501);
  EXPECT_THAT(s.verdict(9000), HasSubstr("neither the waiter nor a new client"));
}

TEST(model_refusals, may_be_due_to_a_contender_or_a_clean_up) {
  story contended = one_refusal_after_a_release();
  contended.acquire(2, 99, 102, reply::busy);
  EXPECT_EQ(contended.verdict(), "PASS");
  story cleaning = one_refusal_after_a_release();
  cleaning.request(0, "DEL", 150);
  EXPECT_EQ(cleaning.verdict(), "PASS");
}

// Client 0 stops waiting under a fault, and client 2 then finds the released lock taken.
std::string after_failed_waiter(bool is_fair, disruption what, reply got, int released) {
  story s(lasting_lease);
  s.lock.is_fair = is_fair;
  s.acquire(1, 0, 1);
  s.acquire(0, 10, 3100, got);
  s.fault(0, what, 100, 3200);
  s.release(1, released, released + 1);
  s.acquire(2, 5000, 9000, reply::timed_out);
  return s.verdict();
}

TEST(model_queues, excuse_only_a_waiter_that_could_not_withdraw) {
  for (const bool is_fair : {false, true}) {
    EXPECT_THAT(after_failed_waiter(is_fair, disruption::delay, reply::error, 4000),
                StartsWith("leftover: a waiter that has given up"));
    EXPECT_THAT(after_failed_waiter(is_fair, disruption::delay, reply::timed_out, 50),
                StartsWith("leftover: acquire reports failure"));
  }
  EXPECT_THAT(after_failed_waiter(true, disruption::outage, reply::error, 4000),
              StartsWith("NOTE: a waiter that cannot reach"));
}

TEST(model_queues, blame_a_lost_clean_up_on_its_waiter) {
  story s(lasting_lease);
  s.acquire(1, 0, 1);
  s.acquire(0, 10, 710, reply::timed_out);
  s.fault(0, disruption::reset, 712, 713);
  s.release(1, 1000, 1001);
  s.acquire(2, 2000, 6000, reply::timed_out);
  EXPECT_THAT(s.verdict(), StartsWith("leftover: a waiter that has given up"));
}

TEST(model_cancellation, does_not_apply_to_a_neighbor) {
  for (const int returned : {130, 9000}) {
    story s(lasting_lease);
    s.acquire(2, 0, 1);
    s.acquire(0, 10, returned, reply::cancelled).wait = 15s;
    s.acquire(1, 20, story::forever, reply::none).process = 0;
    s.fault(0, disruption::cancel, 100, 101);
    EXPECT_THAT(s.verdict(9000), StartsWith(returned == 130 ? "PASS" : "timeout: "));
  }
}

TEST(model_cancellation, must_not_end_a_second_call) {
  story s(lasting_lease);
  s.acquire(2, 0, 1);
  s.acquire(0, 10, 130, reply::cancelled);
  s.acquire(1, 20, 140, reply::cancelled).process = 0;
  s.fault(0, disruption::cancel, 100, 101);
  EXPECT_THAT(s.verdict(), StartsWith("early-refusal: "));
}

TEST(model_overruns, in_an_outage_are_noted) {
  for (const int took : {1100, 8600}) {
    story s(with_session);
    s.acquire(0, 0, took, reply::error).wait = 1s;
    s.fault(0, disruption::outage, 1, 8000);
    EXPECT_EQ(s.verdict(), "PASS");
    EXPECT_EQ(s.judge().note.empty(), took == 1100);
  }
}

TEST(model_overruns, after_a_reset_are_no_leftover) {
  story s(with_session);
  s.acquire(0, 0, 15'000, reply::timed_out).wait = 1s;
  s.fault(0, disruption::reset, 5, 6);
  EXPECT_EQ(s.verdict(), "PASS");
  s.events.calls.back().wait = 15s;
  EXPECT_THAT(s.verdict(), StartsWith("wake-up: after a broken connection"));
}

TEST(model_keys, are_blamed_only_if_the_same_step_worked_without_the_other_key) {
  story s(lasting_lease);
  s.lock.compares_keys = true;
  s.acquire(0, 0, 1);
  s.acquire(1, 400, 401).key = 1;
  s.release(1, 410, 411).key = 1;
  s.acquire(1, 420, 421);
  EXPECT_THAT(s.verdict(), HasSubstr("two clients hold the lock"));
  s.acquire(1, 10, 310, reply::timed_out);
  EXPECT_THAT(s.verdict(), HasSubstr(crossed_keys));
}

TEST(traffic_patterns, ignore_the_length_of_a_loop_but_not_a_new_request) {
  const auto patterns = [](int rounds, const char* last) {
    story s(lasting_lease);
    s.acquire(0, 0, 100);
    for (int n = 1; n <= rounds; ++n) s.request(0, "SET", n);
    s.request(0, last, 99);
    return patterns_in(s.events);
  };
  EXPECT_EQ(patterns(4, "GET"), patterns(40, "GET"));
  EXPECT_NE(patterns(4, "GET"), patterns(4, "DEL"));
}

}  // namespace
}  // namespace lockmark::audit
