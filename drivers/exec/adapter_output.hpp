// Shows an adapter's compiler errors and stack traces in an error message.
#pragma once

#include <string>
#include <string_view>

namespace lockmark::exec {

// The text to append to a message: ": TEXT" for one line, and otherwise a colon and indented lines.
// It is empty for blank text. Control characters are replaced, and long text loses its middle.
std::string appended_output(std::string_view text);

// An error that a call threw, as one line. Control characters are escaped as in "\x0a", and long
// text ends with "... (N bytes)". Text in other scripts stays readable.
std::string thrown_error_line(std::string_view text);

}  // namespace lockmark::exec
