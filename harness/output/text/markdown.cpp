#include "harness/output/text/markdown.hpp"

#include <algorithm>

#include "harness/base/utf8.hpp"

namespace lockmark::report {

std::string markdown_cut(std::string text) {
  constexpr std::string_view sentence = "\n\nThe report was truncated because it is too long.\n";
  if (text.size() <= most_markdown_bytes) return text;
  const std::size_t room = most_markdown_bytes - sentence.size();
  text.resize(leading_bytes(text, std::min(room, text.rfind('\n', room))).size());
  text += sentence;
  return text;
}

}  // namespace lockmark::report
