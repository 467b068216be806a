#include "harness/output/text/markdown.hpp"

namespace lockmark::report {

std::string markdown_cut(std::string text) {
  constexpr std::string_view sentence = "\n\nThe report was truncated because it is too long.\n";
  if (text.size() <= most_markdown_bytes) return text;
  const std::size_t room = most_markdown_bytes - sentence.size();
  std::size_t end = text.rfind('\n', room);
  if (end == std::string::npos) {
    // Do not cut inside a character.
    end = room;
    while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80U) --end;
  }
  text.resize(end);
  text += sentence;
  return text;
}

}  // namespace lockmark::report
