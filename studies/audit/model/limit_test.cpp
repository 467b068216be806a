// Each bad outcome is shown with a client that could have avoided it, and with one that could not.
#include <gmock/gmock.h>

#include "studies/audit/model/testing/story.hpp"

namespace lockmark::audit {
namespace {

using testing::StartsWith;

TEST(limits, exclude_a_call_that_outlasted_its_lease) {
  for (const reply got : {reply::success, reply::error}) {
    story grant(short_lease);
    grant.acquire(0, 0, 2600, got);
    story renewal(short_lease);
    renewal.acquire(0, -50, -40);
    renewal.renew(0, 0, 2600, got);
    for (story* s : {&grant, &renewal}) {
      s->fault(0, disruption::partition, 5, 2550);
      s->acquire(1, 2040, 2050);
    }
    const bool is_true = got == reply::error;
    EXPECT_THAT(grant.verdict(),
                StartsWith(is_true ? "PASS" : "validity: acquire reports success"));
    EXPECT_THAT(renewal.verdict(),
                StartsWith(is_true ? "PASS" : "renewal: a renewal that outlasted"));
  }
}

TEST(limits, include_a_pause_after_the_last_reply) {
  for (const int answered : {3, 2540}) {
    story s(short_lease);
    s.acquire(0, 0, 2600);
    s.request(0, "GET", 2);
    s.events.requests.back().answered = story::at(answered);
    s.fault(0, disruption::pause, 5, 2550);
    s.acquire(1, 2040, 2050);
    EXPECT_THAT(s.verdict(), StartsWith(answered == 3 ? "LIMIT" : "validity"));
  }
}

TEST(limits, exclude_a_late_report_unless_the_holder_was_paused) {
  const auto verdict = [](disruption what, int told) {
    story s(with_watchdog);
    s.acquire(0, 0, 1);
    s.fault(0, what, 5, 10'000);
    s.acquire(1, 20, 8050);
    if (told != story::forever) s.tell_loss(0, told);
    return s.verdict(11'000);
  };
  EXPECT_EQ(verdict(disruption::partition, 7500), "PASS");
  EXPECT_THAT(verdict(disruption::partition, 10'010), StartsWith("validity: the library reports"));
  EXPECT_THAT(verdict(disruption::partition, story::forever), StartsWith("LIMIT"));
  EXPECT_THAT(verdict(disruption::pause, 10'010), StartsWith("LIMIT"));
}

TEST(limits, include_a_stalled_call_only_if_the_lock_cannot_expire) {
  for (const lock_contract& lock : {short_lease, lock_contract{.is_session_bound = true}}) {
    story s(lock);
    s.acquire(0, 0, 8100, reply::error);
    s.fault(0, disruption::pause, 5, 8000);
    s.acquire(1, 20, 7500, reply::timed_out);
    EXPECT_THAT(s.verdict(), StartsWith(lock.has_lease() ? "stall" : "LIMIT"));
  }
}

TEST(overtaken_renewal, does_not_excuse_a_refused_release) {
  for (const int delay_began : {2000, 2012}) {
    story s(with_watchdog);
    s.acquire(0, 0, 1);
    s.release(0, 2010, 2020, reply::not_owner);
    s.fault(0, disruption::delay, delay_began, 2300);
    EXPECT_THAT(s.verdict(2400),
                StartsWith(delay_began == 2000 ? "release: release refuses" : "PASS"));
  }
}

TEST(blame, goes_to_a_refused_acquire_only_if_it_took_a_part_of_the_lock) {
  for (const std::string part : {"1", "0"}) {
    story s(lasting_lease);
    s.acquire(0, 0, 5);
    s.release(0, 10, 20);
    s.acquire(1, 30, 3500, reply::timed_out);
    for (const auto& [client, ms, got] :
         {std::tuple{0U, 2, "1"}, {1U, 32, part.c_str()}, {1U, 34, "0"}}) {
      s.events.requests.push_back({client, 0, "SETNX", story::at(ms), story::at(ms + 1), got});
    }
    EXPECT_THAT(s.verdict(), StartsWith(part == "1" ? "leftover: acquire reports failure"
                                                    : "leftover: release"));
  }
}

TEST(limits, exclude_a_release_that_swallows_its_error) {
  for (const disruption what : {disruption::reset, disruption::error}) {
    story s(lasting_lease);
    s.acquire(0, 0, 1);
    s.release(0, 10, 20).is_confirmed = false;
    s.fault(0, what, 12, 13);
    s.acquire(1, 30, 3500, reply::timed_out);
    EXPECT_THAT(s.verdict(), StartsWith("leftover: release reports success"));
  }
}

TEST(model_limit, is_not_a_grant_that_expired_during_an_outage) {
  story s(with_session);
  s.acquire(0, 0, 21'000);
  s.fault(0, disruption::outage, 10, 20'000);
  s.acquire(1, 17'000, 17'001);
  EXPECT_EQ(s.verdict(),
            "validity: acquire reports success although the lock expired during the call");
}

}  // namespace
}  // namespace lockmark::audit
