// The command that prints a password, such as an IAM token. It comes from the environment, which
// --password-command sets, and never from a URL or a file: those are shared and saved.
#pragma once

#include "harness/base/process/password_source.hpp"

namespace lockmark {

inline constexpr const char* password_command_variable = "LOCKMARK_PASSWORD_COMMAND";

bool has_password_command();

// Runs the command with /bin/sh and blocks for at most 30 s, or until SIGINT or SIGTERM. An error
// completes "takes its password from ..." and quotes neither the command nor its output.
password_result run_password_command();

// The output of the latest successful call. Runs the command only if it has never been run.
password_result latest_command_password();

}  // namespace lockmark
