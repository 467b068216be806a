// Fits labelled entries into one screen.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "harness/output/text/style.hpp"

namespace lockmark::report {

inline constexpr std::size_t screen_label_width = 16;

enum class when_short : std::uint8_t { omit, shorten, keep };

struct screen_entry {
  std::string label;
  std::vector<std::string> items{};  // each starts a line; an entry without any is not shown
  tone shade = tone::plain;
  when_short may = when_short::shorten;
  std::vector<std::string> worst_first{};  // if not empty, replaces `items` when they are cut
};

// Shortens and omits entries until they need at most `height` lines. A shortened entry keeps at
// least one line, and counts the items that it lost.
std::string screen_text(const std::vector<screen_entry>& entries, std::size_t width,
                        std::size_t height, const style& look);

}  // namespace lockmark::report
