// --client: selects the user's adapter file or a shipped client as the lock.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace lockmark::cli {

struct chosen_client {
  std::string lock;
  std::vector<std::string> options;  // job settings, such as "options.client=my_lock.py"

  // The lock and the options as job settings.
  std::vector<std::string> settings() const;
};

// The option excludes --lock and --locks, which must be declared first.
void declare_client(CLI::App& app, std::string& to);

// `given` is an existing file, or a shipped client as NAME or NAME@VERSION. Throws usage_error.
chosen_client read_client(const std::string& given);

// For commands with --locks: replaces `locks`, and puts the client's options before those in `set`.
// Does nothing if `given` is empty.
void select_client(const std::string& given, std::vector<std::string>& locks,
                   std::vector<std::string>& set);

}  // namespace lockmark::cli
