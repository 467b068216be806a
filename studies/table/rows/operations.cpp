// The operations of mixed jobs, as a table below that of the totals.
#include "harness/output/rows/operations.hpp"

#include <algorithm>

#include "harness/base/lists.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/table.hpp"

namespace lockmark::report {

sheet_section operations_section(const std::vector<row>& rows, language in) {
  const auto head = [in](const char* english) { return translated(english, in); };
  const bool writes = std::ranges::any_of(rows, &row::writes);
  sheet_table table{head("Operations"),
                    {{"", head("lock"), false},
                     {"", head("operation"), false},
                     {"", head("samples")},
                     {"", head("success rate")},
                     {"", "TPS"},
                     {"", acquire_label("p50", writes)},
                     {"", acquire_label("p99", writes)}},
                    2};
  const bool names_topology = distinct(rows, &row::topology).size() > 1;
  const bool names_scenario = distinct(rows, &row::scenario).size() > 1;
  for (const row& r : rows) {
    std::string lock = name_with_options(r);
    if (names_topology) lock += ", " + r.topology;
    if (names_scenario) lock += ", " + r.scenario;
    if (!r.sweep.empty()) lock += ", " + r.sweep;
    if (!r.valid) lock += " (" + head("INVALID") + ")";
    for (const operation_row& o : r.operations) {
      const auto cell = [&r](const char* name, const reading& value) {
        return sheet_cell{cell_text(known_figure(name), value, r.is_bound(known_figure(name)))};
      };
      sheet_cell p50 = cell("p50", o.p50);
      if (o.p50.refused && o.granted_p50.value) {
        p50.text += " (grants: " + cell("p50", o.granted_p50).text + ")";
      }
      table.rows.push_back({{lock},
                            {o.name},
                            cell("samples", o.samples),
                            cell("success_rate", o.success_rate),
                            cell("tps", o.tps),
                            p50,
                            cell("p99", o.p99)});
    }
  }
  if (table.rows.empty()) return {};
  sheet_section section;
  section.add_table(std::move(table));
  if (std::ranges::any_of(rows, [](const row& r) { return r.runs.size() > 1; }))
    section.add({head("The operations are those of the median run."), text_role::note});
  return section;
}

}  // namespace lockmark::report
