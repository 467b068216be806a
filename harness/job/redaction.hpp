// Jobs and command lines in the form that may be shown and stored. Hidden parts become "***"; all
// else stays, so a stored job can still be read, compared and explained.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/job/job.hpp"

namespace lockmark::config {

// Whether the value of a lock's option may be stored as it is: see is_public_value.
bool is_public_option(std::string_view name, std::string_view value);

// Hides free text in the lock's options and in the filter of a trace, the arguments of users'
// commands, and logins in URLs. Idempotent. Such a job cannot be run: see hidden_keys.
job redacted(job whole);

// The keys that lost their value when the job was stored, such as "faults.1.command".
std::vector<std::string> hidden_keys(const job& read);

// Whether the value of this job key is a target URL.
bool names_a_target(std::string_view key);

// One KEY=VALUE of --set, by the rules of `redacted`.
std::string redacted_setting(std::string_view setting);

// A target URL without its secrets. A connection string in another syntax may have any parameter,
// so it is hidden.
std::string redacted_target(std::string_view text);

// One word of a command line: a target, KEY=VALUE, --option=VALUE or several of these in one. Hides
// everything that it does not understand or that looks like a secret. Other free text stays, so
// this is only for messages, and for the values that label a sweep or a side of a gate.
std::string redacted_argument(std::string_view word);

// A command line as it may be stored. Also hides the value after a word such as --password, and the
// words after a stray password=..., which may be the rest of that password.
std::vector<std::string> redacted_arguments(const std::vector<std::string>& words);

// An error message without the credentials of the command line's words that it quotes.
std::string without_quoted_credentials(std::string message, const std::vector<std::string>& words);

}  // namespace lockmark::config
