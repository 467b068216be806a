// The names of external clients, and the provenance in the reports of runs.
#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/output/junit/junit.hpp"
#include "harness/output/testing/edited.hpp"
#include "harness/output/testing/rendered.hpp"
#include "studies/table/testing/rendered_rows.hpp"

namespace lockmark::report {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

recorded_run run_with_client(const char* lock, const std::map<std::string, std::string>& options,
                             const char* label = nullptr) {
  recorded_run one{"run", run::to_json(run::sample_run{}.r)};
  edited(one).content.merge_patch(sample_origin());
  edited(one).content["run"]["lock"] = lock;
  edited(one).content["provenance"]["lock_options"] = options;
  if (label != nullptr) edited(one).content["provenance"]["server"]["client.label"] = label;
  return one;
}

recorded_run run_of_file(const char* file, const char* label = nullptr) {
  return run_with_client("exec/lock", {{"client", file}}, label);
}

std::vector<std::string> names_in(const std::vector<row>& rows) {
  std::vector<std::string> names;
  for (const row& r : named(rows)) names.push_back(name_with_options(r));
  return names;
}

TEST(names, are_the_label_or_the_file_of_a_client) {
  EXPECT_EQ(name_of_lock(run_of_file("src/lock.py", "orders [v2]")), "orders [v2]");
  EXPECT_EQ(name_with_options(row_of(run_of_file("src/lock.py", "orders [v2]"))), "orders [v2]");
  EXPECT_EQ(name_of_lock(run_of_file("src/lock.py")), "lock.py");
  EXPECT_EQ(name_of_lock(run_with_client("exec/lock", {{"command", "python3 a/b.py ***"}})),
            "b.py");
  EXPECT_EQ(name_with_options(row_of(
                run_with_client("exec/redisson", {{"kind", "fair"}, {"version", "3.52.0"}}))),
            "exec/redisson@3.52.0 [kind=fair]");
}

TEST(names, tell_different_clients_apart) {
  EXPECT_THAT(names_in({row_of(run_of_file("a/lock.py")), row_of(run_of_file("b/lock.py")),
                        row_of(run_of_file("c/other.py"))}),
              ElementsAre("a/lock.py", "b/lock.py", "other.py"));
  const recorded_run a = run_of_file("a.py", "mine");
  const recorded_run b = run_of_file("b.py", "mine");
  EXPECT_THAT(names_in({row_of(a), row_of(b)}), ElementsAre("mine (a.py)", "mine (b.py)"));
  EXPECT_THAT(junit_xml({test_case_of(a), test_case_of(b)}),
              AllOf(HasSubstr(" (a.py)\""), HasSubstr(" (b.py)\"")));
  EXPECT_THAT(names_in({row_of(run_of_file("a.py", "redis/lua")),
                        row_of(run_with_client("redis/lua", {}))}),
              ElementsAre("redis/lua (a.py)", "redis/lua"));
}

TEST(names, of_an_unmeasured_row_come_from_the_other_rows_of_its_client) {
  row unmeasured_row;
  unmeasured_row.lock = "exec/lock";
  unmeasured_row.client_file = "a.py";
  EXPECT_THAT(names_in({unmeasured_row, row_of(run_of_file("a.py", "mine"))}),
              ElementsAre("mine", "mine"));
}

TEST(names, leave_the_released_fields_unchanged) {
  const output table =
      output_of_runs({row_of(run_of_file("a.py", "=mine"))}, language::english, false);
  const auto rows = nlohmann::ordered_json::parse(render(table, "json"));
  EXPECT_EQ(rows[0]["lock"], "exec/lock");
  EXPECT_EQ(rows[0]["name"], "=mine");
  EXPECT_EQ(rows[0]["safety_declared"], false);
  EXPECT_THAT(render(table, "csv"), HasSubstr(",'=mine,a.py,"));
  for (const char* format : {"text", "md", "html"}) {
    EXPECT_THAT(render(table, format), AllOf(HasSubstr("undeclared"), Not(HasSubstr("exec/lock"))));
  }
}

TEST(provenance, says_if_no_server_version_was_reported) {
  EXPECT_THAT(provenance_lines({.cpu = "EPYC"}),
              ElementsAre("CPU: EPYC", "server versions: none reported"));
  EXPECT_THAT(provenance_lines({}), ElementsAre());
}

TEST(run_summary, names_the_client_and_its_setup_within_80_columns) {
  const recorded_run one =
      run_of_file("a.py", "a \033[2J label that is long enough to make the title of the run wrap");
  for (const std::string& text : {run_text(one, 80), run_screen(one, 80)}) {
    expect_lines_fit(text, 80);
    EXPECT_THAT(text, AllOf(Not(HasSubstr("exec/lock")), Not(HasSubstr("\033"))));
  }
  EXPECT_THAT(run_text(one, 80),
              AllOf(HasSubstr("2026-11-21"), HasSubstr("EPYC"), HasSubstr("7.0.15")));
}

}  // namespace
}  // namespace lockmark::report
