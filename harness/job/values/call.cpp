#include "harness/job/values/call.hpp"

#include "harness/base/strings.hpp"

namespace lockmark::config {

std::optional<call> split_call(std::string_view text) {
  const auto open = text.find('(');
  if (open == std::string_view::npos) return call{text, {}};
  if (text.back() != ')') return std::nullopt;
  call result{text.substr(0, open), {}};
  std::string_view inside = text.substr(open + 1, text.size() - open - 2);
  if (inside.find_first_of("()") != std::string_view::npos) return std::nullopt;
  for (;;) {
    const auto comma = inside.find(',');
    const std::string_view argument = trimmed(inside.substr(0, comma), " ");
    if (argument.empty()) return std::nullopt;
    result.arguments.push_back(argument);
    if (comma == std::string_view::npos) return result;
    inside.remove_prefix(comma + 1);
  }
}

}  // namespace lockmark::config
