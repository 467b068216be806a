// The three renderings of a sheet.
#include "harness/report/sheet/sheet.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace lockmark::report {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

sheet small_sheet(const std::string& name) {
  const sheet_table table{
      "",
      {{"", "lock", false}, {"hot key", "p50"}, {"hot key", "p99"}, {"peak", "TPS"}},
      1,
      {{{name}, {"1 ms"}, {"20 ms"}, {"12345"}}}};
  const sheet_chart chart{name,
                          {"TPS", unit::rate},
                          {"p99", unit::time},
                          {{name, {{10, 1e3, name}, {500, 1e3, name}}}}};
  return {.title = name,
          .method = {"method"},
          .tables = {table},
          .conclusion = {name},
          .charts = {chart}};
}

TEST(sheet, aligns_columns_below_their_groups) {
  EXPECT_EQ(sheet_terminal(small_sheet("lua"), 40),
            "method\n\n"
            "      hot key ---   peak\n"
            "lock   p50    p99    TPS\n"
            "lua   1 ms  20 ms  12345\n\n"
            "lua\n");
}

TEST(sheet, splits_a_table_that_is_too_wide) {
  EXPECT_THAT(sheet_terminal(small_sheet("lua"), 20),
              AllOf(HasSubstr("lua   1 ms  20 ms\n"), HasSubstr("lock    TPS\nlua   12345\n")));
}

TEST(sheet, keeps_text_from_becoming_markup) {
  const sheet s = small_sheet("\"><script>|x");
  EXPECT_THAT(sheet_html(s), AllOf(HasSubstr("&lt;script&gt;"), Not(HasSubstr("<script"))));
  EXPECT_THAT(sheet_markdown(s), AllOf(Not(HasSubstr("<script")), HasSubstr("\\|x | 1 ms |")));
}

TEST(sheet, draws_every_point_inside_its_chart) {
  const std::string page = sheet_html(small_sheet("lua"));
  EXPECT_THAT(page,
              AllOf(HasSubstr("<circle cx=\"6.19%\" cy=\"9.09%\""),
                    HasSubstr("<circle cx=\"93.81%\" cy=\"9.09%\""), HasSubstr(">100</text>")));
}

}  // namespace
}  // namespace lockmark::report
