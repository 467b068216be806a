// The size limit of Markdown that becomes a comment on a pull request.
#pragma once

#include <cstddef>
#include <string>

#include "harness/output/text/escape.hpp"

namespace lockmark::report {

// A comment on a pull request may have 65,536 characters; this leaves room for what a tool adds.
inline constexpr std::size_t most_markdown_bytes = 60'000;

// At most most_markdown_bytes: longer text is cut after a whole line, with a sentence that says so.
std::string markdown_cut(std::string text);

}  // namespace lockmark::report
