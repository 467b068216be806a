// Prints to the standard streams, according to whether they are terminals and how wide they are.
#pragma once

#include <cstddef>
#include <cstdio>
#include <string>
#include <string_view>

#include "harness/output/output.hpp"
#include "harness/output/text/style.hpp"

namespace lockmark::cli {

struct screen {
  bool in_place = false;  // a line can be overwritten
  bool colours = false;
};

// `term` and `no_color`: the environment variables, null if not set. A dumb terminal only
// understands plain lines; a non-empty NO_COLOR forbids colours (https://no-color.org).
screen screen_for(bool terminal, const char* term, const char* no_color);
screen screen_of(std::FILE* stream);

// Red, yellow and green, or nothing.
report::style style_of(const screen& s);

// To stdout, at once: in a file that both go to, what stderr says next then stands below.
void print_result(std::string_view text);

// One line to stderr, wrapped at spaces if stderr is a terminal.
void print_message(const std::string& text);

// Asks on stderr and reads the answer from stdin. The default is no.
bool ask_yes_or_no(std::string_view question);

// Set by --brief. Like a terminal, it belongs to the whole process.
bool& always_brief();
// Whether the stream gets only the answer. Without --brief, pipes and files get everything.
bool is_brief(std::FILE* stream, bool verbose);

// As print_message(), for a line that the full output has and a brief one does not need.
void print_detail(const std::string& text, bool verbose);
// The same for a line that the result repeats. It is left out only if the result is brief too.
void print_unless_in_summary(const std::string& text, bool verbose);

// Whether both streams lead to the same terminal, pipe or file.
bool share_destination(std::FILE* one, std::FILE* other);

// The result in this format, with the width and colors of stdout.
std::string rendered(const report::output& result, std::string_view format, bool verbose);

// What was asked for, or else text on a terminal and Markdown in a file or a pipe.
std::string page_format(const std::string& asked);

// Columns of the terminal; 200 for a pipe, where width does not matter.
std::size_t width_of(std::FILE* stream);

// Wraps each line at `width`. A column starts after two or more spaces, and continuation lines are
// aligned with the last column. Indented lockmark commands stay whole so that they can be copied.
std::string wrap_columns(std::string_view text, std::size_t width);

// Prints to stdout. Lines are wrapped only on a terminal, so scripts get one record per line.
void print_columns(std::string_view text);

// Prints a list of names as its summary, or else in full as print_columns() does.
void print_listing(const report::sheet& summary, std::string_view full, bool verbose);

}  // namespace lockmark::cli
