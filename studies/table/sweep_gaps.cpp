#include "studies/table/sweep_gaps.hpp"

#include <algorithm>

#include "harness/base/messages/catalog_comparison.hpp"

namespace lockmark::cli {
namespace {

using verdicts::kind;

bool has_no_result(const recorded_row& row) {
  return row.runs.empty() && row.failure.empty();
}

void note_missing_runs(recorded_row& row, std::uint64_t planned) {
  if (row.runs.empty() || row.runs.size() >= planned || !row.failure.empty()) return;
  const message why = msg<"sweep_runs_missing">(row.runs.size(), planned);
  row.runs.rbegin()->second.obligations.leave_open(kind::completed, why, "interrupted");
}

bool has_limits(const recorded_row& row) {
  return !row.runs.empty() &&
         !row.runs.begin()->second.obligations.only({kind::limit}).all().empty();
}

// A single run passes despite host noise if it meets its limits. A table shows a row without a
// valid run as INVALID, so its verdict must agree.
void note_invalid_timings(recorded_row& row) {
  const auto is_valid = [](const auto& entry) { return entry.second.valid; };
  if (std::ranges::any_of(row.runs, is_valid)) return;
  for (auto& [repetition, run] : row.runs) {
    if (!run.only_noise || run.reasons.empty()) continue;
    run.obligations.refute(kind::valid_timings, run.reasons.front());
  }
}

// The row of a value that was not run. `sibling` is another row of the same lock.
recorded_row row_not_run(const table_record& table, const recorded_row& sibling,
                         const std::string& value) {
  const report::row known = table.merged(sibling);
  report::row absent;
  absent.implementation = known.implementation;
  absent.topology = known.topology;
  absent.reasons = {msg<"sweep_not_run">()};
  absent.obligations.leave_open(kind::completed, absent.reasons.front(), "interrupted");

  recorded_row row = sibling;
  row.sweep_value = value;
  row.failure.clear();
  row.runs = {{0, absent}};
  row.cases = {report::unmeasured(row.scenario,
                                  report::name_with_options(known) + " on " + known.topology, "")};
  return row;
}

bool has_row(const table_record& table, const recorded_row& sibling, const std::string& value) {
  return std::ranges::any_of(table.rows, [&](const recorded_row& row) {
    return row.lock_name == sibling.lock_name && row.target == sibling.target &&
           row.sweep_value == value;
  });
}

}  // namespace

table_record with_sweep_gaps(table_record table) {
  if (table.sweep_key.empty()) {
    for (recorded_row& row : table.rows) {
      if (has_limits(row)) note_invalid_timings(row);
    }
    return table;
  }
  std::erase_if(table.rows, has_no_result);
  for (recorded_row& row : table.rows) {
    note_missing_runs(row, table.repeats);
    note_invalid_timings(row);
  }
  const std::size_t rows_with_results = table.rows.size();
  for (std::size_t i = 0; i < rows_with_results; ++i) {
    for (const std::string& value : table.sweep_values) {
      if (has_row(table, table.rows[i], value)) continue;
      table.rows.push_back(row_not_run(table, table.rows[i], value));
    }
  }
  return table;
}

}  // namespace lockmark::cli
