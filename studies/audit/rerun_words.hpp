// The arguments of the command that repeats an audit. Only secrets differ from what the user typed.
#pragma once

#include <string>

namespace lockmark::cli {

// `given` is a target in any form that --on accepts.
std::string target_to_rerun(const std::string& given);

// The KEY=VALUE of --set.
std::string setting_to_rerun(const std::string& setting);

}  // namespace lockmark::cli
