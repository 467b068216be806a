// The three renderings of a sheet.
#include "harness/output/sheet/sheet.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <random>
#include <set>

#include "harness/output/sheet/label_layout.hpp"
#include "harness/output/testing/rendered.hpp"

namespace lockmark::report {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

sheet small_sheet(const std::string& name, bool has_chart = false) {
  const sheet_table table{
      "",
      {{"", "lock", false}, {"hot key", "p50"}, {"hot key", "p99"}, {"peak", "TPS"}},
      1,
      {{{name}, {"1 ms"}, {"20 ms"}, {"12345"}}}};
  const sheet_chart chart{name,
                          {"TPS", unit::rate},
                          {"p99", unit::time},
                          {{name, {{10, 1e3, name}, {500, 1e3, name}}}}};
  sheet s{.title = name, .method = {"method"}};
  s.conclusion.add({name});
  s.add_section().add_table(table);
  if (has_chart) s.add_section().add_chart(chart);
  return s;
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
  const std::string name = "\"><script>|x";
  EXPECT_THAT(sheet_html(small_sheet(name, true)),
              AllOf(HasSubstr("&lt;script&gt;"), Not(HasSubstr("<script"))));
  EXPECT_THAT(sheet_markdown(small_sheet(name)),
              AllOf(Not(HasSubstr("<script")), HasSubstr("\\|x | 1 ms |")));
}

TEST(sheet, escapes_html_only_once) {
  EXPECT_THAT(sheet_html(small_sheet("> 1 s", true)),
              AllOf(HasSubstr("&gt; 1 s"), Not(HasSubstr("&amp;"))));
}

TEST(sheet, wraps_prose_instead_of_splitting_its_table) {
  sheet s;
  s.add_section().add_table({"",
                             {{"", "item", false}, {"", "why", false, true}},
                             1,
                             {{{"lease"}, {"long enough for the slowest hold of the search"}}}});
  EXPECT_EQ(sheet_terminal(s, 36),
            "item   why\n"
            "lease  long enough for the slowest\n"
            "       hold of the search\n");
}

TEST(sheet, fits_any_text_into_any_width_and_keeps_every_number) {
  std::mt19937 random(61);  // NOLINT(cert-msc51-cpp)
  const auto any_text = [&random] {
    constexpr std::array pieces{"a",  "word",     " ",    "锁",        "\033[2J",
                                "\n", "\xc2\x9b", "\xff", "/usr/lib/x"};
    std::string text;
    for (auto n = random() % 25; n > 0; --n) text += pieces.at(random() % pieces.size());
    return text;
  };
  for (int round = 0; round < 100; ++round) {
    sheet s = small_sheet(any_text(), true);
    sheet_table table{any_text(), {{"", any_text(), false}}, 1, {{sheet_cell{any_text()}}}};
    const std::size_t numbers = 1 + random() % 12;
    for (std::size_t c = 0; c < numbers; ++c) {
      table.columns.push_back({c % 4 == 0 ? "" : "group", "n"});
      table.rows[0].push_back({std::to_string(7'000'000 + c)});
    }
    s.add_section(any_text()).add_table(table);
    const std::size_t width = 30 + random() % 70;
    const std::string text = sheet_terminal(s, width);
    expect_lines_fit(text, width);
    EXPECT_THAT(text, AllOf(Not(HasSubstr("\033")), Not(HasSubstr("\xc2\x9b"))));
    for (std::size_t c = 0; c < numbers; ++c) {
      EXPECT_THAT(text, HasSubstr(std::to_string(7'000'000 + c)));
    }
  }
}

TEST(sheet, draws_every_point_inside_its_chart) {
  const std::string page = sheet_html(small_sheet("lua", true));
  EXPECT_THAT(page,
              AllOf(HasSubstr("<circle cx=\"6.19%\" cy=\"9.09%\""),
                    HasSubstr("<circle cx=\"93.81%\" cy=\"9.09%\""), HasSubstr(">100</text>")));
}

TEST(sheet, ends_one_screen_with_its_conclusion_and_omits_details) {
  sheet s{.starts_with_conclusion = true, .method = {"method"}};
  s.conclusion.add({"answer"});
  s.add_section().add({"evidence"});
  s.add_section("details", true).add({"statistics"});
  EXPECT_EQ(sheet_summary(s, 80), "evidence\n\nanswer\n");
}

TEST(sheet, scales_the_bars_of_a_column_to_its_longest_range) {
  sheet s;
  s.add_section().add_table({"",
                             {{"", "lock"}, {"", "TPS"}},
                             1,
                             {{{"a"}, {.text = "50", .bar = cell_bar{50, 40, 100}}},
                              {{"b"}, {.text = "10", .bar = cell_bar{10}}}}});
  EXPECT_THAT(sheet_html(s), AllOf(HasSubstr("width:50.0%"), HasSubstr("left:40.0%;width:60.0%"),
                                   HasSubstr("width:10.0%")));
}

TEST(sheet, plots_an_interval_against_zero_and_the_tolerance) {
  constexpr double endless = std::numeric_limits<double>::infinity();
  EXPECT_EQ(interval_plot({-1, -2, 0.5}, 17), "  --o-|-:        ");
  EXPECT_EQ(interval_plot({3, 2, endless}, 17), "      | : --o--->");
  EXPECT_EQ(interval_plot({900, 800, 999}, 17), "      | :       >");
}

TEST(sheet, draws_a_timeline_from_zero_with_overlaps_on_top) {
  sheet s;
  s.add_section().add_timeline(
      {"", {{"A", {{-1e9, 0, span_kind::overlap}, {-2e9, 0}}}, {"<", {{-1e9, 2e9}, {0, 1e300}}}}});
  EXPECT_EQ(sheet_terminal(s, 20), "A  ====XXXX\n<      ============\n   0          4.0 s\n");
  EXPECT_THAT(sheet_html(s), HasSubstr("<i class=both style=\"left:25.000%;width:25.000%\""));
}

TEST(label_layout, separates_the_labels_of_one_point_and_keeps_them_inside) {
  const plot_position corner{label_layout::width, 0};
  label_layout labels;
  labels.add_point(corner);
  std::set<double> lines;
  for (int n = 0; n < 5; ++n) {
    const plot_position offset = labels.place(corner, 20);
    EXPECT_LT(offset.x, 0);
    EXPECT_GT(offset.y, 0);
    EXPECT_TRUE(lines.insert(offset.y).second);
  }
}

}  // namespace
}  // namespace lockmark::report
