#include "harness/output/run/run_screen.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

#include "harness/output/text/wrap.hpp"

namespace lockmark::report {
namespace {

std::size_t full_height(const screen_entry& entry, std::size_t room) {
  std::size_t height = 0;
  for (const std::string& item : entry.items) height += terminal_lines(item, room).size();
  return height;
}

// The lines that each entry may use.
std::vector<std::size_t> share_lines(const std::vector<screen_entry>& entries, std::size_t room,
                                     std::size_t height) {
  std::vector<std::size_t> shares;
  shares.reserve(entries.size());
  for (const screen_entry& entry : entries) shares.push_back(full_height(entry, room));
  const auto reduce_to = [&](std::size_t least, when_short which) {
    for (std::size_t i = 0; i < entries.size(); ++i) {
      const std::size_t used = std::reduce(shares.begin(), shares.end());
      if (used <= height || entries[i].may != which || shares[i] <= least) continue;
      shares[i] = least == 0 ? 0 : shares[i] - std::min(used - height, shares[i] - least);
    }
  };
  reduce_to(0, when_short::omit);
  for (std::size_t least = height; least > 0; --least) reduce_to(least, when_short::shorten);
  return shares;
}

// Makes the last line show that something was left out.
void mark_omission(std::string& line, bool is_cut, std::size_t items_left, std::size_t room) {
  const std::string count = items_left > 0 ? fmt::format(" (+{} more)", items_left) : "";
  if (is_cut || display_width(line) + count.size() > room) {
    const std::string dots = " ...";
    line = terminal_lines(line, room - std::min(room, count.size() + dots.size())).front() + dots;
  }
  line += count;
}

std::vector<std::string> entry_lines(const screen_entry& entry, std::size_t room,
                                     std::size_t height) {
  const bool fits = full_height(entry, room) <= height;
  const auto& items = fits || entry.worst_first.empty() ? entry.items : entry.worst_first;
  std::vector<std::string> lines;
  std::size_t shown = 0;
  for (; shown < items.size() && lines.size() < height; ++shown) {
    const std::vector<std::string> more = terminal_lines(items[shown], room);
    lines.insert(lines.end(), more.begin(), more.end());
  }
  if (fits || lines.empty()) return lines;
  const bool is_cut = lines.size() > height;
  lines.resize(height);
  mark_omission(lines.back(), is_cut, items.size() - shown, room);
  return lines;
}

}  // namespace

std::string screen_text(const std::vector<screen_entry>& entries, std::size_t width,
                        std::size_t height, const style& look) {
  const std::size_t room = width - screen_label_width;
  const std::vector<std::size_t> shares = share_lines(entries, room, height);
  std::string text;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    std::string label = entries[i].label;
    for (const std::string& line : entry_lines(entries[i], room, shares[i])) {
      text += fmt::format("  {:<{}}{}\n", std::exchange(label, ""), screen_label_width - 2,
                          look.paint(line, entries[i].shade));
    }
  }
  return text;
}

}  // namespace lockmark::report
