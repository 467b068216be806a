// Suggests an option for a mistyped flag.
#pragma once

#include <string>

#include "program/options/commands.hpp"

namespace lockmark::cli {

// The option of the command that is closest to `typed`, such as "--hold" for "--hodl". Empty if
// none is close.
std::string similar_option(const CLI::App& command, const std::string& typed);

}  // namespace lockmark::cli
