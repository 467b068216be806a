// Figures as text for people: short, with a unit, "-" if unknown.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/analysis/stored/decode.hpp"
#include "harness/output/text/escape.hpp"
#include "harness/output/text/wrap.hpp"

namespace lockmark::report {

using stored::time_value;

// A run's full report and the sentences about limits have plain digits, because scripts parse them.
enum class digit_form : std::uint8_t { grouped, plain };

std::string count_text(std::uint64_t count, digit_form form);
// "853 ns", "12.3 us", "1.2 ms", "1.0 s": three digits, and from 100 on no decimals.
std::string duration_text(std::int64_t ns);
// "1.2 ms"; "> 1.0 s" if censored; "refused"; "<= 1.2 ms" as a bound; "-" without a value.
std::string time_text(const std::optional<time_value>& t, bool bound = false);
// "-" without a value.
std::string ns_text(const std::optional<double>& ns);
// "1,234", "56.7", "0.123".
std::string rate_text(double per_s);
std::string rate_text(double per_s, digit_form form);
// "99.98 %"; only exactly 0 and 1 are shown as "0 %" and "100 %".
std::string share_text(double share);
// The factor by which a value rose or fell, if that is at least two.
std::optional<double> large_change_factor(double ratio);
// The change that multiplies a value by `ratio`: "+3.1 %" or "-12 %", and from a factor of two on
// "106x higher" or "2.5x lower".
std::string ratio_change_text(double ratio);
// "2.5", "106", "1,200": a factor of at least 1.
std::string times_text(double factor);

// The first two lines of an error, on one line. The others are a stack trace or compiler output.
std::string headline_of(std::string_view error);

// As a cell of CSV (RFC 4180): in quotes where it must be, empty for null.
std::string csv_cell(const nlohmann::ordered_json& value);

// One block character per value, from 0 to the largest value. Values of 0 or less are blank.
std::string sparkline(const std::vector<double>& values);

}  // namespace lockmark::report
