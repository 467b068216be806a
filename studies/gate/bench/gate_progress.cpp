#include "studies/gate/bench/gate_progress.hpp"

#include <fmt/format.h>

#include <utility>

#include "harness/output/text/text.hpp"
#include "studies/gate/decision/metric_names.hpp"

namespace lockmark::cli {

std::string gate_progress::add_pair(const std::string& name,
                                    const std::vector<gate::metric>& metrics,
                                    const std::vector<double>& baseline,
                                    const std::vector<double>& candidate) {
  pairs_.columns = {{"", "", false}};
  std::vector<report::sheet_cell> cells{{name}};
  std::vector<std::string> changes;
  for (std::size_t m = 0; m < metrics.size(); ++m) {
    if (metrics[m].is_pooled() && metrics.size() > 1) continue;
    const std::string change = report::ratio_change_text(candidate[m] / baseline[m]);
    pairs_.columns.push_back({"", gate::label_of(metrics[m].name)});
    cells.push_back({change});
    changes.push_back(fmt::format(" {} {}", gate::label_of(metrics[m].name), change));
  }
  // The earlier pairs do not fit the columns once a metric has been dropped.
  std::erase_if(pairs_.rows, [&cells](const auto& row) { return row.size() != cells.size(); });
  pairs_.rows.insert(pairs_.rows.begin(), std::move(cells));
  return fmt::format("{}:{}", name, fmt::join(changes, ","));
}

report::output gate_progress::output(const std::string& baseline,
                                     const std::string& candidate) const {
  return {.fill = [pairs = pairs_, baseline, candidate](report::sheet& to) {
    to.title = "Regression gate";
    to.add_method({"baseline: " + baseline, "candidate: " + candidate});
    report::sheet_section& section = to.add_section("Change from the baseline to the candidate");
    section.add({"There is no verdict yet. Single pairs vary widely, even between equal sides."});
    section.add_table(pairs);
  }};
}

}  // namespace lockmark::cli
