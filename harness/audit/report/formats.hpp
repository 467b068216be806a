// The result of an audit as text, JSON, JUnit XML and HTML.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "harness/audit/result.hpp"
#include "harness/report/style.hpp"

namespace lockmark::audit {

// Cases with the same verdict and the same finding, in the order of the first.
struct finding_group {
  verdict is = verdict::pass;
  std::string finding;
  bool is_accepted = false;
  std::vector<const case_result*> cases{};
};
std::vector<finding_group> grouped(const audit_result& r, verdict is);

report::tone tone_of(verdict v);
std::string title_of(const audit_result& r);
// "3 FAIL, 2 LIMIT, 61 PASS, 40 SKIP in 31 s"
std::string summary_of(const audit_result& r);
// The features and the times that the cases used.
std::string method_of(const audit_result& r);
// "Reproduced 3 of 3 times. Rerun: ...", or only the command for a case that did not fail.
std::string rerun_hint(const audit_result& r, const case_result& c);

// One line per event. At most `max_events` are shown, from the start and the end.
std::vector<std::string> trace_lines(const std::vector<trace_event>& events, std::size_t width,
                                     std::size_t max_events);

// `is_verbose` lists every case with its whole trace.
std::string audit_text(const audit_result& r, std::size_t width, const report::style& look,
                       bool is_verbose);
std::string audit_json(const audit_result& r);
std::string audit_junit(const audit_result& r);
// One self-contained page without scripts.
std::string audit_html(const audit_result& r);

}  // namespace lockmark::audit
