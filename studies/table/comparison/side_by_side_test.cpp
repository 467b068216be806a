// Two tables side by side.
#include "harness/output/testing/sample_rows.hpp"
#include "studies/table/comparison/changes.hpp"
#include "studies/table/comparison/comparison.hpp"
#include "studies/table/testing/rendered_rows.hpp"

namespace lockmark::report {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

// Three runs within 10 TPS of `tps`.
row three_runs(const char* lock, double tps) {
  std::vector<row> runs(3, measured_row());
  for (std::size_t i = 0; i < runs.size(); ++i) {
    runs[i].lock = lock;
    runs[i].origin = provenance_of_run(stored::load_run(sample_origin()));
    runs[i]["tps"] = {tps - 10 + 10 * static_cast<double>(i)};
  }
  return merged(runs);
}

output compared(const comparison& a, const comparison& b) {
  return side_by_side(a, "old", b, "new", language::english);
}

TEST(side_by_side, calls_a_change_real_only_if_nothing_else_explains_it) {
  const row before = three_runs("redis/lua", 1000);
  const auto kind = [&before](const row& after) {
    return change_of({&before, &after}, known_figure("tps")).kind;
  };
  const row faster = three_runs("redis/lua", 1021);
  EXPECT_EQ(kind(faster), change_kind::better);
  EXPECT_EQ(kind(three_runs("redis/lua", 979)), change_kind::worse);
  EXPECT_EQ(kind(three_runs("redis/lua", 1020)), change_kind::overlapping);
  EXPECT_EQ(kind(measured_row()), change_kind::no_range);
  EXPECT_EQ(kind(merged({measured_row(), invalid_row(), invalid_row()})), change_kind::no_range);
  row bound = faster;
  bound.bound = true;
  EXPECT_EQ(kind(bound), change_kind::bound);
  row invalid = faster;
  invalid.valid = false;
  EXPECT_EQ(kind(invalid), change_kind::invalid);
}

TEST(side_by_side, shows_changes_and_unmatched_rows_in_every_format) {
  const output result =
      compared({.rows = {three_runs("redis/lua", 1000), three_runs("etcd/mutex", 50)}},
               {.rows = {three_runs("redis/setnx", 70), three_runs("redis/lua", 500)}});
  expect_in_every_format(result, {"redis/lua", "etcd/mutex", "redis/setnx"});
  expect_in_every_format(result, sample_origin_texts());
  const std::string text = render(result, "text", {80});
  expect_lines_fit(text, 80);
  EXPECT_THAT(
      text, AllOf(HasSubstr("1,000  500  2.0x worse"), HasSubstr(" 0 % ?"), HasSubstr("Only in A"),
                  HasSubstr("Only in B"), HasSubstr("Worse in B: redis/lua, contended (TPS)."),
                  Not(HasSubstr("differ"))));
  EXPECT_THAT(render(result, "junit"), HasSubstr("failures=\"1\" errors=\"0\" skipped=\"2\""));
}

TEST(side_by_side, says_what_else_differs) {
  comparison a{.rows = {three_runs("redis/lua", 1000)}};
  comparison b = a;
  a.workloads = {{"contended", {restored_message("load_hold", {"1ms"})}}};
  b.workloads = {{"contended", {restored_message("load_hold", {"5ms"})}}};
  b.rows[0].origin.cpu = "Xeon";
  b.rows[0].origin.server_version = "Redis 8.0.0";
  EXPECT_THAT(
      render(compared(a, b), "text"),
      AllOf(HasSubstr("The workloads of contended differ. A: hold time 1ms. B: hold time 5ms."),
            HasSubstr("The CPUs differ: A has EPYC (2 cores), and B has Xeon."),
            HasSubstr("A has Redis 7.0.15, and B has Redis 8.0.0.")));
}

TEST(side_by_side, matches_clients_by_their_files_first) {
  const auto client = [](const char* file) {
    row r = three_runs("exec/lock", 100);
    r.client_file = file;
    return r;
  };
  const std::vector<row> a{client("a/lock.py"), client("b/lock.py"), client("one.py")};
  const std::vector<row> b{client("b/lock.py"), client("a/lock.py"), client("two.py")};
  const std::vector<row_pair> pairs = paired_rows(a, b);
  ASSERT_EQ(pairs.size(), 4U);
  EXPECT_EQ(pairs[0].b, &b[1]);
  EXPECT_EQ(pairs[1].b, b.data());
  EXPECT_FALSE(pairs[2].is_matched());
}

}  // namespace
}  // namespace lockmark::report
