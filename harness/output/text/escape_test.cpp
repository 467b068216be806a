#include "harness/output/text/escape.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/base/errors.hpp"
#include "harness/output/rows/read.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(escape, replaces_control_characters_for_a_terminal) {
  EXPECT_EQ(terminal_text("a\033[2J\r\n锁\xc2\x9b\x7f"),
            "a\xef\xbf\xbd[2J  锁\xef\xbf\xbd\xef\xbf\xbd");
}

TEST(escape, keeps_markdown_from_forming_links_and_blocks) {
  EXPECT_EQ(markdown_text("![a](b) c\\|d"), "![a]\\(b) c\\\\\\|d");
  EXPECT_EQ(markdown_line("  # big"), "\\# big");
  EXPECT_EQ(markdown_code("a`b"), "`` a`b ``");
}

TEST(escape, keeps_markdown_from_formatting_text) {
  EXPECT_EQ(markdown_text("*x* _x_ `x` ~x~ $x$ &lt; &#42; #"),
            R"(\*x\* \_x\_ \`x\` \~x\~ \$x\$ \&lt; \&#42; \#)");
  EXPECT_EQ(markdown_line("* x"), R"(\* x)");
  EXPECT_EQ(markdown_line(" [x]: y"), R"([x]\: y)");
  const std::string plain = "mysql/for_update [rows=1]: h?a=1&b=2 <= #3";
  EXPECT_EQ(markdown_text(plain), plain);
}

TEST(escape, keeps_csv_text_from_being_a_formula) {
  EXPECT_EQ(csv_text(" =1+1"), "' =1+1");
  EXPECT_EQ(csv_text("@a,\"b\""), "\"'@a,\"\"b\"\"\"");
  EXPECT_EQ(csv_cell(-1.5), "-1.5");
}

TEST(wrap, breaks_chinese_text_but_not_before_its_punctuation) {
  EXPECT_THAT(wrapped("锁锁锁。锁", 6), ElementsAre("锁锁", "锁。锁"));
}

TEST(wrap, keeps_a_number_with_its_unit) {
  EXPECT_THAT(wrapped("takes 45 us.", 9), ElementsAre("takes", "45 us."));
}

TEST(wrap, continues_a_command_outside_its_quotes) {
  EXPECT_THAT(command_lines("Rerun:", "audit --set 'a=b c' --case x", 24),
              ElementsAre("Rerun: audit --set \\", "  'a=b c' --case x"));
}

TEST(saved_result, is_refused_if_it_is_nested_too_deeply) {
  const std::string text =
      R"({"v": "1.0", "a": )" + std::string(9999, '[') + std::string(9999, ']') + "}";
  EXPECT_THAT([&] { parse_result(text, "deep.json", "v", "a test"); },
              testing::ThrowsMessage<usage_error>(HasSubstr("deep.json")));
  EXPECT_NO_THROW(
      parse_result(R"({"v": "1.0", "a": "\")" + std::string(99, '[') + "\"}", "", "v", ""));
}

}  // namespace
}  // namespace lockmark::report
