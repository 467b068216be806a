// One run as a JUnit case.
#include <fmt/format.h>

#include "harness/report/junit/junit.hpp"
#include "harness/report/rows/row.hpp"
#include "harness/report/run/run_text.hpp"
#include "harness/report/text/formats.hpp"
#include "harness/report/verdict_view.hpp"

namespace lockmark::report {
namespace {

auto properties_of(const recorded_run& run) {
  const json& p = run.content.at("provenance");
  decltype(test_case::properties) all{{"run", run.name}};
  const auto add = [&all](const std::string& name, const json& value) {
    if (!value.is_null()) all.emplace_back(name, shown(value, ""));
  };
  for (const char* name : {"target", "workload", "seed", "started_utc"}) {
    add(name, run.content.at("run").at(name));
  }
  for (const char* name :
       {"lockmark_version", "git_revision", "git_dirty", "compiler", "build_type"}) {
    add(name, p.at(name));
  }
  for (const auto& [name, value] : p.at("host").items()) add("host." + name, value);
  for (const char* group : {"server", "lock_options"}) {
    if (!p.at(group).is_object()) continue;
    const std::string before = std::string_view(group) == "server" ? "" : "options.";
    for (const auto& [name, value] : p.at(group).items()) add(before + name, value);
  }
  return all;
}

// Empty if the verdict's own reason says enough.
std::string message_of_run(const recorded_run& run, const row& r, const verdicts::verdict& v) {
  if (r.failed()) return verdict_sentence(run);
  if (v.type() != "invalid") return "";
  return fmt::format("INVALID: {}", fmt::join(texts_of(r.reasons), "; "));
}

}  // namespace

test_case test_case_of(const recorded_run& run) {
  const row r = row_of(run);
  test_case c;
  c.scenario = r.scenario;
  c.name = fmt::format("{} on {}", name_with_options(r), r.topology);
  from_content(run, [&](const json& content) {
    const json& about = content.at("run");
    c.seconds = real_of(about.at("window_s")) + real_of(about.at("warmup_s"));
    c.started_utc = shown(about.at("started_utc"), "");
    c.properties = properties_of(run);
  });
  const verdicts::verdict v = r.verdict();
  set_result(c, v, message_of_run(run, r, v));
  if (r.progress_note) c.properties.emplace_back("progress", r.progress);
  if (r.partly_checked) c.properties.emplace_back("checked", text_of(*r.partly_checked));
  if (r.errors > 0) {
    c.properties.emplace_back("top_error", r.top_error);
    c.properties.emplace_back("top_error_count", fmt::to_string(r.top_error_count));
  }
  c.report = run_summary_terminal(run);
  return c;
}

}  // namespace lockmark::report
