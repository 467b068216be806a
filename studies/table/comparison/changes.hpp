// Matches the rows of two tables, decides which differences are real, and lists the largest ones.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/output/rows/row.hpp"
#include "harness/output/sheet/sheet.hpp"

namespace lockmark::report {

// One of the two is null for a row that only one table has.
struct row_pair {
  const row* a = nullptr;
  const row* b = nullptr;

  bool is_matched() const { return a != nullptr && b != nullptr; }
  const row& either() const { return a != nullptr ? *a : *b; }
};

// In the order of `a`, followed by the rows that only `b` has. Rows match if they have the same
// scenario, lock, options and topology. If that leaves no doubt, a row also matches one with
// another client path, client version or topology.
std::vector<row_pair> paired_rows(const std::vector<row>& a, const std::vector<row>& b);

enum class change_kind : std::uint8_t {
  better,
  worse,
  overlapping,  // the ranges of the runs overlap
  no_range,     // a side has only one run
  bound,        // a value is only a bound
  invalid,
  unknown,  // a value is missing
};

struct metric_change {
  change_kind kind = change_kind::unknown;
  std::optional<double> relative{};  // 0.1 if the value of `b` is 10 % higher

  bool is_real() const { return kind == change_kind::better || kind == change_kind::worse; }
};

metric_change change_of(const row_pair& rows, const figure& f);

std::string_view change_name(change_kind kind);

tone tone_of(const metric_change& change);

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
