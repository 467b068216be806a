// Places the labels of a chart next to their points, so that the chart needs no legend.
#pragma once

#include <cstddef>
#include <vector>

namespace lockmark::report {

// In pixels from the top left corner of the plot.
struct plot_position {
  double x = 0;
  double y = 0;
};

// Greedy placement: each label tries both sides of its point, at growing vertical distances. It
// takes the first place inside the plot that covers no point and no earlier label, or else the
// place that covers the fewest.
class label_layout {
 public:
  // The smallest plot that the style sheet allows. A wider one only moves the labels apart.
  static constexpr double width = 360;
  static constexpr double height = 320;

  void add_point(plot_position point);
  // Returns the offset from the point to the near end of the label.
  plot_position place(plot_position point, std::size_t characters);

 private:
  struct box {
    double left, right, top, bottom;
  };

  std::ptrdiff_t conflicts(const box& label) const;

  std::vector<box> taken_;
};

}  // namespace lockmark::report
