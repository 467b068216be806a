// The allow-list of values that may be stored. Any other text may be a secret, whatever its name.
#pragma once

#include <string_view>

namespace lockmark::config {

// True for a number with or without a unit, a boolean, a choice that a lock declares, and no text.
bool is_public_value(std::string_view value);

}  // namespace lockmark::config
