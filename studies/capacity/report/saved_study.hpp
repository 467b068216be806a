// Values of capacity.json as text. A value that is missing or has the wrong type becomes "-".
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "harness/report/text/formats.hpp"

namespace lockmark::capacity {

using report::is_true;
using report::json;
using report::look;
using report::real_of;

using number_format = std::string (*)(const json&);

std::string as_time(const json& s);
std::string as_rate(const json& per_s);
std::string as_rate_with_unit(const json& per_s);
std::string as_late_share(const json& share);
std::string as_error(const json& share);
std::string as_digits(const json& value, int digits);
std::string as_quantile_time(const json& time);
std::string low_to_high(const json& figure, number_format format);
// "12 ms (11 ms to 14 ms)"
std::string with_interval(const json& figure, number_format format, const char* name = "value");

// Adds separators to the numbers in a value of the plan, which is saved without them.
std::string with_grouped_digits(std::string_view text);

// These return an empty text or null for a missing value.
std::string text_at(const json& object, const char* name);
std::string list_at(const json& object, const char* name, std::string_view between = ", ");
const json& element_at(const json& list, std::size_t index);

}  // namespace lockmark::capacity
