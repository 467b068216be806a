#include "harness/base/words.hpp"

#include <gtest/gtest.h>

namespace lockmark {
namespace {

TEST(is_one_of, matches_only_whole_words) {
  for (const char* list : {"reader, read, write", "reader read write", " reader read write "}) {
    for (const char* word : {"reader", "read", "write"}) EXPECT_TRUE(is_one_of(word, list)) << word;
    for (const char* other : {"", " ", "rea", "rite", "read,", "read write", "read, write"}) {
      EXPECT_FALSE(is_one_of(other, list)) << other;
    }
  }
  EXPECT_FALSE(is_one_of("read", ""));
}

}  // namespace
}  // namespace lockmark
