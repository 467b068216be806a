#include "studies/audit/stage/trace.hpp"

#include <gtest/gtest.h>

#include <random>

namespace lockmark::audit {
namespace {

struct traces : testing::Test {
  void exchange(const std::string& request, const std::string& reply) {
    log.add("A", 1, {"", wire_role::request, ++exchanges, request.substr(0, 3), request});
    log.add("A", 1, {"", wire_role::reply, exchanges, "", reply});
  }

  simulated_clock clock;
  loop l{clock};
  trace log{l, {"lockmark:run:"}, {"hunter2"}};
  std::uint64_t exchanges = 0;
};

TEST_F(traces, hide_secrets_and_the_common_prefix) {
  exchange("SET lockmark:run:k1 hunter2", "ERR at redis://user:other@host");
  const trace_event event = log.events().at(0);
  EXPECT_EQ(event.text, "SET k1 ***");
  EXPECT_EQ(event.reply, "ERR at redis://user:***@host");
}

TEST_F(traces, merge_the_rounds_of_a_polling_loop) {
  for (int round = 0; round < 5; ++round) {
    exchange("SET k1 " + std::to_string(round), "nil");
    exchange("TTL k1", std::to_string(900 - round));
  }
  exchange("SET k1 5", "OK");
  const auto events = log.events();
  ASSERT_EQ(events.size(), 3U);
  EXPECT_EQ(events[0].repeats, 5U);
  EXPECT_EQ(events[1].repeats, 5U);
  EXPECT_EQ(events[2].reply, "OK");
}

TEST_F(traces, merge_clients_that_poll_side_by_side) {
  std::minstd_rand random(1);
  for (int n = 0; n < 2000; ++n) {
    log.add({static_cast<char>('A' + random() % 5)}, event_kind::call,
            "acquire returned: refused (busy)", true);
  }
  log.add("B", event_kind::call, "acquire returned: granted");
  EXPECT_LT(log.events().size(), 20U);
  EXPECT_EQ(log.events().back().text, "acquire returned: granted");
}

TEST_F(traces, shorten_long_ids) {
  exchange("SET k1 b71caac9-1e97-4a81-9aac-93bfa9bf05aa:30 60000", "OK");
  EXPECT_EQ(log.events().at(0).text, "SET k1 b71caa..:30 60000");
}

TEST_F(traces, keep_different_uses_of_a_command_apart) {
  for (const char* request : {"SET k1:owner a", "SET k1:count 1", "SET k1 a", "SET k1 a NX PX 9"}) {
    exchange(request, "OK");
  }
  EXPECT_EQ(log.events().size(), 4U);
}

TEST_F(traces, keep_the_subkeys_of_a_key_apart) {
  for (const char* key : {"k1:a", "k1:b", "k1:1", "k1:2", "k1:read", "k1:red"}) {
    exchange(std::string("GET ") + key, "nil");
  }
  EXPECT_EQ(log.events().size(), 6U);
}

TEST_F(traces, merge_requests_that_differ_in_a_lease_id_or_a_sequence_number) {
  for (const char* request : {"PUT k1/694d77aa9e38260f", "PUT k1/694d77aa9e382b31",
                              "DEL k1/lock-0000000009", "DEL k1/lock-0000000010"}) {
    exchange(request, "OK");
  }
  EXPECT_EQ(log.events().size(), 2U);
}

TEST_F(traces, merge_requests_that_differ_in_their_owner) {
  exchange("SET k1/b71caac9-1e97-4a81-9aac-93bfa9bf05aa-lock-7 Zm9v", "nil");
  exchange("SET k1/0f3d12e4-55aa-4c01-8b7e-0123456789ab-lock-12 YmFy", "nil");
  EXPECT_EQ(log.events().size(), 1U);
}

TEST_F(traces, keep_different_results_apart) {
  exchange("DEL k1", "1");
  exchange("DEL k1", "0");
  EXPECT_EQ(log.events().size(), 2U);
}

}  // namespace
}  // namespace lockmark::audit
