// Decides which columns of a trace have which role, from the user's mapping, the names of the
// columns and the first records. If that takes a guess, it fails and suggests a mapping.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/job/trace/records.hpp"
#include "harness/job/trace/values.hpp"

namespace lockmark::trace {

struct column {
  std::size_t index = 0;
  std::optional<duration> unit;
  std::optional<number_marks> marks{};
};

struct column_plan {
  // Empty if no column has the role. JSON objects may use different names for it.
  by_role<std::vector<column>> columns;
  value_list acquire;  // both are empty if the usual words identify the events
  value_list release;
  value_list wanted;
  std::optional<char> decimal_mark;  // to suggest
  // Columns that had only acquire events or only release events in the first records.
  std::vector<std::size_t> one_sided;
  // A column that reports failures, although all rows are replayed.
  std::optional<std::size_t> reports_failures;
  std::size_t sampled_records = 0;

  bool has(role r) const { return !columns[r].empty(); }
  std::size_t index(role r) const { return columns[r].front().index; }
  // The role of the column that determines when a request arrives.
  role source_of_time() const {
    if (has(role::time)) return role::time;
    return has(role::start) ? role::start : role::end;
  }
};

// Throws usage_error.
column_plan plan_columns(reading& file, const std::vector<record>& first_records);

// A complete mapping that selects this plan.
std::string mapping_of(const column_plan& plan, const reading& file);

// Finds a column by its name or, in CSV, by its number.
std::optional<std::size_t> find_column(const table_shape& shape, const column_name& name);

}  // namespace lockmark::trace
