// The chart of latency versus throughput, from capacity.json.
#pragma once

#include <string>

#include "harness/report/sheet/sheet.hpp"
#include "studies/capacity/report/json_text.hpp"

namespace lockmark::capacity {

// The axes and the line of the first objective. REQUIRES: the study's objectives are valid.
report::sheet_chart latency_chart(std::string title, const json& study);

// One point for each step. `search` is the study or its `server_search`.
report::chart_series objective_series(const json& study, const json& search);
report::chart_series median_series(const json& search);

}  // namespace lockmark::capacity
