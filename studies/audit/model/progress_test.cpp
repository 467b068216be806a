// Each rule about progress and resources sees a broken lock and a correct one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "studies/audit/model/outlook.hpp"
#include "studies/audit/model/testing/story.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::StartsWith;

// Client 2 tries in vain.
void keep_out(story& s, int from, int until) {
  for (int ms = from; ms < until; ms += 1010) s.acquire(2, ms, ms + 1000, reply::timed_out);
}

story lost_reply_to_acquire(lock_contract lock, reply got) {
  story s(lock);
  s.acquire(0, 0, 10, got);
  s.request(0, "SET", 1);
  s.fault(0, disruption::reset, 2, 3);
  return s;
}

TEST(model_leftover, after_an_error_is_a_note_but_after_a_refusal_a_bug) {
  story error = lost_reply_to_acquire(lasting_lease, reply::error);
  keep_out(error, 20, 4000);
  EXPECT_THAT(error.verdict(), StartsWith("NOTE: after an error"));
  story refused = lost_reply_to_acquire(lasting_lease, reply::timed_out);
  keep_out(refused, 20, 4000);
  EXPECT_EQ(refused.verdict(), "leftover: acquire reports failure but leaves the lock taken");
}

TEST(model_leftover, is_not_blamed_on_the_waiter_because_of_a_grant_after_the_lease) {
  const auto verdict = [](int granted_at) {
    story s = lost_reply_to_acquire(lasting_lease, reply::timed_out);
    keep_out(s, 20, 4000);
    s.acquire(3, granted_at, granted_at + 1);
    return s.verdict();
  };
  EXPECT_THAT(verdict(5000), StartsWith("wake-up"));
  EXPECT_THAT(verdict(70'000), StartsWith("leftover"));
}

TEST(model_leftover, must_end_with_its_lease_or_be_cleaned_up_in_its_session) {
  for (const lock_contract& lock : {short_lease, with_session}) {
    story s = lost_reply_to_acquire(lock, reply::error);
    keep_out(s, 20, 5000);
    EXPECT_THAT(s.verdict(), testing::Not(StartsWith("leftover")));
    keep_out(s, 5070, 9000);
    EXPECT_THAT(s.verdict(), StartsWith("leftover: a failed"));
  }
}

TEST(model_leftover, has_one_cause_for_different_faults_at_the_same_request) {
  const auto cause = [](reply got, const char* last_request) {
    story s = lost_reply_to_acquire(with_session, got);
    s.request(0, last_request, 5);
    keep_out(s, 20, 9000);
    const judgement found = s.judge();
    return cause_of(s.events, found.violations.at(0));
  };
  EXPECT_EQ(cause(reply::error, "Txn"), cause(reply::cancelled, "Txn"));
  EXPECT_NE(cause(reply::error, "Txn"), cause(reply::error, "Delete"));
}

TEST(model_leftover, is_blamed_on_a_request_that_arrives_after_its_call) {
  story s(lasting_lease);
  s.acquire(0, 1, 2, reply::timed_out);
  s.fault(0, disruption::latency, 0, 10);
  s.request(0, "SET", 10);
  keep_out(s, 20, 9000);
  const judgement found = s.judge();
  EXPECT_EQ(cause_of(s.events, found.violations.at(0)), "leftover: acquire ends with SET");
}

TEST(model_leftover, a_failed_release_must_be_repeatable) {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.release(0, 10, 20, reply::error);
  s.fault(0, disruption::reset, 12, 13);
  keep_out(s, 100, 4000);
  EXPECT_THAT(s.verdict(), StartsWith("NOTE"));
  s.release(0, 30, 31, reply::not_owner);
  EXPECT_THAT(s.verdict(), HasSubstr("cannot be repeated"));
}

TEST(model_leftover, a_scoped_lock_must_end_by_itself_after_a_failed_release) {
  const auto verdict = [](const lock_contract& lock, int kept_out_until) {
    story s(lock);
    s.acquire(0, 0, 1);
    s.release(0, 10, 20, reply::error);
    s.fault(0, disruption::reset, 12, 13);
    s.release(0, 30, 31, reply::not_owner).reached_library = false;
    keep_out(s, 100, kept_out_until);
    return s.verdict();
  };
  EXPECT_THAT(verdict(lasting_lease, 4000), StartsWith("NOTE"));
  EXPECT_THAT(verdict(with_watchdog, 60'000), HasSubstr("cannot be repeated"));
  EXPECT_THAT(verdict(with_session, 60'000), HasSubstr("cannot be repeated"));
}

TEST(model_leftover, a_dead_holder_frees_the_lock_and_a_live_one_need_not) {
  story s(with_watchdog);
  s.acquire(0, 0, 1);
  keep_out(s, 20, 21'000);
  EXPECT_EQ(s.verdict(), "PASS");
  s.fault(0, disruption::exit, 10, story::forever);
  EXPECT_EQ(s.verdict(), "leftover: the lock stays taken after its holder has died");
}

TEST(model_takeover, may_need_one_wait_of_a_whole_lease) {
  story s(short_lease);
  s.acquire(0, 0, 1);
  keep_out(s, 20, 9000);
  EXPECT_THAT(s.verdict(), StartsWith("leftover"));
  s.lock.takes_over_by_waiting = true;
  s.acquire(2, 9200, 13'300);
  EXPECT_EQ(s.verdict(), "PASS");
}

TEST(model_waiters, are_served_once_the_lock_is_free) {
  for (const int served : {1000, 9000}) {
    story s(lasting_lease);
    s.acquire(0, 0, 1);
    s.acquire(1, 10, served);
    s.release(0, 500, 501);
    EXPECT_THAT(s.verdict(),
                StartsWith(served == 1000 ? "PASS" : "wake-up: a waiter is not woken"));
  }
}

TEST(model_waiters, do_not_excuse_each_other) {
  story s(with_session);
  s.acquire(0, 0, 1);
  s.acquire(1, 10, story::forever, reply::none).is_shared = true;
  s.acquire(2, 20, story::forever, reply::none);
  EXPECT_EQ(s.verdict(9000), "PASS");
  s.release(0, 500, 501);
  EXPECT_THAT(s.verdict(9000), HasSubstr("keep each other out"));
}

TEST(model_waiters, a_queued_writer_may_keep_a_reader_out) {
  story s(with_session);
  s.acquire(0, 0, 1).is_shared = true;
  s.acquire(2, 20, 5000, reply::timed_out).is_shared = true;
  EXPECT_THAT(s.verdict(), StartsWith("leftover"));
  s.acquire(1, 10, story::forever, reply::none);
  EXPECT_EQ(s.verdict(), "PASS");
}

TEST(model_waiters, of_a_fair_lock_are_served_in_order) {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.acquire(1, 10, 1200);
  s.acquire(2, 500, 1001);
  s.release(0, 1000, 1002);
  s.release(2, 1100, 1101);
  EXPECT_EQ(s.verdict(), "PASS");
  s.lock.is_fair = true;
  EXPECT_THAT(s.verdict(), StartsWith("order: "));
}

TEST(model_timeouts, are_kept_in_both_directions) {
  const auto refused_after = [](int ms, reply got = reply::timed_out) {
    story s(lasting_lease);
    s.acquire(0, 0, 1);
    s.acquire(1, 10, 10 + ms, got).wait = 8s;
    return s.verdict();
  };
  EXPECT_THAT(refused_after(500), StartsWith("early-refusal"));
  EXPECT_EQ(refused_after(500, reply::busy), "PASS");
  EXPECT_EQ(refused_after(7900), "PASS");
  EXPECT_THAT(refused_after(12'000), StartsWith("timeout: acquire ignores"));
}

TEST(model_timeouts, a_call_returns_after_the_fault_has_ended) {
  story s(lasting_lease);
  s.acquire(0, 0, story::forever, reply::none).wait = 1s;
  s.fault(0, disruption::outage, 5, 8000);
  EXPECT_EQ(s.verdict(20'000), "PASS");
  EXPECT_THAT(s.verdict(24'000), HasSubstr("never returns"));
}

TEST(model_recovery, is_demanded_after_a_lost_session_only_if_the_case_says_so) {
  story s(with_session);
  s.fault(0, disruption::outage, 0, 20'000);
  for (int ms = 21'000; ms < 45'000; ms += 100) s.acquire(0, ms, ms + 1, reply::error);
  EXPECT_EQ(s.verdict(), "PASS");
  s.lock.must_replace_session = true;
  EXPECT_THAT(s.verdict(), StartsWith("recovery: "));
}

TEST(model_recovery, is_blamed_if_an_unused_key_is_refused_after_a_restart) {
  story s(lasting_lease);
  s.acquire(0, 0, 1).key = 1;
  s.fault(every_process, disruption::server_loss, 10, 100);
  for (int ms = 200; ms < 20'000; ms += 100) s.acquire(1, ms, ms + 1, reply::busy);
  EXPECT_THAT(s.verdict(), StartsWith("recovery: "));
}

TEST(model_watchdog, may_renew_once_after_the_release) {
  story s(with_watchdog);
  s.acquire(0, 0, 1);
  s.release(0, 100, 101);
  s.request(0, "EVAL", 2700);
  EXPECT_EQ(s.verdict(9000), "PASS");
  s.request(0, "EVAL", 5400);
  EXPECT_THAT(s.verdict(9000), StartsWith("watchdog: "));
}

TEST(model_leaks, grow_in_every_round_and_do_not_expire) {
  const auto with_counts = [](std::initializer_list<std::uint64_t> counts) {
    story s(short_lease);
    for (const std::uint64_t count : counts) s.events.counts.push_back({{"keys", count}});
    return s.verdict();
  };
  EXPECT_EQ(with_counts({2, 8, 14, 14}), "leak: every acquire and release leaks keys");
  EXPECT_EQ(with_counts({2, 8, 14, 0}), "PASS");
  EXPECT_EQ(with_counts({2, 14, 14, 14}), "PASS");
}

TEST(model_leaks, of_connections_go_on_after_a_pool_would_be_full) {
  const auto with_counts = [](std::initializer_list<std::uint64_t> counts) {
    story s(short_lease);
    for (const std::uint64_t count : counts) s.events.counts.push_back({{"connections", count}});
    return s.verdict();
  };
  EXPECT_EQ(with_counts({2, 8, 14, 14}), "PASS");
  EXPECT_EQ(with_counts({2, 8, 14, 14, 32, 32}), "PASS");
  EXPECT_THAT(with_counts({2, 8, 14, 14, 34, 40}), StartsWith("leak: "));
}

TEST(model_outlook, tells_when_the_lock_must_be_free) {
  story s(short_lease);
  s.acquire(0, 0, 1);
  s.judge(100);
  const call_record asking{.client = 1, .process = 1, .began = story::at(100)};
  const outlook ahead = look_ahead(s.lock, s.events, asking);
  EXPECT_EQ(ahead.free_from, story::at(2001));
  EXPECT_EQ(ahead.certain_until, story::at(1800));
  s.lock.has_watchdog = true;
  EXPECT_EQ(look_ahead(s.lock, s.events, asking).free_from, never);
}

}  // namespace
}  // namespace lockmark::audit
