// The syntax of the server settings in a target such as local:NAME?SETTING=VALUE.
#pragma once

#include <optional>
#include <string_view>

#include "harness/job/values/problem.hpp"

namespace lockmark::config {

// A value has only these marks besides letters and digits. Without slashes, quotes and line breaks,
// it cannot name another folder or add a line to a configuration file.
inline constexpr std::string_view setting_marks = " -_.,:+*()=";

// The problem never quotes a value, which may be a password.
std::optional<problem> setting_problem(std::string_view name, std::string_view value);

}  // namespace lockmark::config
