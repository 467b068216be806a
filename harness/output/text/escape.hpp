// Makes untrusted text safe for each output format. No other code escapes text.
//
// Invalid UTF-8 and control characters become U+FFFD.
#pragma once

#include <string>
#include <string_view>

namespace lockmark::report {

// One line without escape sequences. Tabs and line breaks become spaces.
std::string terminal_text(std::string_view text);

// One line that cannot end a table cell, or begin an HTML element, a link or an image.
std::string markdown_text(std::string_view text);
// The same for the start of a line, where more characters have a meaning.
std::string markdown_line(std::string_view text);
// A code span that its content cannot end.
std::string markdown_code(std::string_view text);
// A code block that its content cannot end.
std::string markdown_block(std::string_view text, std::string_view syntax);

// For HTML and XML 1.0: element content, or an attribute in double quotes.
std::string markup_text(const std::string& text);

// A CSV cell (RFC 4180) that spreadsheets do not evaluate. It may contain tabs and line breaks.
std::string csv_text(std::string_view text);

}  // namespace lockmark::report
