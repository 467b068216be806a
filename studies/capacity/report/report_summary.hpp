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
// The result in a few paragraphs, the most important first. The brief form leaves out the margin
// and the fix.
std::vector<std::string> summary_of(const saved_study& study, bool is_brief = false);

// Scripts look plan lines up by their names in the JSON report, so only the display differs.
std::string plan_name(const saved_plan_line& line);
// With "about" or "at most" before a number of servers, and "-" for an empty line.
std::string plan_value(const saved_plan_line& line);
bool is_from_invalid_run(const saved_study& study, const saved_figure& figure);

// Adds the first paragraph of an answer in the color of the page. On a page and in the brief form,
// the headline ends after the objectives.
void add_answer(const saved_study& study, const std::string& text, report::sheet& to);

}  // namespace lockmark::capacity
