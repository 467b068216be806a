// Tests the switch to opaque framing and the size limits.
#include <gtest/gtest.h>

#include "drivers/framing/framing.hpp"
#include "drivers/framing/parser.hpp"
#include "drivers/framing/testing/checked_framer.hpp"
#include "drivers/framing/testing/scripts.hpp"

namespace lockmark::framing::testing {
namespace {

void expect_opaque(checked_framer& framer, bool is_tls = true) {
  const wire_message request = framer.feed(true, is_tls ? "\x16\x03\x01xy" : "plain").at(0);
  EXPECT_EQ(request.name, "data");
  EXPECT_EQ(request.text, is_tls ? "5 encrypted bytes" : "5 unparsed bytes");
  EXPECT_EQ(framer.fail(request.exchange), std::nullopt);
  EXPECT_EQ(framer.feed(true, "a").at(0).role, wire_role::background);
  EXPECT_EQ(framer.feed(false, "b").at(0).exchange, request.exchange);
  EXPECT_EQ(framer.feed(false, "c").at(0).role, wire_role::background);
  EXPECT_EQ(framer.feed(true, "d").at(0).exchange, request.exchange + 1);
  EXPECT_EQ(framer.kept_back(), 0U);
}

TEST(OpaqueFraming, StartsWithAClientHelloInEveryProtocol) {
  for (const char* scheme : {"redis", "zookeeper", "etcd", "mysql", "postgres", "unknown"}) {
    SCOPED_TRACE(scheme);
    checked_framer framer{scheme};
    expect_opaque(framer);
  }
}

TEST(OpaqueFraming, FollowsAnAcceptedPostgresSslRequest) {
  checked_framer framer{"postgres"};
  EXPECT_EQ(framer.feed(true, big_endian(8, 4) + big_endian(80877103, 4)).size(), 1U);
  EXPECT_EQ(framer.feed(false, "S").at(0).role, wire_role::background);
  expect_opaque(framer);
}

TEST(OpaqueFraming, FollowsMysqlTlsAndZstd) {
  for (const bool is_tls : {true, false}) {
    checked_framer framer{"mysql"};
    framer.feed(false, mysql_scripts()[0].turns[0].bytes);
    framer.feed(true, little_endian(0x01000020, 4) + little_endian(is_tls ? 0xa00 : 0x4000200, 32));
    if (!is_tls) framer.feed(false, little_endian(0x02000007, 4) + zeros(7));
    expect_opaque(framer, is_tls);
  }
}

TEST(OpaqueFraming, ContinuesTheNumberingAfterAParseError) {
  checked_framer framer{"redis"};
  const auto messages = framer.feed(true, "GET k\r\n*x\r\n");
  ASSERT_EQ(messages.size(), 2U);
  EXPECT_EQ(messages[1].name, "data");
  EXPECT_EQ(messages[1].exchange, 2U);
  EXPECT_EQ(messages[1].text, "4 unparsed bytes");
  EXPECT_EQ(framer.feed(false, "+OK\r\n").at(0).text, "5 unparsed bytes");
}

TEST(OpaqueFraming, FollowsAnEmptyRedisCommandName) {
  EXPECT_EQ(checked_framer{"redis"}.feed(true, "\"\"\r\n").at(0).name, "data");
}

TEST(OpaqueFraming, PassesOnAMessageThatDeclaresAnExcessiveSize) {
  checked_framer framer{"redis"};
  EXPECT_EQ(framer.feed(true, "*1\r\n$5000000\r\n").at(0).name, "data");
}

TEST(OpaqueFraming, PassesOnAMessageThatNeverEnds) {
  for (const char* scheme : {"redis", "etcd"}) {
    checked_framer framer{scheme};
    const std::string chunk(256, 'A');
    for (std::size_t sent = 0; sent < max_message_size; sent += chunk.size()) {
      framer.feed(true, chunk);
    }
    EXPECT_EQ(framer.kept_back(), 0U) << scheme;
  }
}

TEST(Framing, AnswersOnlyACachedScriptWithNoscript) {
  const auto framer = for_scheme("redis")();
  std::vector<wire_message> requests;
  framer->from_client("GET k\r\nEVALSHA 3f2a 1 k\r\n", requests);
  EXPECT_EQ(framer->miss_cache(requests.at(0)), std::nullopt);
  EXPECT_NE(framer->miss_cache(requests.at(1)), std::nullopt);
  std::vector<wire_message> replies;
  framer->from_server(":1\r\n-ERR wrong number of arguments\r\n", replies);
  EXPECT_TRUE(replies.at(1).bytes.starts_with("-NOSCRIPT"));
}

TEST(Framing, KeepsTheErrorNamesThatCaseIdsUse) {
  using names = std::vector<std::string_view>;
  EXPECT_EQ(for_scheme("redis")()->errors(), (names{"busy", "loading", "readonly", "noreplicas"}));
  EXPECT_EQ(for_scheme("mysql")()->errors(), (names{"1317", "1205", "1213"}));
  EXPECT_EQ(for_scheme("postgres")()->errors(), (names{"57014", "40001", "40p01", "55p03"}));
  EXPECT_EQ(for_scheme("etcd")()->errors(), (names{"leaderchanged", "toomanyrequests", "timeout"}));
  EXPECT_EQ(for_scheme("zookeeper")()->errors(), (names{"timeout", "throttled"}));
  EXPECT_EQ(for_scheme("unknown")()->errors(), names{});
}

TEST(Framing, NamesAScriptWithoutTheHashInItsSource) {
  const auto requests =
      checked_framer{"redis"}.feed(true, "EVAL f('l:3fa9c2d1') 0\r\nEVAL f('l:-1234567890') 0\r\n");
  EXPECT_EQ(requests.at(0).name, requests.at(1).name);
  EXPECT_EQ(requests.at(1).text, "EVAL {-1234567890}");
}

TEST(Expiries, AreRequestedOnlyOnAnIdleConnectionAndTheirRepliesAreRemoved) {
  checked_framer framer{"redis"};
  framer.feed(true, "MULTI\r\nSET a 1\r\nEVAL s 3 b c d owner\r\n");
  framer.feed(false, "+OK\r\n+QUEUED\r\n+QUEUED\r\n");
  EXPECT_EQ(framer.request_expiries(), std::nullopt);
  framer.feed(true, "EXEC\r\n");
  EXPECT_EQ(framer.request_expiries(), std::nullopt);
  framer.feed(false, "*0\r\n");
  EXPECT_NE(framer.request_expiries().value_or(""), "");
  framer.feed(true, "SUBSCRIBE c\r\n");
  EXPECT_TRUE(framer.feed(false, ":5\r\n:-1\r\n:-2\r\n-MOVED 1 h:1\r\n").empty());
  EXPECT_EQ(framer.expiries(),
            (key_expiries{{"a", std::chrono::milliseconds{5}}, {"b", duration::max()}}));
  EXPECT_EQ(framer.feed(false, "*3\r\n+subscribe\r\n+c\r\n:1\r\n").at(0).exchange, 5U);
  EXPECT_EQ(framer.request_expiries(), "");
}

TEST(Framing, DescribesADeeplyNestedReply) {
  checked_framer framer{"redis"};
  std::string nested;
  for (int i = 0; i < 50000; ++i) nested += "*1\r\n";
  framer.feed(true, "GET k\r\n");
  EXPECT_TRUE(framer.feed(false, nested + ":1\r\n").at(0).text.ends_with("[[..."));
}

}  // namespace
}  // namespace lockmark::framing::testing
