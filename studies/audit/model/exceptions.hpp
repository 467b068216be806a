// Classifies the text of an error that a client has thrown.
#pragma once

#include <string>
#include <string_view>

namespace lockmark::audit {

// Whether the language's runtime reports a defect in the code, such as a null dereference or a bad
// index. A library's own subclass of such a type is a deliberate error, and does not count.
bool is_programming_error(std::string_view text);

// Whether a Go client panicked, for any reason.
bool is_panic(std::string_view text);

// Whether a SQL server aborted the call's transaction because it conflicted with another one.
bool is_transaction_conflict(std::string_view text);

// The line with the programming error that ended a Go or Node.js process, or an empty one.
std::string_view uncaught_error_in(std::string_view output);

// The text up to its first line break, which arrives escaped.
std::string_view error_line_of(std::string_view text);

// Equal for occurrences of the same error: its type and message without the values in it. It is one
// word, such as "LockError-the-lock-is-busy", because accept files list it.
std::string kind_of_error(std::string_view text);

}  // namespace lockmark::audit
