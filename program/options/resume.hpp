// Saves the options of a command, and restores them for --resume.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "program/options/commands.hpp"

namespace lockmark::cli {

// The parsed options of a command as --NAME=VALUE, followed by its arguments. Secrets are replaced
// by ***. The options that locate the folder or apply only to one invocation are left out.
std::vector<std::string> options_to_save(const CLI::App& command);

// Adds a command's options to an application. The returned action owns their values.
using declaration = std::function<command_action(CLI::App&)>;

// If the command line has --resume, returns it with the options saved in that folder, and changes
// to the directory in which the command was started. Otherwise returns it unchanged. Throws
// usage_error if the folder cannot be resumed, a secret is missing, an option would change the
// measurement, or the user does not consent to what a folder from elsewhere would do.
std::vector<std::string> with_saved_options(const std::vector<std::string>& words,
                                            const declaration& declare,
                                            bool has_typed_password_command);

}  // namespace lockmark::cli
