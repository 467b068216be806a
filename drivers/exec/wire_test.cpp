// The line protocol: what lockmark writes, and how it parses the client's lines.
#include "drivers/exec/wire.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <nlohmann/json.hpp>

namespace lockmark::exec {
namespace {

using namespace std::chrono_literals;
using json = nlohmann::json;

TEST(Wire, HelloTellsTheServerWholeAndTakenApart) {
  const std::string url = "redis+sentinel://u:p%40ss@h1,[::1]:7/prime";
  const std::vector<std::string> keys{"k0", "k1"};
  const option_values options{{"kind", "fair"}};
  const greeting g{.url = url,
                   .server = *config::parse_target(url),
                   .lock = "exec/redisson",
                   .run = "r1",
                   .keys = keys,
                   .prefix = key_prefix("redis+sentinel", "r1"),
                   .options = options,
                   .who = {"i7", 7, 4, 10s},
                   .within = 1500us};
  const std::string line = hello_line(g);
  EXPECT_EQ(line.find('\n'), line.size() - 1);
  const json j = json::parse(line);
  EXPECT_EQ(j.at("protocol"), 1);
  EXPECT_EQ(j.at("accepts"), json::array({"lost"}));
  EXPECT_EQ(j.at("target"), url);
  EXPECT_EQ(j.at("server").at("password"), "p@ss");
  EXPECT_EQ(j.at("server").at("hosts").at(1), "[::1]:7");
  EXPECT_EQ(j.at("server").at("path"), "prime");
  EXPECT_EQ(j.at("prefix"), "lockmark:r1:");
  EXPECT_EQ(j.at("keys"), json(keys));
  EXPECT_EQ(j.at("options").at("kind"), "fair");
  EXPECT_EQ(j.at("clients"), 4);
  EXPECT_EQ(j.at("session_ms"), 10'000);
  EXPECT_EQ(j.at("within_ms"), 2) << "never less than there is";
}

TEST(Wire, KeysAreNamedAsByOurOwnLocks) {
  EXPECT_EQ(key_prefix("redis", "r1"), "lockmark:r1:");
  EXPECT_EQ(key_prefix("redis+independent", "r1"), "lockmark:r1:");
  EXPECT_EQ(key_prefix("rediss+cluster", "r1"), "lockmark:r1:");
  EXPECT_EQ(key_prefix("zookeeper", "r1"), "/lockmark/r1/");
  EXPECT_EQ(key_prefix("etcd", "r1"), "lockmark/r1/");
  EXPECT_EQ(key_prefix("mysql", "r1"), "");
  EXPECT_EQ(key_prefix("mysql", "r1", "app_"), "app_");
  EXPECT_EQ(key_prefix("redis", "r1", "app:"), "app:lockmark:r1:");
  EXPECT_EQ(key_prefix("etcd", "r1", "app/"), "app/lockmark/r1/");
  for (const char* prefix : {"app/", "/app/", "/app"}) {
    EXPECT_EQ(key_prefix("zookeeper", "r1", prefix), "/app/lockmark/r1/");
  }
}

TEST(Wire, ACallNamesWhoWhatAndUntilWhen) {
  const request r{.key = 3, .client = 2, .lease = 30s};
  const json j = json::parse(call_line(operation::acquire, 9, r, -5ms, 1s));
  EXPECT_EQ(j, json::parse(R"({"op":"acquire","id":9,"key":3,"client":2,"lease_ms":30000,
                               "wait_ms":0,"grace_ms":1000})"));
}

TEST(Wire, AGrantHasItsTokenItsEndAndItsStamps) {
  const auto a = read_line(R"({"id":9,"outcome":"granted","token":41,"valid_ms":100,
                              "received":1,"began":1000,"ended":5000,"sent":6000,
                              "reconnects":2})");
  ASSERT_TRUE(a && a->what == answer::kind::outcome);
  EXPECT_EQ(a->id, 9U);
  ASSERT_TRUE(a->ending->done());
  EXPECT_EQ(a->ending->value().token, 41U);
  EXPECT_EQ(a->valid, 100ms);
  ASSERT_TRUE(a->at);
  EXPECT_EQ(a->at->ended - a->at->began, 4000ns);
  EXPECT_EQ(a->reconnects, 2U);
}

TEST(Wire, EveryEndingIsUnderstood) {
  const auto ending = [](std::string_view how) { return *read_line(how)->ending; };
  EXPECT_TRUE(ending(R"({"id":1,"outcome":"refused","why":"busy"})").refused(refusal::busy));
  EXPECT_TRUE(
      ending(R"({"id":1,"outcome":"refused","why":"deadline"})").refused(refusal::deadline));
  EXPECT_TRUE(
      ending(R"({"id":1,"outcome":"refused","why":"not_owner"})").refused(refusal::not_owner));
  EXPECT_TRUE(
      ending(R"({"id":1,"outcome":"refused","why":"unavailable"})").refused(refusal::unavailable));
  EXPECT_EQ(ending(R"({"id":1,"outcome":"doubt","why":"lost"})").why_in_doubt(),
            doubt::connection_lost);
  EXPECT_EQ(ending(R"({"id":1,"outcome":"doubt","why":"deadline"})").why_in_doubt(),
            doubt::deadline);
  const auto forever = ending(R"({"id":1,"outcome":"granted"})");
  EXPECT_EQ(forever.value().valid_until, time_point::max()) << "without a lease";
  EXPECT_FALSE(read_line(R"({"id":1,"outcome":"granted"})")->at) << "all stamps, or none";
}

std::string why_not(std::string_view line) {
  const auto read = read_line(line);
  return read ? "nothing is wrong" : read.error().sentence;
}

// A refusal is a promise. An unknown ending must not be taken for one.
TEST(Wire, WhatIsNoKnownEndingIsNoRefusal) {
  EXPECT_EQ(why_not(R"({"id":1,"outcome":"denied"})"),
            "\"outcome\" is \"denied\"; expected granted, refused or doubt");
  EXPECT_EQ(why_not(R"({"id":1,"outcome":"refused","why":"tired"})"),
            "\"why\" is \"tired\"; expected busy, deadline, not_owner, unavailable or cancelled");
  EXPECT_EQ(why_not(R"({"id":1,"outcome":"refused"})"),
            "\"why\" is missing; expected busy, deadline, not_owner, unavailable or cancelled");
  EXPECT_EQ(why_not(R"({"id":1,"outcome":"doubt","why":"fog"})"),
            "\"why\" is \"fog\"; expected lost or deadline");
}

TEST(Wire, CancelledAndUnconfirmedReplies) {
  const auto cancelled = read_line(R"({"id":1,"outcome":"refused","why":"cancelled"})");
  EXPECT_TRUE(cancelled->cancelled && cancelled->ending->refused());
  EXPECT_FALSE(read_line(R"({"id":1,"outcome":"granted","confirmed":false})")->confirmed);
  EXPECT_TRUE(read_line(R"({"id":1,"outcome":"granted"})")->confirmed);
  EXPECT_FALSE(read_line(R"({"id":1,"outcome":"granted","confirmed":0})"));
}

TEST(Wire, ALossNamesItsKeyAndItsClient) {
  const auto loss = read_line(R"({"lost":3,"client":2})");
  ASSERT_TRUE(loss && loss->what == answer::kind::lost);
  EXPECT_EQ(loss->key, 3U);
  EXPECT_EQ(loss->client, 2U);
  EXPECT_EQ(why_not(R"({"lost":3})"), R"("client" is missing; expected a non-negative integer)");
  EXPECT_EQ(why_not(R"({"lost":"k0","client":0})"),
            R"("lost" is "k0"; expected a non-negative integer)");
  EXPECT_EQ(why_not(R"({"lost":0,"client":-1})"),
            R"("client" is -1; expected a non-negative integer)");
}

TEST(Wire, ReadyMayDeclareAFixedLease) {
  const auto ready = [](std::string_view value) {
    return fmt::format(R"({{"ready":true,"fixed_lease_ms":{}}})", value);
  };
  EXPECT_FALSE(read_line(R"({"ready":true})")->fixed_lease);
  EXPECT_EQ(read_line(ready("1"))->fixed_lease, 1ms);
  EXPECT_EQ(read_line(ready("86400000"))->fixed_lease, 24h);
  for (const char* value : {"0", "-1", "86400001", "18446744073709551615", "1.5", "\"5s\""}) {
    EXPECT_EQ(why_not(ready(value)),
              fmt::format("\"fixed_lease_ms\" is {}; expected a positive integer number of "
                          "milliseconds, at most 24 hours",
                          value));
  }
}

TEST(Wire, OtherLines) {
  const auto ready = read_line(
      R"({"ready":true,"version":"X 1","features":["lease"],"about":{"server.version":"7"}})");
  ASSERT_TRUE(ready && ready->what == answer::kind::ready);
  EXPECT_EQ(ready->text, "X 1");
  EXPECT_EQ(ready->features, std::vector<std::string>{"lease"});
  EXPECT_EQ(ready->about, (description{{"server.version", "7"}}));
  EXPECT_EQ(read_line(R"({"failed":"no"})")->text, "no");
  EXPECT_FALSE(read_line(R"({"alive":false})")->alive);
  EXPECT_FALSE(read_line(R"({"ready":false})")->is_ready);
  EXPECT_TRUE(read_line(R"({"ready":true,"protocol":1})")->is_ready);
  EXPECT_FALSE(read_line(R"({"ready":true})")->takes_names);
  EXPECT_TRUE(read_line(R"({"ready":true,"protocol":2})")->takes_names);
  EXPECT_EQ(why_not(R"({"ready":true,"protocol":4})"), "\"protocol\" is 4; expected 1, 2 or 3");
}

// Numbers are accepted exactly or not at all: neither truncated, nor wrapped, nor rounded.
TEST(Wire, NumbersThatDoNotFitAreSaidSo) {
  const auto granted = [](std::string_view more) {
    return why_not(fmt::format(R"({{"id":1,"outcome":"granted",{}}})", more));
  };
  for (const char* ms : {"9223372036854775807", "18446744073709551615", "1e300", "\"1\"", "null",
                         "-9223372036854775808"}) {
    EXPECT_EQ(granted(fmt::format("\"valid_ms\":{}", ms)),
              fmt::format("\"valid_ms\" is {}; expected an integer number of milliseconds, at "
                          "most 100 years",
                          std::string_view{ms} == "1e300" ? "1e+300" : ms));
  }
  for (const char* token : {"-1", "1.5", "\"7\"", "18446744073709551616"}) {
    EXPECT_THAT(granted(fmt::format("\"token\":{}", token)),
                testing::HasSubstr("expected a non-negative integer"));
  }
  EXPECT_THAT(why_not(R"({"id":-1,"outcome":"granted"})"), testing::HasSubstr("\"id\" is -1"));
  EXPECT_THAT(why_not(R"({"id":"7","outcome":"granted"})"), testing::HasSubstr("\"id\" is \"7\""));
  EXPECT_THAT(granted("\"began\":1"), testing::HasSubstr("\"received\" is missing"));
  EXPECT_THAT(granted(R"("received":1,"began":1,"ended":1.5,"sent":2)"),
              testing::HasSubstr("\"ended\" is 1.5; expected this host's"));
}

// A short line must not become a large value, nor one as deep as the stack.
TEST(Wire, DepthIsBounded) {
  const std::string deep(longest_line, '[');
  EXPECT_EQ(why_not(deep), "the JSON is nested too deeply");
  EXPECT_EQ(why_not(R"({"id":)" + deep), "the JSON is nested too deeply");
  EXPECT_EQ(why_not(R"({"id":[],"outcome":"granted"})"),
            "\"id\" is an array; expected a non-negative integer");
}

call_stamps stamps(std::int64_t received, std::int64_t began, std::int64_t ended,
                   std::int64_t sent) {
  return {from_ns(received), from_ns(began), from_ns(ended), from_ns(sent)};
}

constexpr std::int64_t an_hour = 3'600'000'000'000;

TEST(Wire, StampsLieInTheirOrderBetweenRequestAndAnswer) {
  const time_point asked = from_ns(an_hour);
  const time_point read = asked + 10ms;
  const auto wrong = [&](std::int64_t received, std::int64_t began, std::int64_t ended,
                         std::int64_t sent) {
    return wrong_with(stamps(received, began, ended, sent), asked, read);
  };
  EXPECT_EQ(wrong(an_hour, an_hour, an_hour + 1, an_hour + 10'000'000), "");
  EXPECT_EQ(wrong(an_hour - 500, an_hour, an_hour, an_hour), "") << "a double's rounding";
  EXPECT_EQ(wrong(an_hour - 5'000, an_hour, an_hour, an_hour),
            "the timestamp \"received\" is 3599999995000. Timestamps must be this host's "
            "CLOCK_MONOTONIC in nanoseconds, and received (3599999995000) must not be earlier than "
            "the time lockmark sent the request (3600000000000)");
  EXPECT_THAT(wrong(an_hour + 9'000, an_hour, an_hour, an_hour),
              testing::HasSubstr("\"began\" is"));
  EXPECT_THAT(wrong(an_hour, an_hour + 9'000, an_hour, an_hour),
              testing::HasSubstr("\"ended\" is"));
  EXPECT_THAT(wrong(an_hour, an_hour, an_hour + 9'000, an_hour), testing::HasSubstr("\"sent\" is"));
  EXPECT_THAT(wrong(an_hour, an_hour, an_hour, an_hour + 20'000'000),
              testing::HasSubstr("\"sent\" is 3600020000000. Timestamps"));
}

// The client's own queue, from received to began, is no pipe; nor is what it does after the call.
TEST(Wire, ThePipeIsWhatIsOutsideTheClient) {
  const auto pipe = [](duration whole, std::int64_t received, std::int64_t sent) {
    return pipe_of(whole, stamps(received, sent - 3'000'000, sent - 1'000'000, sent));
  };
  EXPECT_EQ(pipe(37ms, an_hour, an_hour + 36'500'000), 500us);
  EXPECT_EQ(pipe(37ms, an_hour, an_hour + 3'000'000), 34ms) << "read late";
  EXPECT_EQ(pipe(3ms, an_hour - 500, an_hour + 3'000'000), 0ns) << "a double's rounding";
  EXPECT_EQ(pipe_of(37ms, std::nullopt), 0ns) << "all counts as the lock's";
}

TEST(Wire, StampsOfAnotherClockOrUnitAreRecognised) {
  const time_point asked = from_ns(an_hour);
  const auto wrong = [&](std::int64_t all) {
    return wrong_with(stamps(all, all, all, all), asked, asked + 10ms);
  };
  EXPECT_THAT(wrong(1'795'371'129'755'624'328),
              testing::HasSubstr("which looks like wall-clock time"));
  EXPECT_THAT(wrong(an_hour / 1'000 + 3'000), testing::HasSubstr("looks like microseconds"));
  EXPECT_THAT(wrong(an_hour / 1'000'000 + 4), testing::HasSubstr("looks like milliseconds"));
  EXPECT_THAT(wrong(an_hour / 1'000'000'000), testing::HasSubstr("looks like seconds"));
  EXPECT_NE(wrong(std::numeric_limits<std::int64_t>::max()), "");
  EXPECT_NE(wrong(0), "");
}

TEST(Wire, ALineIsQuotedShortAndPlain) {
  EXPECT_EQ(quoted_line("a\tb\x1b[31m\xc3"), "a\\x09b\\x1b[31m\\xc3");
  const std::string quoted = quoted_line(std::string(1'000, 'x'));
  EXPECT_EQ(quoted, std::string(200, 'x') + "... (1000 bytes)");
}

TEST(Wire, SecretsAreKnownInEveryForm) {
  const std::string url = "redis://u:p%22%40ss@h:1/0";
  const auto all = secrets_in(url, *config::parse_target(url));
  EXPECT_THAT(all, testing::UnorderedElementsAre("p\\\"@ss", "p\"@ss", "p%22%40ss"));
  const std::string open = "redis://h:1";
  EXPECT_THAT(secrets_in(open, *config::parse_target(open)), testing::IsEmpty());
}

TEST(Wire, AnythingElseIsNotOfTheProtocol) {
  for (const char* line : {"", "hello", "[]", "{}", "1", R"({"id":"x","outcome":"granted"})",
                           R"({"id":1})", R"({"alive":3})", R"({"id":1,"outcome":7})"}) {
    EXPECT_FALSE(read_line(line)) << line;
  }
}

TEST(Secrets, IncludePasswordsInTheQuery) {
  const std::string url = "postgres://h/db?sslpassword=a%20b&sslmode=require";
  EXPECT_THAT(secrets_in(url, *config::parse_target(url)), testing::IsSupersetOf({"a%20b", "a b"}));
}

}  // namespace
}  // namespace lockmark::exec
