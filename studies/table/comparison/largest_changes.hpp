// The changes between two tables that matter most, as one short table.
#pragma once

#include <string>
#include <vector>

#include "harness/output/sheet/sheet.hpp"
#include "studies/table/comparison/changes.hpp"

namespace lockmark::report {

struct labeled_change {
  std::string label;  // the lock and the scenario
  row_pair rows;
  const figure* metric;
  metric_change change;
};

// "-12 % worse", "2.5x better", or "+3.1 % ?" if the change may be chance.
sheet_cell change_cell(const metric_change& change, language in);

// Lists what is worse, then what is better, then what may be chance, each with the largest change
// first. REQUIRES: matched rows.
sheet_section largest_changes(std::vector<labeled_change> all, language in);

}  // namespace lockmark::report
