// Text operations shared by the readers and writers of URLs.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace lockmark {

// The punctuation that never needs percent-encoding (RFC 3986).
inline constexpr std::string_view unreserved = "-._~";

// True if `text` has only ASCII letters, digits and characters of `also_allowed`.
bool all_of(std::string_view text, std::string_view also_allowed);

// Cuts `text` at the first `mark` and returns what follows it; nothing if there is no mark.
std::optional<std::string_view> cut_at(std::string_view& text, char mark);

// Nothing if a '%' is not followed by two hexadecimal digits, or encodes NUL, which no server's
// protocol would carry intact.
std::optional<std::string> percent_decoded(std::string_view text);
std::string percent_encoded(std::string_view plain, std::string_view also_allowed = unreserved);

// The URL without this query parameter. The rest stays as written.
std::string without_parameter(std::string_view url, std::string_view name);
// Removes the query parameter, and appends it again if `value` is not empty.
std::string with_parameter(std::string_view url, std::string_view name, std::string_view value);

}  // namespace lockmark
