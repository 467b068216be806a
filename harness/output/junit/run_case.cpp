// One run as a JUnit case.
#include <fmt/format.h>

#include "harness/output/junit/junit.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/run_sheet.hpp"
#include "harness/output/run/verdict_text.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/verdict_view.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t report_width = 100;

void add_properties(const recorded_run& run, test_case& to) {
  const auto add = [&to](const std::string& name, const json& value) {
    if (!value.is_null()) to.properties.emplace_back(name, shown(value));
  };
  add("run", run.name);
  const json& about = run.content().at("run");
  for (const char* name : {"target", "workload", "seed", "started_utc"})
    add(name, stored::member_of(about, name));
  const json& build = run.content().at("provenance");
  for (const char* name :
       {"lockmark_version", "git_revision", "git_dirty", "compiler", "build_type"})
    add(name, stored::member_of(build, name));
  for (const auto& [name, value] : stored::member_of(build, "host").items())
    add("host." + name, value);
  for (const auto& [name, value] : run.provenance.server) add(name, value);
  for (const auto& [name, value] : run.provenance.lock_options) add("options." + name, value);
}

// Empty if the verdict's own reason says enough.
std::string message_of_run(const recorded_run& run, const row& r, const verdicts::verdict& v) {
  if (r.failed()) return verdict_sentence(run);
  if (v.type() != "invalid") return "";
  return fmt::format("INVALID: {}", fmt::join(texts_of(r.reasons), "; "));
}

}  // namespace

void set_headline(const row& r, test_case& c) {
  for (const auto& field : headline_fields(r)) {
    std::erase_if(c.properties, [&field](const auto& old) { return old.first == field.first; });
    if (!field.second.is_null()) c.properties.emplace_back(field.first, shown(field.second));
  }
}

test_case test_case_of(const recorded_run& run) {
  const row r = row_of(run);
  test_case c;
  c.scenario = r.scenario;
  c.name = fmt::format("{} on {}", name_with_options(r), r.topology);
  c.seconds = run.run.window_s + run.run.warmup_s;
  c.started_utc = run.run.started_utc;
  add_properties(run, c);
  set_headline(r, c);
  const verdicts::verdict v = r.verdict();
  set_result(c, v, message_of_run(run, r, v));
  if (r.progress_note) c.properties.emplace_back("progress", r.progress);
  if (r.partly_checked) c.properties.emplace_back("checked", text_of(*r.partly_checked));
  if (r.errors > 0) {
    c.properties.emplace_back("top_error", r.top_error);
    c.properties.emplace_back("top_error_count", fmt::to_string(r.top_error_count));
  }
  c.report = render(run_output(run), "text", {report_width});
  return c;
}

}  // namespace lockmark::report
