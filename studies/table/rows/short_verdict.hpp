// The verdict of a table in a few lines, for one screen and for the top of a page.
#pragma once

#include <string>
#include <vector>

#include "harness/output/rows/row.hpp"
#include "harness/output/sheet/sheet.hpp"

namespace lockmark::report {

// Adds the verdict and its worst findings to the conclusion, and counts the other findings.
// `if_passed` follows the verdict word of a pass. `answers` precede the verdict on a terminal, and
// follow it on a page.
void add_short_verdict(const std::vector<row>& rows, const message& if_passed,
                       const std::vector<std::string>& answers, sheet& to);

}  // namespace lockmark::report
