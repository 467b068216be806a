// The conclusion of a study in words, from capacity.json.
#pragma once

#include <string>
#include <vector>

#include "harness/report/sheet/sheet.hpp"
#include "studies/capacity/report/json_text.hpp"

namespace lockmark::capacity {

// "LOCK on TOPOLOGY"
std::string label_of(const json& study);
// The job, the target and the clients.
std::string setup_of(const json& study);
// "YES", "NO" or "UNKNOWN". Empty for a study without a wanted rate.
std::string verdict_of(const json& study);

// "20000/s with p99<100ms"
std::string question_of(const json& study);
// Empty for a study of an older version.
std::string workload_of(const json& study);
// The result in a few paragraphs, the most important first.
std::vector<std::string> summary_of(const json& study);

// Adds the first paragraph of an answer in the color of the page. A page's headline is large, so
// there it ends after the objectives.
void add_answer(const json& study, const std::string& text, report::sheet& to);

}  // namespace lockmark::capacity
