#include "drivers/redis/protocol/key_names.hpp"

#include <fnmatch.h>
#include <gtest/gtest.h>

#include <random>

#include "drivers/redis/locks/redisson_protocol.hpp"
#include "drivers/redis/protocol/slot.hpp"

namespace lockmark::redis {
namespace {

TEST(key_names, start_with_any_prefix_share_a_slot_and_are_recognized) {
  const std::string id = "20260101000000ab12";
  constexpr std::string_view alphabet = "ab:{}*?[]\\";
  std::mt19937 generator{1};
  for (int round = 0; round < 2000; ++round) {
    std::string prefix(generator() % 6, ' ');
    for (char& c : prefix) c = alphabet[generator() % alphabet.size()];
    const std::string lock = prefix + lock_key(id, "k0");
    std::string latch = prefix;
    append_latch(latch, lock, "1f");
    for (const std::string& key :
         {lock, latch, prefix + fair_queue(lock), prefix + fair_timeouts(lock),
          prefix + fencing_counter(lock), reader_timeouts(lock, "i:1", prefix) + ":1"}) {
      ASSERT_EQ(fnmatch((escape_glob(prefix) + "*").c_str(), key.c_str(), 0), 0) << key;
      ASSERT_EQ(run_of_key(key, prefix), id) << key;
      ASSERT_FALSE(run_of_key(key, prefix + "x")) << key;
      ASSERT_TRUE(!keeps_slot(prefix) || slot_of(key) == slot_of(lock)) << key;
    }
    ASSERT_EQ(run_of_key(fencing_counter(lock), prefix), id) << "the real client's name";
  }
}

TEST(key_names, of_other_applications_are_not_recognized) {
  for (const char* key :
       {"lockmark:settings", "lockmark:prod:k0", "lockmark:20260101000000ab12",
        "backup:lockmark:20260101000000ab12:k0", "notes:{lockmark:20260101000000ab12:k0}",
        "{lockmark:20260101000000ab12:k0}:notes", "redisson_lock_token:{orders}"}) {
    EXPECT_FALSE(run_of_key(key, "")) << key;
  }
}

}  // namespace
}  // namespace lockmark::redis
