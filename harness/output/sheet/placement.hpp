// Where a block of a sheet is shown, and what happens to it if the screen is too small.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <utility>
#include <vector>

namespace lockmark::report {

// A medium, or a set of them.
enum class medium : std::uint8_t {
  none = 0,
  summary = 1,  // one screen for a person at a terminal
  text = 2,     // the full report in a pipe or with --verbose; scripts depend on its bytes
  markdown = 4,
  html = 8,
  pages = markdown | html,
  full = text | pages,
  all = summary | full,
};

constexpr medium operator|(medium a, medium b) {
  return static_cast<medium>(std::to_underlying(a) | std::to_underlying(b));
}

constexpr medium operator&(medium a, medium b) {
  return static_cast<medium>(std::to_underlying(a) & std::to_underlying(b));
}

constexpr bool includes(medium set, medium one) {
  return (set & one) != medium::none;
}

// What a summary that is too long may do with a block.
enum class priority : std::uint8_t {
  optional,   // drop it, before anything is shortened
  shortened,  // leave out rows, items or the last lines of a text
  essential,
};

inline constexpr std::size_t no_limit = std::numeric_limits<std::size_t>::max();

// The text that stands for omitted rows or items. It gets their ranks, the lowest first.
using omission_note = std::function<std::string(const std::vector<std::size_t>&)>;

struct placement {
  medium in = medium::all;
  // Names the fact that the block states. The block is left out if an earlier one has the same
  // id, or if anything that is shown covers the id. The conclusion counts as the last section.
  std::string id{};
  std::vector<std::string> covers{};  // the ids of other blocks that it makes redundant

  // The other members apply only to the summary.
  priority level = priority::essential;
  std::size_t fewest = 1;             // rows or items, however long the summary is
  std::size_t most = no_limit;        // rows or items, even if there is room
  std::size_t most_lines = no_limit;  // of a text or of each item, even if there is room
  omission_note note{};               // replaces the usual count; for a table, it may be empty
};

}  // namespace lockmark::report
