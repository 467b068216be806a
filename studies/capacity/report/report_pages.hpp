// The pages of a capacity report. They are made from capacity.json, so a saved study looks the same
// as a new one. Fields that an older version did not write are left out.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "harness/report/sheet/sheet.hpp"

namespace lockmark::capacity {

// All of these require that the objectives of each study are valid.

void fill_study(const nlohmann::ordered_json& study, report::sheet& to);
// One row for each study, and their curves in one chart.
void fill_comparison(const std::vector<nlohmann::ordered_json>& studies, report::sheet& to);
// The plan and the evidence. `prefix` comes before the title of each section.
void add_details(const nlohmann::ordered_json& study, const std::string& prefix, report::sheet& to);

}  // namespace lockmark::capacity
