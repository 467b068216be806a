// The results of `run --what-if`, as a table and its conclusion.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "harness/analysis/stored/run_record.hpp"
#include "harness/output/text/style.hpp"

namespace lockmark::report {

// Each is empty, or null, for a run without the experiment.
std::string what_if_terminal(const stored::run_record& run, std::size_t width, const style& look);
std::string what_if_markdown(const stored::run_record& run);
nlohmann::ordered_json what_if_data(const stored::run_record& run);

}  // namespace lockmark::report
