#include "harness/output/sheet/label_layout.hpp"

#include <algorithm>
#include <limits>

namespace lockmark::report {

void label_layout::add_point(plot_position point) {
  constexpr double radius = 5;
  taken_.push_back({point.x - radius, point.x + radius, point.y - radius, point.y + radius});
}

std::ptrdiff_t label_layout::conflicts(const box& label) const {
  constexpr std::ptrdiff_t cost_of_leaving = 1000;
  const bool is_inside =
      label.left >= 0 && label.right <= width && label.top >= 0 && label.bottom <= height;
  const auto is_covered = [&label](const box& b) {
    return b.left < label.right && label.left < b.right && b.top < label.bottom &&
           label.top < b.bottom;
  };
  return std::ranges::count_if(taken_, is_covered) + (is_inside ? 0 : cost_of_leaving);
}

plot_position label_layout::place(plot_position point, std::size_t characters) {
  constexpr double character_width = 6.6;
  constexpr double half_line = 7;
  constexpr double gap = 9;
  const double length = character_width * static_cast<double>(characters);
  plot_position best;
  box best_box{};
  auto fewest = std::numeric_limits<std::ptrdiff_t>::max();
  for (const double lines : {0, -1, 1, -2, 2, -3, 3, -4, 4, -5, 5}) {
    for (const double side : {1, -1}) {
      const plot_position offset{side * gap, 2 * half_line * lines};
      const double left = point.x + offset.x - (side < 0 ? length : 0);
      const double middle = point.y + offset.y;
      const box label{left, left + length, middle - half_line, middle + half_line};
      if (const std::ptrdiff_t count = conflicts(label); count < fewest) {
        fewest = count;
        best = offset;
        best_box = label;
      }
    }
  }
  taken_.push_back(best_box);
  return best;
}

}  // namespace lockmark::report
