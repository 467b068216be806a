#include "harness/job/trace/display.hpp"

#include "harness/base/utf8.hpp"

namespace lockmark::trace {

std::string displayable(std::string_view text, std::size_t max_bytes) {
  std::string shown;
  while (!text.empty()) {
    const utf8_character next = take_character(text);
    if (shown.size() + next.bytes.size() > max_bytes) return shown + "...";
    if (next.is_printable()) {
      shown += next.bytes;
    } else {
      shown.append(next.code ? 1 : next.bytes.size(), '?');
    }
  }
  return shown;
}

}  // namespace lockmark::trace
