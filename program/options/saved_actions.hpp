// Finds out whether a command's saved options would run a program or send a secret of this user.
//
// Reads the job and target files that the options name, but runs nothing and reads no secret. What
// it cannot show to be harmless is listed too.
#pragma once

#include <string>
#include <vector>

#include "program/options/option_value.hpp"
#include "runner/saving/result_index.hpp"

namespace lockmark::cli {

// Phrases such as "run ./start.sh". Relative paths start in the current directory.
// `known_files` are those whose contents the folder's author has seen.
std::vector<std::string> actions_needing_consent(const std::vector<option_value>& saved,
                                                 const texts_by_name& known_files);

}  // namespace lockmark::cli
