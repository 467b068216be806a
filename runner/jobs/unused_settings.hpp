// Finds the settings that the user made and that a run would not have.
//
// A setting is explicit if it is in the user's own job file or on the command line, whatever its
// value. A later explicit setting of the same key replaces it. Any other difference from the job
// that runs is reported. On the command line it is an error. In a file it is a note, because one
// file serves all commands, and each of them chooses some values itself.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "runner/jobs/job_template.hpp"

namespace lockmark::cli {

// Keys whose values are chosen after the job has been resolved. The first entry that names a
// key applies.
struct replaced_keys {
  std::string keys;           // globs
  std::string_view reason;    // follows "because"
  std::string_view unless{};  // globs of the values that stay
};

// Explicit settings that only some runs of a command have.
struct partial_settings {
  std::string option{};  // "--sweep" or "--candidate"
  std::vector<std::string> settings{};
};

struct unused_setting {
  std::string source;  // "--duration", "--set warmup" or "warmup in my.yaml"
  std::string reason;
  bool is_error = false;

  bool operator==(const unused_setting&) const = default;
};

// `job` is what `source` resolves to. `reason_of_command` explains the command's own defaults.
std::vector<unused_setting> unused_settings(const job_template& source,
                                            const command_options& given, const config::job& job,
                                            const partial_settings& partial = {},
                                            std::span<const replaced_keys> replaced = {},
                                            std::string_view reason_of_command = {});

// Throws a usage_error that lists the errors. Without any, prints the notes unless --quiet was
// given. The options of --resume cannot be changed, so they only get notes.
void report_unused(const std::vector<unused_setting>& all, const command_options& given);

}  // namespace lockmark::cli
