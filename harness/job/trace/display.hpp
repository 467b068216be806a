// Makes the text of a trace safe to print.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "harness/base/strings.hpp"

namespace lockmark::trace {

// Replaces control characters and invalid UTF-8 with '?'. Longer text is cut and ends with "...".
std::string displayable(std::string_view text, std::size_t max_bytes = std::string_view::npos);

}  // namespace lockmark::trace
