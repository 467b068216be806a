// The chart of latency versus the offered rate, from capacity.json.
#pragma once

#include <string>

#include "harness/output/sheet/sheet.hpp"
#include "studies/capacity/report/saved_study.hpp"

namespace lockmark::capacity {

// The axes, the first objective and the wanted rate. REQUIRES: the study's objectives are valid.
report::sheet_chart latency_chart(std::string title, const saved_study& study);

// Marks the sustained rate, and shades the safe, uncertain and overloaded rates.
void add_zones(const saved_study& study, const verdicts::verdict& v, report::sheet_chart& to);

// The slowest step at each rate. `search` is the study or its `server_search`.
report::chart_series objective_series(const saved_study& study, const saved_search& search);
report::chart_series median_series(const saved_search& search);

}  // namespace lockmark::capacity
