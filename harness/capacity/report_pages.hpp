// The formats of a capacity report. They are made from capacity.json, so a saved study looks the
// same as a new one. Fields that an older version did not write are left out.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "harness/report/sheet/sheet.hpp"

namespace lockmark::capacity {

// The result in a few sentences, the most important first.
std::vector<std::string> answer_of(const nlohmann::ordered_json& study);

// REQUIRES: all objectives of the study are valid.
void fill_study(const nlohmann::ordered_json& study, report::sheet& to);

}  // namespace lockmark::capacity
