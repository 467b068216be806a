// A result as the record that run.json is written from.
#pragma once

#include <string>

#include "harness/analysis/result.hpp"
#include "harness/analysis/stored/run_record.hpp"

namespace lockmark::run {

stored::run_record record_of(const result& r);

// The same record as JSON.
nlohmann::ordered_json to_json(const result& r);

// The same sections for a run whose window has just begun: status "running", not complete.
nlohmann::ordered_json to_json_while_running(const result& known);

// As text, for files. Bytes that are not UTF-8 (arguments, host names) are replaced.
std::string dump(const nlohmann::ordered_json& content);

}  // namespace lockmark::run
