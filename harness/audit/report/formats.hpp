// The result of an audit in every format.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "harness/audit/result.hpp"
#include "harness/report/output.hpp"
#include "harness/report/provenance.hpp"

namespace lockmark::audit {

// With `verbose`, text and Markdown list every case, and the text has whole traces.
report::output output_of(const audit_result& r, bool verbose);

// Reads an audit.json of any 1.x version. Throws usage_error, which names `file`.
audit_result read_audit(std::string_view json_text, const std::string& file);

// The rest of this file is shared by the formats.

// Cases with the same verdict and the same finding, in the order of the first.
struct finding_group {
  verdict is = verdict::pass;
  std::string finding;
  bool is_accepted = false;
  std::vector<const case_result*> cases{};
};
std::vector<finding_group> grouped(const audit_result& r, verdict is);

report::tone tone_of(verdict v);
// The name of the lock, or the label or file of the user's own client.
std::string lock_name_of(const audit_result& r);
report::provenance provenance_of(const audit_result& r);
report::tone overall_tone(const audit_result& r);
std::string title_of(const audit_result& r);
// "3 FAIL, 2 LIMIT, 61 PASS, 40 SKIP in 31 s"
std::string summary_of(const audit_result& r);
// The features and the times that the cases used.
std::string method_of(const audit_result& r);
// "Reproduced 3 of 3 times. Rerun:", which rerun_command() follows.
std::string rerun_hint(const audit_result& r, const case_result& c);
std::string rerun_command(const audit_result& r, const case_result& c);

// One line per event. At most `max_events` are shown, from the start and the end.
std::vector<std::string> trace_lines(const std::vector<trace_event>& events, std::size_t width,
                                     std::size_t max_events);

std::string audit_text(const audit_result& r, const report::terminal& on, bool is_verbose);
std::string audit_json(const audit_result& r);
std::string audit_csv(const audit_result& r);
std::vector<report::test_case> audit_cases(const audit_result& r);
std::string audit_html(const audit_result& r);

}  // namespace lockmark::audit
