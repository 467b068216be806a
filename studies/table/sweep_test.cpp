// The verdicts and the conclusion of a sweep, on invented runs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/output/sheet/sheet.hpp"
#include "harness/output/testing/sample_rows.hpp"
#include "studies/table/table_record.hpp"

namespace lockmark::cli {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

report::row run_with_limit(verdicts::state is) {
  report::row r = report::measured_row();
  const bool is_met = is == verdicts::state::proven;
  r.obligations.record({verdicts::kind::limit, "--require p99<20ms", is, 1,
                        is_met ? "p99<20ms was met" : "p99<20ms was missed"});
  return r;
}

report::row meeting_run() {
  return run_with_limit(verdicts::state::proven);
}

report::row with_violation(report::row r) {
  r["violations"] = {3};
  r.obligations.refute(verdicts::kind::exclusion, "3 violations");
  return r;
}

// One run for each of the first values.
table_record lease_sweep(const std::vector<report::row>& runs) {
  table_record table{.shape = report::layout::sweep, .sweep_key = "lease"};
  table.sweep_values = {"3s", "10s", "30s"};
  for (const report::row& run : runs) {
    recorded_row row{};
    row.lock_name = row.lock = run.lock;
    row.scenario = run.scenario;
    row.target = run.topology;
    row.sweep_value = table.sweep_values.at(table.rows.size());
    row.runs = {{0, run}};
    row.cases.emplace_back();
    table.rows.push_back(row);
  }
  return table;
}

std::string sweep_as(const table_record& table, std::string_view format = "md",
                     language in = language::english, bool wide = false) {
  return report::render(with_sweep_gaps(table).output(in, wide), format);
}

TEST(sweep_verdicts, name_the_affected_values_without_limits) {
  const report::row good = report::measured_row();
  const table_record table = lease_sweep({with_violation(good), good, good});
  EXPECT_THAT(sweep_as(table), HasSubstr("redis/lua, lease: NOT HELD at 3s; PASS at 10s and 30s."));
  for (const bool wide : {false, true}) {
    EXPECT_THAT(sweep_as(table, "md", language::english, wide),
                AllOf(HasSubstr("| 3s | NOT HELD | NOT HELD | 3 violations |"),
                      HasSubstr("| 10s | held | PASS | - |")));
  }
  EXPECT_THAT(sweep_as(lease_sweep({good, good, good})), Not(HasSubstr("redis/lua, lease:")));
}

TEST(sweep_verdicts, do_not_count_a_value_with_two_holders_that_met_its_limits) {
  const table_record table =
      lease_sweep({with_violation(meeting_run()), meeting_run(), meeting_run()});
  for (const char* format : {"text", "md", "html"}) {
    EXPECT_THAT(sweep_as(table, format),
                HasSubstr("lease: 10s and 30s meet the requirements; 3s does not (NOT HELD)."));
  }
  EXPECT_THAT(sweep_as(table, "text", language::chinese),
              HasSubstr("lease：10s 和 30s 满足要求；3s 不满足（未能互斥）。"));
  // The conclusion does not repeat the limits that the table of verdicts shows.
  EXPECT_THAT(sweep_as(table), Not(HasSubstr("--require")));
}

TEST(sweep_verdicts, say_if_all_values_or_none_meet_the_requirements) {
  report::row reserved = meeting_run();
  reserved.obligations.refute(verdicts::kind::advisory, "a client never got the lock");
  EXPECT_THAT(sweep_as(lease_sweep({meeting_run(), meeting_run(), reserved})),
              HasSubstr("all values (3s, 10s and 30s) meet the requirements (30s with "
                        "reservations)."));
  const report::row slow = run_with_limit(verdicts::state::refuted);
  EXPECT_THAT(sweep_as(lease_sweep({slow, slow, slow})),
              HasSubstr("none of the values meets the requirements; 3s, 10s and 30s did not pass "
                        "(FAILED)."));
}

TEST(sweep_verdicts, cannot_tell_for_a_value_that_is_invalid_or_was_not_run) {
  report::row noisy = meeting_run();
  noisy.valid = false;
  noisy.only_noise = true;
  noisy.reasons = {"the host stalled"};
  const table_record table = lease_sweep({meeting_run(), noisy});
  EXPECT_THAT(sweep_as(table),
              HasSubstr("3s meets the requirements; cannot tell for 10s, because a run is INVALID; "
                        "cannot tell for 30s, because no run was made."));
  EXPECT_THAT(sweep_as(table, "json"), AllOf(HasSubstr("INVALID: the host stalled"),
                                             HasSubstr("UNDECIDED: no run was made")));
  EXPECT_THAT(sweep_as(table, "junit"), HasSubstr("redis/lua on redis at lease=30s"));
}

TEST(sweep_verdicts, need_every_planned_run_to_pass_but_only_one_to_fail) {
  table_record table = lease_sweep({with_violation(meeting_run()), meeting_run(), meeting_run()});
  table.repeats = 2;
  EXPECT_THAT(sweep_as(table),
              HasSubstr("no value is known to meet the requirements; 3s did not pass (NOT HELD); "
                        "cannot tell for 10s and 30s, because not all runs finished."));
  table.rows[1].runs[1] = meeting_run();
  table.rows[2].runs[1] = run_with_limit(verdicts::state::refuted);
  EXPECT_THAT(sweep_as(table), HasSubstr("10s meets the requirements; 3s does not (NOT HELD); 30s "
                                         "does not (FAILED)."));
}

}  // namespace
}  // namespace lockmark::cli
