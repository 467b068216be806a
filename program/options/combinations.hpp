// The options that cannot be combined, and why. Every other combination must work.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark::cli {

struct refusal {
  std::string_view command;  // empty: every command
  std::string_view options;  // separated by spaces; each of them is refused
  std::string_view with;     // empty: refused on their own
  std::string_view reason;   // docs/reference/options.md repeats it
};

std::span<const refusal> refusals();

// The error message for these options. Empty if they can be combined.
std::string refusal_text(std::string_view command, const std::vector<std::string>& options);

}  // namespace lockmark::cli
