// The metrics of a gate history over time, for `lockmark report`.
#pragma once

#include <string>
#include <vector>

#include "harness/gate/history.hpp"
#include "harness/report/sheet/sheet.hpp"

namespace lockmark::gate {

// Each combination of job and lock gets its own tables and charts.
report::sheet trend_sheet(const std::vector<history_record>& history);

// All records as an array.
std::string trend_json(const std::vector<history_record>& history);

}  // namespace lockmark::gate
