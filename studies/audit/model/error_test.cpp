#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>

#include "studies/audit/model/exceptions.hpp"
#include "studies/audit/model/testing/story.hpp"

namespace lockmark::audit {
namespace {

using namespace std::chrono_literals;
using testing::StartsWith;

story release_that_throws() {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.release(0, 10, 15, reply::error).error = "LockError: 'k7'\\x0amore";
  return s;
}

TEST(model_errors, are_findings_unless_a_fault_explains_them) {
  story s = release_that_throws();
  EXPECT_EQ(s.verdict(), "error: release throws without any fault: LockError: 'k7'");
  s.fault(1, disruption::pause, 5, 3000);
  EXPECT_THAT(s.verdict(), StartsWith("error: "));
  s.events.calls.back().ended = story::at(2000);  // it may have waited for the paused client
  EXPECT_EQ(s.verdict(), "PASS");
}

TEST(model_errors, of_a_former_victim_are_only_a_doubt) {
  story s = release_that_throws();
  s.events.former_victims.insert(0);
  EXPECT_THAT(s.verdict(), StartsWith("DOUBT: release throws without any fault: LockError"));
}

TEST(model_errors, have_one_cause_whatever_their_values) {
  story s = release_that_throws();
  EXPECT_EQ(cause_of(s.events, s.judge().violations.at(0)), "error: release throws LockError");
}

TEST(model_errors, of_a_waiter_count_although_its_short_waits_work) {
  story s(lasting_lease);
  s.acquire(0, 0, 1);
  s.acquire(1, 10, 310, reply::timed_out);
  s.acquire(1, 400, 1400, reply::error).error = "InterfaceError";
  EXPECT_EQ(s.verdict(), "PASS");  // its timeout ended during a request
  s.events.calls.back().wait = 15s;
  EXPECT_THAT(s.verdict(), StartsWith("error: acquire throws"));
}

TEST(model_errors, may_report_a_lost_lock) {
  story s(short_lease);
  s.acquire(0, 0, 1);
  s.release(0, 3000, 3001, reply::error).error = "LockNotOwnedError";
  EXPECT_EQ(s.verdict(), "PASS");
}

story acquire_after_fault(disruption what, const std::string& error) {
  story s(lasting_lease);
  s.acquire(0, 0, 20, reply::error).error = error;
  s.fault(0, what, 5, 10);
  return s;
}

TEST(model_errors, of_programming_are_findings_in_each_language_despite_a_fault) {
  for (const std::string error :
       {"IndexError: list index out of range", "KeyError: 'k7'",
        "AssertionError: ", "AttributeError: 'NoneType' object has no attribute 'send'",
        "ValueError: not enough values to unpack (expected 2, got 0)",
        "java.lang.IndexOutOfBoundsException: Index 2147483647 out of bounds for length 0",
        "java.lang.NullPointerException", "panic: close of closed channel", "panic: EOF",
        "lock: assignment to entry in nil map",
        "lock: recovered: runtime error: index out of range [0] with length 0",
        "TypeError: Cannot read properties of undefined (reading 'id')",
        "RangeError [ERR_OUT_OF_RANGE]: The value of offset is out of range"}) {
    story s = acquire_after_fault(disruption::reset, error);
    EXPECT_EQ(s.verdict(), "error: acquire fails with a programming error: " + error);
    EXPECT_TRUE(s.judge().violations.at(0).is_conclusive);
  }
}

TEST(model_errors, of_a_lost_connection_are_correct) {
  for (const char* error :
       {"ConnectionError: Error 104 while reading: KeyError", "EtcdKeyError: gone",
        "java.net.SocketException: Connection reset", "TypeError: fetch failed",
        "java.util.NoSuchElementException: Unable to validate object", "EOF",
        "org.example.IndexOutOfBoundsException", "Error: read ECONNRESET",
        "container runtime error: EOF"}) {
    EXPECT_TRUE(acquire_after_fault(disruption::reset, error).judge().violations.empty()) << error;
  }
}

TEST(model_errors, of_programming_are_excused_by_a_second_release_but_not_by_a_lost_lock) {
  story s(short_lease);
  s.acquire(0, 0, 1);
  s.release(0, 3000, 3001, reply::error).error = "KeyError: 'k7'";
  EXPECT_THAT(s.verdict(), StartsWith("error: release fails with a programming error"));
  s.release(0, 10, 11);
  EXPECT_EQ(s.verdict(), "PASS");
}

TEST(model_errors, of_a_transaction_conflict_need_an_error_reply_during_the_call) {
  const std::string deadlock = "java.sql.SQLException: Deadlock found when trying to get lock";
  EXPECT_TRUE(acquire_after_fault(disruption::error, deadlock).judge().violations.empty());
  story s(lasting_lease);
  s.fault(0, disruption::reset, 0, 1);
  for (const int began : {10, 30, 50}) {
    call_record& waiting = s.acquire(0, began, began + 5, reply::error);
    waiting.wait = 1s;
    waiting.error = deadlock;
  }
  EXPECT_EQ(s.verdict(), "error: acquire throws without any fault: " + deadlock);
  EXPECT_FALSE(s.judge().ends_case());
  EXPECT_EQ(s.judge().errors.at("error: acquire throws " + kind_of_error(deadlock)).times, 3U);
}

TEST(model_errors, are_not_explained_by_an_error_reply_that_the_client_has_recovered_from) {
  for (const disruption what : {disruption::error, disruption::cancel, disruption::reset}) {
    story s(lasting_lease);
    s.fault(0, what, 0, 1);
    s.acquire(0, 10, 11);
    s.release(0, 20, 21, reply::error).error = "LockError: bad state";
    EXPECT_TRUE(s.judge().errors.empty());
    s.release(0, 30, 31);
    s.acquire(0, 40, 41, reply::error).error = "LockError: bad state";
    s.events.calls.back().wait = 1s;
    EXPECT_EQ(s.judge().errors.size(), what == disruption::reset ? 0U : 1U);
  }
}

TEST(model_errors, that_end_the_process_are_findings_even_if_the_lock_may_be_lost) {
  const auto verdict_after = [](const std::string& output) {
    story s(with_watchdog);
    s.acquire(0, 0, 1);
    s.fault(0, disruption::outage, 100, 9000);
    call_record& last = s.release(0, 9100, story::forever, reply::none);
    last.has_crashed = true;
    last.error = "the adapter exited; stderr:\n  " + output + "\n  goroutine 7";
    return s.verdict();
  };
  EXPECT_THAT(verdict_after("panic: runtime error: invalid memory address"),
              testing::EndsWith("crashes after a fault: panic: runtime error: invalid memory "
                                "address"));
  for (const char* output :
       {"panic: the lock is lost", "release: panic: runtime error: index out of range"})
    EXPECT_THAT(verdict_after(output), testing::Not(StartsWith("recovery")));
}

TEST(error_kinds, ignore_values_but_tell_errors_apart_whatever_their_prefix) {
  std::minstd_rand random(1);
  const std::array prefixes{"",
                            "mylock: ",
                            "Error: ",
                            "LockError: ",
                            "锁",
                            "lockmark:a1:k7: ",
                            "recovered from panic in lock call: runtime error: "};
  const std::array messages{"lock {} is busy", "state of {} is corrupt",
                            "锁{}已被占用",    "锁{}已损坏",
                            "FehlerÜ: {}",     "FehlerÖ: {}"};
  for (int n = 0; n < 1000; ++n) {
    const std::string prefix = prefixes.at(random() % prefixes.size());
    const auto kind = [&](std::size_t which) {
      return kind_of_error(prefix + fmt::format(fmt::runtime(messages.at(which)), random()));
    };
    const std::size_t one = random() % messages.size(), other = random() % messages.size();
    EXPECT_EQ(kind(one) == kind(other), one == other) << kind(one) << " " << kind(other);
  }
}

TEST(error_kinds, ignore_a_quoted_value_but_not_a_quoted_name) {
  EXPECT_EQ(kind_of_error("KeyError: 'orders'"), kind_of_error("KeyError: b'users'"));
  EXPECT_EQ(kind_of_error("java.lang.NumberFormatException: For input string: \"a b\""),
            "java.lang.NumberFormatException-For-input-string");
  EXPECT_NE(kind_of_error("AttributeError: 'NoneType' object has no attribute 'send'"),
            kind_of_error("AttributeError: 'NoneType' object has no attribute 'close'"));
}

TEST(error_kinds, are_one_word_in_each_language) {
  for (const auto& [text, kind] :
       {std::pair{"KeyError: 'k7'", "KeyError"},
        {"java.lang.NullPointerException\\x0aat a.B", "java.lang.NullPointerException"},
        {"RangeError [ERR_RANGE]: The value is 7", "RangeError-ERR_RANGE-The-value-is"},
        {"panic: index out of range [3]", "panic-index-out-of-range"},
        {"lock k7 is #taken, try *again*: EOF", "lock-is-taken-try-again-EOF"},
        {"503", "unnamed"}}) {
    EXPECT_EQ(kind_of_error(text), kind);
  }
}

}  // namespace
}  // namespace lockmark::audit
