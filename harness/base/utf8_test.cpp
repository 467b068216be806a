#include "harness/base/utf8.hpp"

#include <gtest/gtest.h>

namespace lockmark {
namespace {

utf8_character first_in(std::string_view text) {
  return take_character(text);
}

TEST(utf8_text, is_decoded_one_character_at_a_time) {
  std::string_view text = "a\u9501\U0001f512";
  for (const char32_t code : {U'a', U'\u9501', U'\U0001f512'}) {
    EXPECT_TRUE(take_character(text).code == code);
  }
  EXPECT_TRUE(text.empty());
}

TEST(utf8_text, an_invalid_sequence_has_no_code_and_spares_the_next_character) {
  for (const std::string_view bad : {"\xff", "\x80", "\xe9\x94", "\xed\xa0\x80", "\xe0\x80\x80"}) {
    const std::string text = std::string(bad) + "z";
    EXPECT_EQ(first_in(text).bytes, bad);
    EXPECT_FALSE(first_in(text).code.has_value());
  }
}

TEST(utf8_text, controls_are_not_printable) {
  for (const char* text : {"\033", "\x7f", "\xc2\x9b", "\xff"}) {
    EXPECT_FALSE(first_in(text).is_printable());
  }
  EXPECT_TRUE(first_in("\u00b5").is_printable());
}

TEST(utf8_text, wide_characters_take_two_columns_and_combining_marks_none) {
  EXPECT_EQ(first_in("a").columns(), 1U);
  EXPECT_EQ(first_in("\u9501").columns(), 2U);
  EXPECT_EQ(first_in("\u0301").columns(), 0U);
}

TEST(utf8_text, is_truncated_between_characters) {
  EXPECT_EQ(leading_bytes("a\u9501", 3), "a");
  EXPECT_EQ(leading_bytes("a\u9501", 4), "a\u9501");
  EXPECT_EQ(leading_bytes("\u9501", 2), "");
}

}  // namespace
}  // namespace lockmark
