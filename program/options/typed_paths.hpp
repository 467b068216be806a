// Keeps the paths on the command line relative to the current directory, when --resume is about to
// change to the directory in which the command was started.
#pragma once

#include <filesystem>
#include <string>

#include "program/options/option_value.hpp"

namespace lockmark::cli {

// A value that means the same in `destination` as the option's value does here.
std::string anchored_value(const option_value& option, const std::filesystem::path& destination);

// The shell command, made to run in the current directory wherever it is started.
std::string anchored_command(const std::string& command);

}  // namespace lockmark::cli
