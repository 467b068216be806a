// Passwords that can change while lockmark runs: those in a file, and those that a command prints.
#pragma once

#include <string>

namespace lockmark {

// Where each login gets its password. The default is a password that never changes.
struct password_source {
  std::string file{};
  bool command = false;  // see password_command.hpp

  bool rotates() const { return command || !file.empty(); }
  bool operator==(const password_source&) const = default;
};

struct password_result {
  std::string value{};  // never to be printed
  std::string error{};  // why there is no password; empty on success
};

// The file's text without trailing newlines. An error completes "takes its password from ...".
password_result read_password_file(const std::string& path);

}  // namespace lockmark
