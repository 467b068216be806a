// The choice of blocks for a medium, and the fitting of a sheet into one screen.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/output/output.hpp"
#include "harness/output/sheet/sheet.hpp"

namespace lockmark::report {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

sheet_table numbered_rows(int count) {
  sheet_table table{"", {{"", "row", false}}};
  for (int n = 0; n < count; ++n) table.rows.push_back({{"r" + std::to_string(n)}});
  return table;
}

sheet_text labelled(std::string label, std::string text) {
  return {.text = std::move(text),
          .role = text_role::fact,
          .label = std::move(label),
          .label_width = 8};
}

TEST(sheet_media, choose_sections_blocks_columns_and_brief_texts) {
  sheet s;
  s.add_section("", false, medium::pages).add({"evidence"});
  s.add_section().add_table(
      {"",
       {{"", "lock", false}, {.group = "", .name = "run", .in = medium::full}},
       1,
       {{{.text = "redis/lua", .brief = "lua"}, {"7"}}}});
  s.conclusion.add({.text = "yes, because", .brief = "yes"});
  s.conclusion.add({"hint"}, {medium::summary});
  EXPECT_EQ(sheet_summary(s, 80), "lock\nlua\n\nyes\nhint\n");
  EXPECT_EQ(sheet_terminal(s, 80), "lock       run\nredis/lua    7\n\nyes, because\n");
  EXPECT_THAT(sheet_markdown(s), AllOf(HasSubstr("evidence"), Not(HasSubstr("hint"))));
  EXPECT_THAT(sheet_html(s), AllOf(HasSubstr(">evidence<"), Not(HasSubstr(">hint<"))));
}

TEST(sheet_media, drop_and_then_split_the_columns_of_wide_markdown) {
  sheet s{.most_markdown_columns = 2};
  s.conclusion.add_table(
      {"",
       {{"", "lock"}, {"", "a"}, {.group = "", .name = "b", .drop_order = 1}, {"", "c"}},
       1,
       {{{"x"}, {"1"}, {"2"}, {"3"}}}});
  EXPECT_THAT(sheet_markdown(s),
              AllOf(HasSubstr("| x | 1 |\n\n| lock | c |\n"), Not(HasSubstr("2"))));
  EXPECT_THAT(sheet_terminal(s, 80), HasSubstr("x  1  2  3"));
}

TEST(sheet_media, state_each_fact_once) {
  sheet s;
  s.add_section().add_list({{{{"first"}, "a"}, {{"again"}, "a"}, {{"noise"}, "b"}}});
  s.conclusion.add({"INVALID: noise"}, {.in = medium::summary, .covers = {"b"}});
  EXPECT_EQ(sheet_summary(s, 80), "first\n\nINVALID: noise\n");
  EXPECT_EQ(sheet_terminal(s, 80), "first\nnoise\n");
}

TEST(sheet_media, add_the_headline_and_the_limits_that_nothing_covers) {
  using verdicts::kind;
  using verdicts::state;
  const verdicts::obligation slow{kind::limit, "--require p99<1s", state::refuted, 1,
                                  "p99 was 2 s"};
  const verdicts::obligation fast{kind::limit, "--require tps>1", state::proven, 1, "TPS was 5"};
  output result;
  result.obligations.prove(kind::completed, 1);
  result.obligations.record(slow);
  result.obligations.record(fast);
  result.fill = [&fast](sheet& to) { to.conclusion.cover({result_id_of(fast)}, medium::summary); };
  const std::string headline = "FAILED: --require p99<1s: p99 was 2 s\n";
  EXPECT_EQ(render(result, "text", {80, {}, true}), headline);
  EXPECT_EQ(render(result, "text"), headline + "--require tps>1: TPS was 5\n");
}

TEST(sheet_fitter, cuts_the_last_fact_of_a_list_before_it_omits_it) {
  sheet s{.summary_lines = 2};
  const std::string error = "- 7 x timed out " + std::string(60, 'x') + " " + std::string(60, 'y');
  s.add_section().add_list({{{labelled("errors", "7")}, {labelled("", error)}}},
                           {.level = priority::shortened});
  EXPECT_THAT(sheet_summary(s, 80),
              AllOf(HasSubstr("errors  7\n        - 7 x timed out"), Not(HasSubstr("y"))));
  s.summary_lines = 1;
  EXPECT_EQ(sheet_summary(s, 80), "errors  7 (+1 more)\n");
}

TEST(sheet_media, align_facts_and_draw_figures) {
  sheet s;
  sheet_section& section = s.add_section();
  section.add(labelled("rate", "a value that is too long"));
  section.add_figure(
      {.draw = [](std::size_t width, const style&) { return std::vector{std::string(width, '#')}; },
       .markup = [] { return std::string("<hr>"); },
       .indent = 8});
  EXPECT_EQ(sheet_terminal(s, 20),
            "rate    a value that\n        is too long\n        ############\n");
  EXPECT_THAT(sheet_markdown(s), HasSubstr("- **rate**: a value"));
  EXPECT_THAT(sheet_html(s), HasSubstr("<hr>"));
}

TEST(sheet_summary, replaces_an_optional_block_with_the_one_that_it_covered) {
  sheet s{.summary_lines = 4};
  s.conclusion.add_table(numbered_rows(3), {.covers = {"rows"}, .level = priority::optional});
  s.conclusion.add({"3 rows"}, {.id = "rows"});
  EXPECT_EQ(sheet_summary(s, 80), "row\nr0\nr1\nr2\n");
  s.summary_lines = 3;
  EXPECT_EQ(sheet_summary(s, 80), "3 rows\n");
}

TEST(sheet_summary, never_drops_bad_news) {
  sheet s{.summary_lines = 1};
  s.conclusion.add({"violated", text_role::paragraph, tone::bad}, {.level = priority::optional});
  s.conclusion.add({"fast"}, {.level = priority::optional});
  s.conclusion.add({"answer"});
  EXPECT_EQ(sheet_summary(s, 80), "violated\nanswer\n");
}

TEST(sheet_summary, keeps_the_worst_rows_and_restores_what_the_others_covered) {
  sheet_table table = numbered_rows(6);
  table.row_ranks = {1, 1, 1, 0, 1, 2};
  table.rows[5][0].shade = tone::bad;
  table.rows[4][0].covers = {"limit"};
  sheet s{.summary_lines = 6};
  s.add_section().add_table(table, {.level = priority::shortened});
  s.conclusion.add({"limit met"}, {.id = "limit"});
  EXPECT_EQ(sheet_summary(s, 80), "row\nr3\nr5\nSee --verbose for 4 more rows.\n\nlimit met\n");
  EXPECT_THAT(sheet_terminal(s, 80), AllOf(HasSubstr("r4"), Not(HasSubstr("limit met"))));
}

TEST(sheet_summary, shortens_the_tallest_block_and_counts_its_items) {
  sheet s{.summary_lines = 3};
  const placement shortened{.level = priority::shortened};
  s.conclusion.add_list({{{labelled("stages", "a"), "", 1},
                          {labelled("", "b"), "", 1},
                          {labelled("", "c"), "", 1},
                          {labelled("", "worst")}}},
                        shortened);
  s.conclusion.add_list({{{labelled("errors", "x")}, {labelled("", "y")}}}, shortened);
  EXPECT_EQ(sheet_summary(s, 80), "stages  worst (+3 more)\nerrors  x\n        y\n");
  s.summary_lines = 4;
  EXPECT_EQ(sheet_summary(s, 80), "stages  worst\n        a (+2 more)\nerrors  x\n        y\n");
  s.summary_lines = 2;
  EXPECT_EQ(sheet_summary(s, 80), "stages  worst (+3 more)\nerrors  x (+1 more)\n");
}

TEST(sheet_summary, applies_limits_even_if_there_is_room) {
  sheet s;
  s.conclusion.add_list({{{{"a"}}, {{"b"}}, {{"c"}}}, sheet_text{"safe: "}}, {.most = 2});
  s.conclusion.add_list({{{{"a"}}, {{"b"}}, {{"c"}}}}, {.most = 1});
  s.conclusion.add(labelled("why", "one two three four five six seven"), {.most_lines = 1});
  EXPECT_EQ(
      sheet_summary(s, 30),
      "safe: a, b and 1 more\na\n2 more notes: see --verbose\nwhy     one two three four ...\n");
}

TEST(sheet_summary, replaces_a_dropped_column_with_its_note) {
  sheet s;
  s.conclusion.add_table(
      {"",
       {{"", "lock", false}, {.group = "", .name = "success rate", .drop_order = 1, .covers = "s"}},
       1,
       {{{"mysql/get_lock"}, {"90 %"}}}});
  s.conclusion.add({"10 % failed", text_role::note}, {.id = "s"});
  EXPECT_THAT(sheet_summary(s, 80), AllOf(HasSubstr("90 %"), Not(HasSubstr("failed"))));
  EXPECT_EQ(sheet_summary(s, 20), "lock\nmysql/get_lock\n10 % failed\n");
}

TEST(sheet_summary, plots_intervals_only_if_there_is_room) {
  sheet s;
  s.conclusion.add_table(
      {"",
       {{"", "metric", false}, {.group = "", .name = "interval", .is_plot = true}},
       1,
       {{{"success rate"}, {.text = "-2 % to 1 %", .interval = cell_interval{-1, -2, 0.5}}}}});
  EXPECT_THAT(sheet_summary(s, 80), AllOf(HasSubstr("-o- 95 %"), Not(HasSubstr("-2 %"))));
  EXPECT_EQ(sheet_summary(s, 20), "metric\nsuccess rate\n");
  EXPECT_THAT(sheet_terminal(s, 80), HasSubstr("-2 % to 1 %"));
}

}  // namespace
}  // namespace lockmark::report
