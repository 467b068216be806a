// The result of an audit for programs: JSON and JUnit XML.
#include <array>
#include <nlohmann/json.hpp>

#include "harness/audit/report/formats.hpp"
#include "harness/base/lists.hpp"
#include "harness/report/junit.hpp"

namespace lockmark::audit {
namespace {

double in_seconds(duration d) {
  return static_cast<double>(d / std::chrono::milliseconds{1}) / 1000;
}

nlohmann::ordered_json case_json(const case_result& c) {
  constexpr std::array<const char*, 4> kinds{"request", "server", "call", "fault"};
  auto events = nlohmann::ordered_json::array();
  for (const trace_event& e : c.shown.events) {
    events.push_back({{"ms", e.at / std::chrono::milliseconds{1}},
                      {"client", e.who},
                      {"kind", kinds.at(static_cast<std::size_t>(e.kind))},
                      {"text", e.text},
                      {"reply", e.reply},
                      {"repeats", e.repeats}});
  }
  return {{"id", c.id},
          {"title", c.title},
          {"result", name_of(c.shown.is)},
          {"finding", c.shown.finding},
          {"accepted", c.is_accepted},
          {"attempts", c.attempts},
          {"failures", c.failures},
          {"seconds", in_seconds(c.took)},
          {"trace", std::move(events)}};
}

}  // namespace

std::string audit_json(const audit_result& r) {
  nlohmann::ordered_json all{{"schema", "1.0"},
                             {"lock", r.lock},
                             {"client", r.client},
                             {"features", r.features},
                             {"features_assumed", r.features_are_assumed},
                             {"target", r.target},
                             {"started_utc", r.started_utc},
                             {"seconds", in_seconds(r.took)},
                             {"lease_s", in_seconds(r.lease)},
                             {"session_timeout_s", in_seconds(r.session_timeout)},
                             {"complete", r.is_complete},
                             {"notes", r.notes},
                             {"cases", nlohmann::ordered_json::array()}};
  for (const case_result& c : r.cases) all["cases"].push_back(case_json(c));
  return all.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

// Only a FAIL that is not accepted turns a CI job red.
std::string audit_junit(const audit_result& r) {
  using outcome = report::test_case::outcome;
  constexpr std::size_t report_width = 200;
  constexpr std::size_t report_events = 100;
  std::vector<report::test_case> all;
  for (const case_result& c : r.cases) {
    report::test_case one;
    one.scenario = "audit of " + r.lock;
    one.name = c.id;
    one.how = c.fails_audit()               ? outcome::failed
              : c.shown.is == verdict::pass ? outcome::passed
                                            : outcome::skipped;
    one.type = c.is_accepted ? "accepted" : name_of(c.shown.is);
    one.message = c.fails_audit() ? c.shown.finding : one.type + ": " + c.shown.finding;
    one.report = c.title + "\n";
    if (c.shown.is != verdict::pass && c.shown.is != verdict::skip) {
      one.report += joined(trace_lines(c.shown.events, report_width, report_events), {}, "\n");
      one.report += "\n" + rerun_hint(r, c) + "\n";
    }
    one.seconds = in_seconds(c.took);
    one.started_utc = r.started_utc;
    one.properties = {{"target", r.target}, {"client", r.client}};
    all.push_back(std::move(one));
  }
  return report::junit_xml(all);
}

}  // namespace lockmark::audit
