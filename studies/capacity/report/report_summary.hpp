// The conclusion of a study in words, from capacity.json.
#pragma once

#include <string>
#include <vector>

#include "harness/output/sheet/sheet.hpp"
#include "studies/capacity/report/saved_study.hpp"

namespace lockmark::capacity {

// "LOCK on TOPOLOGY"
std::string label_of(const saved_study& study);
// The job, the target and the clients.
std::string setup_of(const saved_study& study);

// "20,000/s with p99<100ms"
std::string question_of(const saved_study& study);
// Empty for a study of an older version.
std::string workload_of(const saved_study& study);
// The result in a few paragraphs, the most important first.
std::vector<std::string> summary_of(const saved_study& study);

// Scripts look plan lines up by their names in the JSON report, so only the display differs.
std::string plan_name(const saved_plan_line& line);
// With "about" or "at most" before a number of servers, and "-" for an empty line.
std::string plan_value(const saved_plan_line& line);
bool is_from_invalid_run(const saved_study& study, const saved_figure& figure);

// The conclusion of one study, and a section with its workload.
void add_conclusion(const saved_study& study, report::sheet& to);

// Plain text and Markdown have the headline and the reason in one paragraph.
void add_answer(const report::sheet_text& headline, const report::sheet_text& reason,
                report::sheet& to);

// Adds the answer's fix to the summary, if it has one.
void add_next_step(const saved_answer& answer, report::sheet& to, const std::string& lead = "Next");

// Adds the findings and notes for the summary to the last section, the worst first.
void add_summary_notes(const study_list& studies, report::sheet& to);

// Declares that the conclusion shows these sentences of capacity.json in these media, so that the
// findings and notes that they quote are not repeated. The file does not say which those are.
void cover_quoted(const std::vector<std::string>& saved, report::medium in,
                  const study_list& studies, report::sheet& to);

}  // namespace lockmark::capacity
