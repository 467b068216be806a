// The verdicts on the claims in a few lines.
#pragma once

#include <string>
#include <vector>

#include "harness/output/sheet/sheet.hpp"
#include "studies/claims/report.hpp"

namespace lockmark::claims {

// A line for each verdict, such as "2 refuted: 1b, 4b", and for the explanations that are in doubt.
std::vector<std::string> tally(const std::vector<tested>& all);

// As many statements as fit half a screen. The confirmed ones come last.
report::sheet_section first_statements(const std::vector<tested>& all, std::size_t width);

}  // namespace lockmark::claims
