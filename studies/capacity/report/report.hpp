// The findings of `lockmark capacity` as JSON and as pages. The pages are made from the JSON, so a
// saved study looks the same as a new one.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "harness/output/output.hpp"
#include "harness/output/rows/read.hpp"
#include "studies/capacity/model/findings.hpp"

namespace lockmark::capacity {

inline constexpr const char* schema_version = "1.8";

// `runs` are the runs of the study, which give its date, its versions and the name of its client.
// They may be empty.
nlohmann::ordered_json study_json(const findings& r, const std::vector<report::recorded_run>& runs);

// One study is the whole of capacity.json, and several are listed under `studies`. REQUIRES: at
// least one study.
report::output output_of(const std::vector<nlohmann::ordered_json>& studies);

// The studies in a saved capacity.json of any 1.x version. Throws usage_error, which names `file`.
std::vector<nlohmann::ordered_json> read_studies(std::string_view json_text,
                                                 const std::string& file);
// `runs` matter only for versions before 1.5. Throws as read_studies() does.
report::output read_output(std::string_view json_text, const std::string& file,
                           const std::vector<report::recorded_run>& runs);

}  // namespace lockmark::capacity
