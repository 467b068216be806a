// From a run folder on disk to a row of the table.
#include "harness/output/rows/read.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "harness/analysis/saving/folder.hpp"
#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/base/errors.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/testing/edited.hpp"

namespace lockmark::report {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class read_test : public testing::Test {
 protected:
  read_test() {
    const auto* info = testing::UnitTest::GetInstance()->current_test_info();
    path_ = fs::path(testing::TempDir()) / (std::string("lockmark_read_") + info->name());
    fs::remove_all(path_);
  }
  ~read_test() override { fs::remove_all(path_); }

  void write(const run::result& r) const { run::run_folder(path_, r.job).finish(r); }
  void write_text(const std::string& text) const {
    fs::create_directories(path_);
    std::ofstream(path_ / "run.json") << text;
  }
  std::string refusal() const {
    try {
      row_of(read_run(path_));
    } catch (const usage_error& e) {
      return e.what();
    }
    return "no error";
  }
  fs::path path_;
};

// Folder, folder with a slash and run.json name the same run.
TEST_F(read_test, by_folder_or_file) {
  write(run::sample_run{}.r);
  for (const fs::path& p : {path_, path_ / "", path_ / "run.json"}) {
    EXPECT_EQ(read_run(p).name, path_.filename());
    EXPECT_EQ(read_run(p).run.lock, "redis/lua");
  }
}

TEST_F(read_test, many_runs_keep_their_order_and_report_the_first_error) {
  write(run::sample_run{}.r);
  std::vector<fs::path> paths;
  for (int n = 0; n < 70; ++n) {
    fs::create_directory(paths.emplace_back(path_ / std::to_string(n)));
    fs::copy_file(path_ / "run.json", paths.back() / "run.json");
  }
  const std::vector<recorded_run> runs = read_runs(paths);
  ASSERT_EQ(runs.size(), paths.size());
  for (std::size_t n = 0; n < runs.size(); ++n) EXPECT_EQ(runs[n].name, std::to_string(n));
  for (const char* damaged : {"69", "40", "3"}) {
    std::ofstream(path_ / damaged / "run.json") << "{";
    EXPECT_THAT([&] { read_runs(paths); }, testing::ThrowsMessage<usage_error>(testing::HasSubstr(
                                               (path_ / damaged / "run.json").string())));
  }
}

// A folder may be called run.json.
TEST_F(read_test, a_folder_called_run_json) {
  fs::create_directories(path_ / "run.json");
  EXPECT_THAT(refusal(), HasSubstr("cannot be read"));
}

// The same lock over another network is another row.
TEST_F(read_test, names_the_network) {
  run::sample_run sample;
  sample.r.job.rtt = std::chrono::milliseconds{1};
  write(sample.r);
  EXPECT_EQ(row_of(read_run(path_)).topology, "redis +1.0 ms");
  sample.r.job.rtt_jitter = std::chrono::milliseconds{1};
  fs::remove_all(path_);
  write(sample.r);
  EXPECT_EQ(row_of(read_run(path_)).topology, "redis +1.0 ms to 2.0 ms");
}

// Every figure of the row, from a result written to disk.
TEST_F(read_test, row_of_a_complete_run) {
  write(run::sample_run{}.r);
  const row r = row_of(read_run(path_));
  EXPECT_EQ(r.run, path_.filename());
  EXPECT_EQ(r.lock, "redis/lua");
  EXPECT_EQ(r.topology, "redis");
  EXPECT_EQ(r.scenario, "contended");
  const auto value = [&r](std::string_view name) { return r[name].value.value(); };
  EXPECT_DOUBLE_EQ(value("success_rate"), 0.95);
  EXPECT_DOUBLE_EQ(value("tps"), 980);
  EXPECT_EQ(r.samples(), 5'020U);
  EXPECT_NEAR(value("p50"), 10.03e6, 0.02e6);
  EXPECT_FALSE(r["p90"].censored);
  EXPECT_EQ(r["p99"], (reading{1e9, true}));
  EXPECT_EQ(r["p99.9"], (reading{1e9, true}));
  EXPECT_EQ(r["max"], (reading{1e9, true}));
  EXPECT_NEAR(value("handoff_p50"), 800e3, 1e3);
  EXPECT_DOUBLE_EQ(value("fairness"), 1);
  EXPECT_DOUBLE_EQ(value("commands"), 2);
  EXPECT_DOUBLE_EQ(value("commands_per_second"), 2 * 980);
  EXPECT_EQ(r.safety_class, "best-effort");
  EXPECT_EQ(value("violations"), 0);
  EXPECT_TRUE(r.valid && r.complete && !r.bound);
  EXPECT_TRUE(r.reasons.empty());
}

// A killed run can be read; its row is not valid, has no figures and says why.
TEST_F(read_test, killed_run) {
  const run::sample_run s;
  run::run_folder(path_, s.r.job).begin(s.known());
  const row r = row_of(read_run(path_));
  EXPECT_FALSE(r.complete || r.valid || r.bound);
  for (const char* name : {"tps", "success_rate", "p50", "max", "violations", "fairness"}) {
    EXPECT_FALSE(r[name].value) << name;
  }
  EXPECT_THAT(texts_of(r.reasons),
              ElementsAre("incomplete: the run has not ended yet, or was killed"));
}

// An interrupted run keeps its figures, but is not valid.
TEST_F(read_test, interrupted_run) {
  run::sample_run s;
  s.r.how = run::ending::interrupted;
  s.r.why = "interrupted";
  s.r.verdict.bound = true;
  write(s.r);
  const row r = row_of(read_run(path_));
  EXPECT_FALSE(r.complete || r.valid || r.bound);
  EXPECT_TRUE(r["tps"].value);
  EXPECT_THAT(texts_of(r.reasons), ElementsAre("incomplete: interrupted"));
}

// Drift is reported.
TEST_F(read_test, drifting_run) {
  run::sample_run s;
  s.r.steady = {true, true, {2'100'000, false}, {900'000, false}};
  write(s.r);
  EXPECT_THAT(texts_of(row_of(read_run(path_)).reasons),
              ElementsAre("no steady state: p50 fell from 2.1 ms to 900 us over the run"));
  s.r.steady.last = {1'000'000'000, true};
  fs::remove_all(path_);
  write(s.r);
  EXPECT_THAT(texts_of(row_of(read_run(path_)).reasons),
              ElementsAre("no steady state: p50 rose from 2.1 ms to > 1.0 s over the run"));
}

// Older runs have a change per minute, which may be -584 %: no number to repeat.
TEST_F(read_test, drifting_run_of_an_older_version) {
  nlohmann::ordered_json content = run::to_json(run::sample_run{}.r);
  content["verdict"]["drifting"] = {
      {"known", true}, {"drifts", true}, {"change_per_minute", -5.843}};
  EXPECT_THAT(texts_of(row_of({"old", content}).reasons),
              ElementsAre("no steady state: p50 changed over the run"));
}

// The pipe to a client in a process of its own is told; one of 0 is not known.
TEST_F(read_test, run_with_a_pipe) {
  run::sample_run s;
  s.r.totals[run::series::pipe].record(0, 5'000);
  EXPECT_TRUE(row_of({"unknown", run::to_json(s.r)}).reasons.empty());
  s.r.totals[run::series::pipe].reset();
  s.r.totals[run::series::pipe].record(80'000, 3);
  EXPECT_THAT(texts_of(row_of({"short", run::to_json(s.r)}).reasons),
              ElementsAre("external client: 80.0 us of IPC overhead per call, subtracted"));
  s.r.totals[run::series::pipe].record(80'000, 5'000);
  EXPECT_THAT(
      texts_of(row_of({"long", run::to_json(s.r)}).reasons),
      ElementsAre("external client: 80.0 us of IPC overhead per call (p99 80.1 us), subtracted"));
}

// Missing file, not JSON, not a run, a future version, a missing key: one sentence each.
TEST_F(read_test, refusals) {
  EXPECT_THAT(refusal(), HasSubstr("cannot be read"));
  fs::create_directories(path_);
  EXPECT_THAT(refusal(), AllOf(HasSubstr("run.json"), HasSubstr("cannot be read")));
  write_text("{\"schema_version\":");
  EXPECT_THAT(refusal(), HasSubstr("invalid JSON"));
  write_text("{\"schema_version\": 7777E7776}");
  EXPECT_THAT(refusal(), HasSubstr("contains a number that is too large"));
  write_text("[1]");
  EXPECT_THAT(refusal(), HasSubstr("has no schema_version"));
  write_text("{\"schema_version\": \"2.0\"}");
  EXPECT_THAT(refusal(),
              HasSubstr("has schema_version 2.0, but this version of lockmark reads only 1.x"));
  write_text("{\"schema_version\": \"1.7\"}");
  EXPECT_THAT(refusal(), HasSubstr("invalid run.json"));
}

// A later minor version has more keys; they are ignored.
TEST_F(read_test, later_minor_version) {
  nlohmann::ordered_json content = run::to_json(run::sample_run{}.r);
  content["schema_version"] = "1.99";
  content["invented"] = 1;
  write_text(run::dump(content));
  EXPECT_EQ(row_of(read_run(path_)).samples(), 5'020U);
}

// A key that is wanted and not held: the row says what took the time.
TEST_F(read_test, why_a_key_was_hardly_held) {
  const auto notes = [](double held, double idle, const char* loop = "closed") {
    recorded_run run{"run", run::to_json(run::sample_run{}.r)};
    edited(run).content["run"]["loop"] = loop;
    edited(run).content["run"]["keys"] = 1;
    edited(run).content["handoff"]["held_share"] = held;
    edited(run).content["handoff"]["idle_while_wanted_share"] = idle;
    std::string all;
    for (const message& m : row_of(run).reasons) all += m.id + " ";
    return all;
  };
  EXPECT_THAT(notes(0.55, 0.40), HasSubstr("held_less_by_handoffs"));
  EXPECT_THAT(notes(0.55, 0.05), HasSubstr("held_less_by_demand"));
  EXPECT_THAT(notes(0.75, 0.20), Not(HasSubstr("held_less")));
  EXPECT_THAT(notes(0.55, 0.40, "open"), Not(HasSubstr("held_less")));
}

}  // namespace
}  // namespace lockmark::report
