// What the user may do next, as a line that can be typed as it stands.
#pragma once

#include <string>

#include "runner/context.hpp"

namespace lockmark::cli {

// By which the user reaches this program: lockmark if the one on PATH is it, else as it was called.
std::string own_name(const context& c);

// The text as one word for a shell, in quotes if it needs them.
std::string shell_word(const std::string& text);

}  // namespace lockmark::cli
