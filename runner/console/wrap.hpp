// Word wrapping for text that is laid out in columns.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace lockmark::report {
struct sheet;
}

namespace lockmark::cli {

// Wraps each line at `width`. A column starts after two or more spaces, and continuation lines are
// aligned with the last column. Indented lockmark commands stay whole so that they can be copied.
std::string wrap_columns(std::string_view text, std::size_t width);

// Prints to stdout. Lines are wrapped only on a terminal, so scripts get one record per line.
void print_columns(std::string_view text);

// Prints a list of names as its summary, or else in full as print_columns() does.
void print_listing(const report::sheet& summary, std::string_view full, bool verbose);

}  // namespace lockmark::cli
