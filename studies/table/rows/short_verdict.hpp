// The verdict of a table in a few lines, for one screen and for the top of a page.
#pragma once

#include <string>
#include <vector>

#include "harness/output/rows/row.hpp"
#include "harness/output/sheet/sheet.hpp"

namespace lockmark::report {

// Adds the verdict and its worst findings to the conclusion, and counts the other findings.
// `if_passed` follows the verdict word of a pass. `answers` precede the verdict in the summary, and
// follow it on a page. The other media keep the usual headline.
void add_short_verdict(const std::vector<row>& rows, const message& if_passed,
                       const sheet_section& answers, medium shown, sheet& to);

}  // namespace lockmark::report
