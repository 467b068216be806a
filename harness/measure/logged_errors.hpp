// Finds and groups the errors in an external client's log. Libraries often log an error and then
// report an ordinary refusal, so the log may be the only place that names the cause.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "harness/measure/error_counts.hpp"

namespace lockmark::run {

// 0 if the file is missing.
std::uintmax_t size_of_log(const std::string& file);
// Up to 16 MiB from this position on. Empty if the file is missing.
std::string read_log(const std::string& file, std::uintmax_t from);

// `log` has the format of adapter.log. Lines that differ only in numbers form a group, whose text
// is that of its first line. Stack traces are left out, and so are the errors in `reported`.
error_counts errors_in_log(std::string_view log, const error_counts& reported = {});

}  // namespace lockmark::run
