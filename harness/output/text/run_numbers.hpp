// Numbers in the reports of one run. People get separators. The full text report and the sentences
// in run.json have none, because scripts parse them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "harness/output/text/formats.hpp"

namespace lockmark::report {

// "5020 attempts at 1200/s" becomes "5,020 attempts at 1,200/s". Only for lockmark's own sentences,
// because a user's text may contain an error code or a key.
std::string with_grouped_numbers(std::string_view sentence);
std::string with_plain_numbers(std::string_view sentence);

// As formatted(), but `count` and `value` have separators, and zero has no sign.
std::optional<std::string> formatted_for_run(const std::string& format, const json& value,
                                             const templates::lookup& get);

// Groups the digits of the measured value. The limit and any error stay as the user wrote them.
std::string limit_for_people(const std::string& text);

}  // namespace lockmark::report
