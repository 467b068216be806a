// The result of an audit in every format.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "harness/output/output.hpp"
#include "harness/output/provenance.hpp"
#include "harness/output/sheet/sequence.hpp"
#include "studies/audit/stage/result.hpp"

namespace lockmark::audit {

// With `verbose`, text and Markdown list every case, and the text has whole traces.
report::output output_of(const audit_result& r, bool verbose);

// Reads an audit.json of any 1.x version. Throws usage_error, which names `file`.
audit_result read_audit(std::string_view json_text, const std::string& file);
// The record has each cause only as "RULE: DESCRIPTION". Empty for a cause of another form.
std::string read_cause_description(const std::string& cause);

// The value of audit_result::name. `label` and `file` are those of an external client.
std::string lock_name(std::string_view kind, const std::string& label, const std::string& file);

// The rest of this file is shared by the formats.

// Failures with the same cause, or other cases with the same verdict and the same finding.
struct finding_group {
  verdict is = verdict::pass;
  std::string finding;       // of the first case
  bool is_accepted = false;  // all of its cases are
  // The first is the one to show. Among failures, that is the one with the shortest trace of those
  // that broke the most serious rule most often, and an accepted one only if all are. The others
  // keep their order.
  std::vector<const case_result*> cases{};
};
std::vector<finding_group> grouped(const audit_result& r, verdict is);
// "Also in a.b.2-3, a.c.1" and "Accepted in a.d", if the group has such cases after its first.
std::vector<std::string> other_cases_of(const finding_group& g);
// "Broken rules: harm, release". Empty if the case has none.
std::string rules_line(const case_result& c);

report::tone tone_of(verdict v);
report::provenance provenance_of(const audit_result& r);
verdicts::ledger ledger_of(const case_result& c);
verdicts::ledger ledger_of(const audit_result& r);
std::string title_of(const audit_result& r);
// "1 finding: 3 FAIL, 2 LIMIT, 61 PASS, 40 SKIP in 31 s"
std::string summary_of(const audit_result& r);
// "FAILED: 2 findings in 140 cases.", or why the audit cannot tell, or that it found none.
std::string answer_of(const audit_result& r, const verdicts::verdict& v);
// The sentence that goes with the summary if the cases cannot support a pass. Otherwise empty.
std::string doubt_of(const audit_result& r);
// Whether the seed had any effect.
bool has_generated_cases(const audit_result& r);
// The features and the times that the cases used.
std::string method_of(const audit_result& r);
// "Reproduced 3 of 3 times. Rerun:", which rerun_command() follows.
std::string rerun_hint(const audit_result& r, const case_result& c);
std::string rerun_command(const audit_result& r, const case_result& c);

report::sheet_sequence diagram_of(const case_result& c, std::size_t usual_events);

std::string audit_json(const audit_result& r, const verdicts::verdict& v);
std::string audit_csv(const audit_result& r, const verdicts::verdict& v);
std::vector<report::test_case> audit_cases(const audit_result& r);

}  // namespace lockmark::audit
