// Acquire and release events, from logs and from Redis MONITOR.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <tuple>
#include <vector>

#include "harness/base/strings.hpp"
#include "harness/job/trace/testing/read_text.hpp"

namespace lockmark::trace {
namespace {

using testing::AllOf;
using testing::HasSubstr;

TEST(trace_events, are_paired_by_key_in_either_order) {
  const std::string expected = "0 a 30000;10 b 5000;30 a 0;";
  EXPECT_EQ(rows_in("time_ms,event,key\n0,acquire,a\n10,acquire,b\n15,release,b\n30,release,a\n"
                    "30,acquire,a\n30,release,a\n"),
            expected);
  EXPECT_EQ(rows_in("time_ms,op,key\n30,UNLOCK,a\n30,LOCK,a\n30,UNLOCK,a\n15,UNLOCK,b\n10,LOCK,b\n"
                    "0,LOCK,a\n"),
            expected);
  EXPECT_EQ(rows_in("time_ms,e,key\n0,1,a\n30,0,a\n", "event=e,acquire=1|2,release=0"),
            "0 a 30000;");
}

TEST(trace_events, are_paired_by_owner) {
  EXPECT_EQ(rows_in("time_ms,event,key,owner\n0,acquire,a,x\n10,acquire,a,y\n15,release,a,y\n"
                    "50,release,a,x\n"),
            "0 a 50000;10 a 5000;");
  // Another thread releases the lock, so the column does not name an owner.
  EXPECT_EQ(rows_in("time_ms,event,key,thread\n0,acquire,a,x\n15,release,a,y\n"), "0 a 15000;");
}

TEST(trace_events, a_waiting_client_holds_from_the_previous_release) {
  EXPECT_EQ(rows_in("time_ms,event,key\n0,acquire,a\n10,acquire,a\n30,release,a\n50,release,a\n"),
            "0 a 30000;10 a 20000;");
}

TEST(trace_events, unmatched_and_failed_events_are_counted) {
  const std::string text =
      "time_ms,event,key,result\n1,release,a,ok\n10,acquire,a,ok\n100,acquire,a,ok\n"
      "105,acquire,a,timeout\n106,acquire_failed,a,\n110,renew,a,ok\n130,release,a,ok\n";
  EXPECT_EQ(rows_in(text), "0 a -1;90 a 30000;");
  EXPECT_THAT(description_of(text), AllOf(HasSubstr("a release without an acquire (line 2)"),
                                          HasSubstr("a failed attempt (2, first in line 5)"),
                                          HasSubstr("neither an acquire nor a release (line 7)"),
                                          HasSubstr("1 acquire without a release")));
}

// Each command is "MILLISECONDS CLIENT WORD...".
std::string monitor_output(const std::vector<std::string>& commands) {
  std::string text = "OK\n";
  for (const std::string& command : commands) {
    const auto words = split(command, ' ');
    const int ms = std::stoi(command);
    text += fmt::format("{}.{:03}000 [0 {}]", 1'772'357'400 + (ms / 1000), ms % 1000, words[1]);
    for (std::size_t i = 2; i < words.size(); ++i) text += fmt::format(" \"{}\"", words[i]);
    text += '\n';
  }
  return text;
}

TEST(trace_monitor, pairs_each_kind_of_acquire_and_release) {
  const std::string text = monitor_output(
      {"0 c1 SET a t1 NX PX 30000", "1 c1 GET a", "2 c1 SET cache NX", "30 c1 EVALSHA 9f 1 a t1",
       "40 [::1]:5 setnx b\\\"x 1", "41 c1 expire b\\\"x 30", "60 c1 unlink other b\\\"x",
       "70 c1 set c t2 ex 5 nx", "75 c1 EVALSHA 77 1 c t2 5000", "80 c1 DEL c"});
  EXPECT_EQ(rows_in(text), "0 a 30000;40 b\"x 20000;70 c 10000;");
  EXPECT_THAT(description_of(text), HasSubstr("another Redis command (2, first in line 3)"));
}

TEST(trace_monitor, the_commands_of_a_script_count_once) {
  EXPECT_EQ(
      rows_in(monitor_output({"0 c1 EVALSHA 11 1 a t1", "0 lua set a t1 NX PX 900",
                              "10 c1 EVALSHA 22 1 a t1", "10 lua get a", "10 lua pexpire a 900",
                              "30 c1 EVALSHA 33 1 a t1", "30 lua get a", "30 lua del a"})),
      "0 a 30000;");
  EXPECT_EQ(
      rows_in(monitor_output({"0 c1 SET a t1 NX", "10 lua pexpire a 900", "10 c1 EVALSHA 22 1 a t1",
                              "30 lua del a", "30 c1 EVALSHA 33 1 a t1"})),
      "0 a 30000;");
}

TEST(trace_monitor, retries_are_one_request_and_leases_expire) {
  const std::string text = monitor_output({"0 c1 SET a t1 NX PX 100", "5 c2 SET a t2 NX PX 100",
                                           "7 c3 SET a t3 NX PX 100", "15 c4 SET a t2 NX PX 100",
                                           "30 c1 DEL a", "35 c2 SET a t2 NX PX 100", "55 c2 DEL a",
                                           "60 c1 SET a t4 NX PX 100", "200 c2 SET a t5 NX PX 100",
                                           "205 c1 EVALSHA 9f 1 a t4", "210 c2 EVALSHA 9f 1 a t5"});
  EXPECT_EQ(rows_in(text), "0 a 30000;5 a 20000;60 a -1;200 a 10000;");
  EXPECT_THAT(description_of(text), AllOf(HasSubstr("a retry of a failed attempt (2,"),
                                          HasSubstr("a failed attempt (line 4)")));
}

// Each script is "MILLISECONDS CLIENT CALL;COMMAND;COMMAND...".
std::string script_output(const std::vector<std::string>& scripts, bool lists_call_last = false) {
  std::vector<std::string> lines;
  for (const std::string& script : scripts) {
    const auto parts = split(script, ';');
    if (!lists_call_last) lines.emplace_back(parts[0]);
    for (std::size_t i = 1; i < parts.size(); ++i)
      lines.push_back(fmt::format("{} lua {}", std::stoi(script), parts[i]));
    if (lists_call_last) lines.emplace_back(parts[0]);
  }
  return monitor_output(lines);
}

TEST(trace_monitor, follows_a_hash_lock_through_reentry_and_a_long_wait) {
  const std::vector<std::string> scripts{
      "0 c1 EVALSHA 11 1 a 9000 t1",  // the server does not know the script yet
      "0 c1 EVAL take 1 a 9000 t1;exists a;hincrby a t1 1;pexpire a 9000",
      "5 c2 EVALSHA 11 1 a 9000 t2;exists a;hexists a t2;pttl a",
      "7 c1 EVALSHA 11 1 a 9000 t1;exists a;hexists a t1;hincrby a t1 1;pexpire a 9000",
      "9 c1 EVALSHA 22 2 a latch t1;get latch;hexists a t1;hincrby a t1 -1;set latch 0 px 50",
      "10 c1 DEL latch",
      "20 c3 EVALSHA 22 2 a latch t3;get latch;hexists a t3",
      "3000 c1 EVALSHA 22 2 a latch t1;get latch;hexists a t1;hincrby a t1 -1;del a;set latch 1",
      "3001 c4 EVALSHA 11 1 a 9000 t2;exists a;hincrby a t2 1;pexpire a 9000",
      "3002 c1 EVALSHA 11 1 a 9000 t1;exists a;hexists a t1;pttl a",
      "3011 c2 EVALSHA 22 2 a latch t2;get latch;hexists a t2;hincrby a t2 -1;del a"};
  for (const bool lists_call_last : {false, true})
    EXPECT_EQ(rows_in(script_output(scripts, lists_call_last)),
              "0 a 3000000;5 a 10000;3002 a 10000;");
}

TEST(trace_monitor, a_request_that_gave_up_is_replayed_with_the_hold_time_of_its_key) {
  const std::string text =
      monitor_output({"0 c1 SET a t1 NX", "1 c4 SET b t4 NX", "2 c4 DEL b", "5 c2 SET a t2 NX",
                      "7 c3 SET a t3 NX", "15 c2 SET a t2 NX", "30 c1 DEL a"});
  EXPECT_EQ(rows_in(text), "0 a 30000;1 b 1000;5 a 30000;");
  EXPECT_THAT(description_of(text), HasSubstr("leaves out 1 failed attempt"));
}

TEST(trace_monitor, follows_other_locks_that_scripts_take) {
  const std::string release = "30 c1 EVALSHA 22 1 a t1;get a;del a";
  EXPECT_EQ(rows_in(script_output({"0 c1 EVALSHA 11 1 a t1;exists a;psetex a 900 t1",
                                   "5 c2 EVALSHA 11 1 a t2;exists a", release,
                                   "35 c2 EVALSHA 11 1 a t2;exists a;psetex a 900 t2",
                                   "45 c2 EVALSHA 22 1 a t2;get a;del a"})),
            "0 a 30000;5 a 10000;");
  EXPECT_EQ(rows_in(script_output({"0 c1 EVALSHA 11 1 a t1;setnx a t1;pexpire a 900",
                                   "5 c1 EVALSHA 11 1 a t1;setnx a t1;get a;pexpire a 900", release,
                                   "50 c1 EVALSHA 11 1 a t1;setnx a t1;pexpire a 900"})),
            "0 a 30000;50 a -1;");
  EXPECT_EQ(rows_in(script_output({"0 c1 EVALSHA 11 1 a t1;hget a by;hset a by t1 depth 1",
                                   "5 c1 EVALSHA 11 1 a t1;hget a by;hincrby a depth 1;expire a 9",
                                   "30 c1 EVALSHA 22 1 a t1;hget a by;hincrby a depth -1;del a"})),
            "0 a 30000;");
}

TEST(trace_monitor, each_reader_has_its_own_hold) {
  EXPECT_EQ(
      rows_in(script_output({"0 c1 EVALSHA 11 1 a t1;hget a mode;hset a mode read;hset a t1 1",
                             "5 c2 EVALSHA 11 1 a t2;hget a mode;hincrby a t2 1",
                             "20 c1 EVALSHA 22 1 a t1;hincrby a t1 -1;hdel a t1",
                             "45 c2 EVALSHA 22 1 a t2;hincrby a t2 -1;hdel a t2;del a"})),
      "0 a 20000;5 a 40000;");
}

TEST(trace_monitor, caches_and_markers_are_no_locks) {
  EXPECT_EQ(rows_in(script_output({"0 c1 SET lock:1 t1 NX", "1 c2 SET seen:1 1 NX EX 60",
                                   "2 c2 EVALSHA 11 1 cache:1 v;get cache:1;setex cache:1 60 v",
                                   "3 c2 DEL cache:1", "30 c1 DEL lock:1"})),
            "0 lock:1 30000;");
}

TEST(trace_monitor, an_error_quotes_no_command) {
  EXPECT_THAT(rows_in(monitor_output({"0 c1 AUTH hunter2"})),
              AllOf(HasSubstr("no SET NX"), testing::Not(HasSubstr("hunter2"))));
}

TEST(trace_monitor, recovers_the_requests_of_random_polling_clients) {
  std::mt19937 random(4);
  for (int round = 0; round < 100; ++round) {
    std::vector<std::string> commands;
    std::vector<std::tuple<int, int, int>> clients;  // arrival, hold, release
    std::string expected;
    for (int n = 0, at = 0; n < 6; ++n, at += 1 + static_cast<int>(random() % 20)) {
      clients.emplace_back(at, 1 + (random() % 20), -1);
      expected += fmt::format("{} a {};", at, std::get<1>(clients.back()) * 1000);
    }
    bool is_held = false;
    for (int now = 0; now < 400; ++now) {
      for (auto& [arrival, hold, release] : clients) {
        if (release == now) {
          commands.push_back(fmt::format("{} c EVALSHA 9f 1 a t{}", now, arrival));
          is_held = false;
        } else if (release < 0 && now >= arrival && (now - arrival) % 7 == 0) {
          commands.push_back(fmt::format("{} c{} SET a t{} NX", now, random() % 3, arrival));
          if (!std::exchange(is_held, true)) release = now + hold;
        }
      }
    }
    ASSERT_EQ(rows_in(monitor_output(commands), "", 1 + (random() % 90)), expected);
  }
}

}  // namespace
}  // namespace lockmark::trace
