// Rounds the numbers of charts.
#pragma once

#include "harness/output/text/formats.hpp"

namespace lockmark::report::html {

// For chart data: four significant digits are more than a screen shows.
json rounded(double value);

}  // namespace lockmark::report::html
