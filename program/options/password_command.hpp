// The option --password-command. It is taken from the command line before that is parsed, so it is
// never saved with a result, and the options that --resume reads from a folder cannot supply it.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace lockmark::cli {

// Moves the option into the environment, where child processes find it too, and returns the other
// words. Throws usage_error.
std::vector<std::string> take_password_command(const std::vector<std::string>& words);

// For the help and for shell completion. The parser rejects the option if it ever sees it.
void declare_password_command(CLI::App& app);

}  // namespace lockmark::cli
