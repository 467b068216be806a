// The layouts of a comparison, on invented rows.
#include "studies/table/comparison/comparison.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/base/messages/catalog_safety.hpp"
#include "harness/output/sheet/selection.hpp"
#include "harness/output/testing/sample_rows.hpp"
#include "studies/table/testing/rendered_rows.hpp"

namespace lockmark::report {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

void add_lock(comparison& c, const std::string& lock, const std::string& library, double tps) {
  for (const char* scenario : {peak_scenario, latency_scenario, hot_key_scenario}) {
    row r = measured_row();
    r.lock = lock;
    r.reimplements = library;
    r.scenario = scenario;
    r["tps"] = {tps};
    c.rows.push_back(r);
  }
}

comparison two_locks() {
  comparison c;
  add_lock(c, "mysql/optimistic_version", "", 900);
  add_lock(c, "redis/redisson", "Redisson", 123'456);
  return c;
}

sheet sheet_of(const comparison& c, language in, medium shown = medium::text) {
  return selected(filled_sheet(output_of(c, in, false), shown), shown);
}

const sheet_table& table_in(const sheet& s) {
  return std::get<sheet_table>(s.sections.at(0).blocks.at(0).content);
}

std::vector<std::string> texts_in(const sheet_section& section) {
  std::vector<std::string> texts;
  for (const sheet_block& block : section.blocks) {
    if (const auto* text = std::get_if<sheet_text>(&block.content)) texts.push_back(text->text);
    if (const auto* list = std::get_if<sheet_list>(&block.content)) {
      for (const list_item& item : list->items) texts.push_back(item.content.text);
    }
  }
  return texts;
}

std::vector<std::string> texts_in(const std::vector<sheet_cell>& cells) {
  std::vector<std::string> texts;
  texts.reserve(cells.size());
  for (const sheet_cell& cell : cells) texts.push_back(cell.text);
  return texts;
}

TEST(overview, has_one_row_per_lock_with_the_fastest_first) {
  const sheet s = sheet_of(two_locks(), language::english);
  ASSERT_EQ(table_in(s).rows.size(), 2U);
  EXPECT_THAT(texts_in(table_in(s).rows[0]),
              ElementsAre("redis/redisson*", "123,456", "1.2 ms", "99.98 %", "12.3 ms", "0.88",
                          "held, best-effort"));
  EXPECT_THAT(texts_in(s.sections.at(0)),
              ElementsAre(HasSubstr("reimplementation, not the original code (Redisson)")));
  EXPECT_THAT(texts_in(s.conclusion), Contains("Highest TPS on many keys, by safety class: "
                                               "redis/redisson with 123,456 TPS (best-effort)."));
  EXPECT_EQ(texts_in(s.conclusion).back(), "No safety violation was observed.");
}

TEST(overview, fits_110_columns_with_bounds_and_notes) {
  comparison c = two_locks();
  for (row& r : c.rows) {
    r.bound = true;
    r.reasons = {restored_message("busy_worker", {"97", "80"}),
                 restored_message("never_granted", {"16", "1"})};
  }
  const sheet s = sheet_of(c, language::english);
  EXPECT_EQ(sheet_terminal(s, 110), sheet_terminal(s, 1000));
  EXPECT_EQ(texts_in(s.sections.at(0)).size(), 3U);
}

TEST(overview, says_nothing_about_a_caveat_that_no_column_has) {
  comparison c = two_locks();
  c.rows[1].bound = true;
  c.rows[1].affected = {.throughput = false, .from_quantile = 0.9};
  c.rows[1].reasons = {restored_message("hiccups", {"3", "1"})};
  EXPECT_THAT(sheet_terminal(sheet_of(c, language::english), 100),
              AllOf(Not(HasSubstr("<=")), Not(HasSubstr("stalls"))));
}

TEST(overview, never_praises_a_lock_that_failed) {
  comparison c = two_locks();
  c.rows.back()["violations"] = {2};
  c.rows.back().obligations.refute(verdicts::kind::exclusion, "2 violations");
  const sheet s = sheet_of(c, language::english);
  EXPECT_EQ(s.verdict.is(), verdicts::grade::fail);
  EXPECT_THAT(texts_in(s.conclusion).front(), testing::StartsWith("NOT HELD: redis/redisson"));
  EXPECT_THAT(texts_in(table_in(s).rows.back()), Contains("NOT HELD, best-effort"));
  EXPECT_THAT(texts_in(s.conclusion), AllOf(Not(Contains(HasSubstr("No safety violation"))),
                                            Not(Contains(HasSubstr("redisson with")))));
}

TEST(sweep, has_one_line_per_lock) {
  comparison c = two_locks();
  c.shape = layout::sweep;
  c.sweep_key = "hold";
  c.sweep_values = {"1ms", "2ms", "4ms"};
  for (std::size_t i = 0; i < c.rows.size(); ++i) {
    c.rows[i].sweep = "hold=" + c.sweep_values[i % 3];
    c.rows[i]["tps"] = {800.0 / static_cast<double>(1U << (i % 3))};
  }
  const sheet s = sheet_of(c, language::english);
  EXPECT_THAT(texts_in(table_in(s).rows.at(1)),
              ElementsAre("redis/redisson*", "800", "400", "200", "██▄▄▂▂"));
  const sheet page = sheet_of(c, language::english, medium::html);
  const auto& chart = std::get<sheet_chart>(page.sections.at(0).blocks.at(1).content);
  ASSERT_EQ(chart.series.size(), 2U);
  EXPECT_EQ(chart.series[1].points.size(), 3U);
}

comparison with_unguaranteed_locks(layout shape) {
  comparison c = two_locks();
  c.shape = shape;
  add_lock(c, "redis/setnx", "", 200'000);
  add_lock(c, "exec/lock", "", 150'000);
  c.sweep_key = "hold";
  c.sweep_values = {"1ms"};
  for (row& r : c.rows) {
    if (r.lock == "redis/setnx") r.safety_class = "none";
    if (r.is_own_client()) r.client_file = "src/mine.py";
    if (shape == layout::sweep) r.sweep = "hold=1ms";
    r.origin = provenance_of_run(stored::load_run(sample_origin()));
  }
  return c;
}

TEST(conclusion, names_the_fastest_lock_with_a_class_in_every_layout) {
  for (const layout shape :
       {layout::overview, layout::topologies, layout::sweep, layout::by_scenario}) {
    const auto sentences =
        texts_in(sheet_of(with_unguaranteed_locks(shape), language::english).conclusion);
    ASSERT_GE(sentences.size(), 3U);
    EXPECT_THAT(sentences[0],
                HasSubstr("by safety class: redis/redisson with 123,456 TPS (best-effort)."));
    EXPECT_EQ(sentences[1], "redis/setnx reached 200,000 TPS, but it has no safety guarantee.");
    EXPECT_EQ(sentences[2], "mine.py reached 150,000 TPS, but it declares no safety class.");
  }
}

TEST(conclusion, names_the_fastest_lock_of_each_class_and_what_breaks_it) {
  comparison c = two_locks();
  for (row& r : c.rows) {
    if (r.lock.starts_with("mysql")) r.safety_class = "transaction";
  }
  EXPECT_THAT(texts_in(sheet_of(c, language::english).conclusion),
              AllOf(Contains(HasSubstr("redis/redisson with 123,456 TPS (best-effort); "
                                       "mysql/optimistic_version with 900 TPS (transaction)")),
                    Contains(HasSubstr("a paused holder or a failover (best-effort)"))));
}

TEST(cross_check, makes_a_peak_below_the_rate_of_one_client_a_bound) {
  comparison c = two_locks();
  c.rows[3]["tps"] = {500};
  cross_check(c.rows);
  EXPECT_EQ(c.rows[0].cell("tps"), "900");
  EXPECT_EQ(c.rows[3].cell("tps"), ">= 500");
  EXPECT_EQ(c.rows[3].verdict().is(), verdicts::grade::qualified);
  const sheet s = sheet_of(c, language::english);
  EXPECT_THAT(table_in(s).rows.at(0).at(0).text, HasSubstr("redis/redisson"));
  EXPECT_THAT(texts_in(s.conclusion), Contains(HasSubstr("but redis/redisson may be faster")));
}

TEST(cross_check, puts_every_row_of_a_broken_lock_last) {
  comparison c = two_locks();
  c.rows.back()["violations"] = {2};
  cross_check(c.rows);
  const std::vector<row> sorted = ranked(c.rows);
  for (std::size_t top = 0; top < sorted.size(); top += 2) {
    EXPECT_EQ(sorted[top].lock, "mysql/optimistic_version");
  }
}

TEST(conclusion, gives_no_guarantee_for_locks_that_were_not_tested) {
  comparison c = two_locks();
  for (row& r : c.rows) {
    r.obligations = r.obligations.only({verdicts::kind::completed});
    r.obligations.leave_open(verdicts::kind::exclusion, msg<"untested_one_client">());
  }
  EXPECT_EQ(texts_in(sheet_of(c, language::english).conclusion).at(1),
            "Highest TPS on many keys: redis/redisson with 123,456 TPS, but its mutual "
            "exclusion was not tested.");
}

TEST(comparison_output, fits_80_columns_and_has_its_provenance_in_every_layout) {
  for (const layout shape :
       {layout::overview, layout::topologies, layout::sweep, layout::by_scenario}) {
    for (const language in : {language::english, language::chinese}) {
      output result = output_of(with_unguaranteed_locks(shape), in, false);
      add_provenance(provenance_of_run(stored::load_run(sample_origin())),
                     result.cases.emplace_back());
      expect_in_every_format(result, sample_origin_texts());
      const std::string text = render(result, "text", {80});
      expect_lines_fit(text, 80);
      EXPECT_THAT(text, AllOf(HasSubstr("mine.py"), Not(HasSubstr("exec/lock"))));
    }
  }
}

TEST(topologies, has_the_same_numbers_in_chinese) {
  const comparison c{.shape = layout::topologies, .rows = {measured_row()}};
  EXPECT_THAT(sheet_markdown(sheet_of(c, language::english)),
              HasSubstr("| redis | redis | lua | 99.98 % | 1,234 | 20,000 | 12.3 ms | held |"));
  EXPECT_THAT(sheet_markdown(sheet_of(c, language::chinese)),
              AllOf(HasSubstr("| 锁 | 集群模式 | 实现方式 | 获取成功率 | TPS | 样本数 |"),
                    HasSubstr("| 99.98 % | 1,234 | 20,000 | 12.3 ms | 保持互斥 |")));
}

}  // namespace
}  // namespace lockmark::report
