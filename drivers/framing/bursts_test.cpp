// Tests the framing of unknown protocols with typical and with random conversations.
#include <gtest/gtest.h>

#include <random>

#include "drivers/framing/testing/checked_framer.hpp"

namespace lockmark::framing::testing {
namespace {

wire_message one(checked_framer& framer, bool from_client, std::string_view bytes) {
  const std::vector<wire_message> messages = framer.feed(from_client, bytes);
  EXPECT_EQ(messages.size(), 1U);
  EXPECT_EQ(framer.kept_back(), 0U);
  return messages.at(0);
}

TEST(Bursts, ShowOnlySizesAndKeys) {
  checked_framer framer{"tcp"};
  EXPECT_EQ(one(framer, true, "PUT /app/lockmark-20ab-k17?token=hunter2 lockmark-20ab-k17").text,
            "58 unparsed bytes for k17");
  EXPECT_EQ(one(framer, false, "hunter2 k5 lockmark-20ab-kx").text, "27 unparsed bytes");
  EXPECT_EQ(one(framer, true, "lockmark-lockmark-1-k2 lockmark-1-k3").text,
            "36 unparsed bytes for k2, k3");
}

TEST(Bursts, SkipTheGreetingOfAServerThatSpeaksFirst) {
  checked_framer framer{"tcp"};
  EXPECT_EQ(one(framer, false, "hello").role, wire_role::background);
  EXPECT_EQ(one(framer, true, "lock").exchange, 1U);
  EXPECT_EQ(one(framer, false, "ok").role, wire_role::reply);
}

TEST(Bursts, WaitForTheReplyToALongPoll) {
  checked_framer framer{"tcp"};
  one(framer, true, "wait");
  framer.note_pause();
  EXPECT_EQ(one(framer, false, "free").role, wire_role::reply);
  EXPECT_EQ(one(framer, false, "more").role, wire_role::background);
  framer.note_pause();
  EXPECT_EQ(one(framer, false, "event").role, wire_role::push);
}

TEST(Bursts, SeparateARequestFromAnEarlierOneWithoutReply) {
  checked_framer framer{"tcp"};
  one(framer, true, "ack");
  framer.note_pause();
  EXPECT_EQ(one(framer, true, "unlock").role, wire_role::request);
  EXPECT_EQ(one(framer, false, "ok").exchange, 2U);
}

TEST(Bursts, NameRequestsByWhetherTheirConnectionCarriesKeys) {
  checked_framer framer{"tcp"};
  const auto name_of = [&framer](std::initializer_list<const char*> segments) {
    std::string name;
    for (const char* segment : segments) name += one(framer, true, segment).name;
    one(framer, false, "ok");
    return name;
  };
  EXPECT_EQ(name_of({"login"}), burst_name);
  EXPECT_EQ(name_of({"ping"}), keyless_burst_name);
  EXPECT_EQ(name_of({"POST /", "lockmark-2", "0ab-k1"}), keyless_burst_name);
  EXPECT_EQ(name_of({"POST /", "lockmark-20ab-k1"}), burst_name);
}

// However the bursts are cut into segments, each one is a single request or reply.
TEST(Bursts, DoNotDependOnSegments) {
  for (std::uint32_t seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    checked_framer framer{"tcp"};
    const auto send = [&](bool from_client, wire_role first) {
      for (auto left = 1 + random() % 4; left > 0; --left) {
        std::string bytes(1 + random() % 40, '\0');
        for (char& c : bytes) c = static_cast<char>(random());
        if (random() % 2 == 0) bytes += "hunter2";
        const wire_message message = one(framer, from_client, bytes);
        EXPECT_EQ(message.role, std::exchange(first, wire_role::background));
        EXPECT_EQ(message.text.find("hunter"), std::string::npos);
      }
    };
    if (random() % 2 == 0) send(false, wire_role::background);
    for (int round = 0; round < 20; ++round) {
      send(true, wire_role::request);
      const auto what = random() % 4;
      if (what <= 1) framer.note_pause();
      if (what == 0) continue;  // no reply
      send(false, wire_role::reply);
      if (what != 3) continue;
      framer.note_pause();
      send(false, wire_role::push);
    }
  }
}

}  // namespace
}  // namespace lockmark::framing::testing
