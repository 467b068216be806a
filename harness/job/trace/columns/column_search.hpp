// The state that the steps of plan_columns share. Each step always makes its best choice, and
// records a doubt if the choice is a guess. The choices then become the suggested mapping.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/job/trace/columns/columns.hpp"
#include "harness/job/trace/columns/sample.hpp"
#include "harness/job/trace/vocabulary.hpp"

namespace lockmark::trace {

struct named_column {
  std::size_t index = 0;
  name_match match;
};

class column_search {
 public:
  column_search(reading& of, const std::vector<record>& records);

  reading& file;
  sample rows;
  column_plan plan;
  std::vector<std::string> doubts;

  // Whether the mapping leaves this role to be detected.
  bool is_open(role r) const { return !file.given.columns[r]; }
  const std::string& name(std::size_t index) const { return names_[index]; }
  // For messages: "'order_id'" or "column 3".
  std::string label(std::size_t index) const;
  std::string list_of_columns() const;

  // The columns without a role. JSON fields that the sampled records lack are left out.
  std::vector<std::size_t> unused() const;
  // The unused columns with a usual name for this role, the best first.
  std::vector<named_column> named(role r) const;

  void assign(role r, const named_column& c) { plan.columns[r] = {{c.index, c.match.unit}}; }
  // Assigns the first candidate. Another of the same rank is a doubt, unless no record has both.
  void assign_best(role r, const std::vector<named_column>& candidates);
  void note(std::string text) { file.read_as.notes.push_back(std::move(text)); }

  // Throws a usage_error that lists the columns.
  [[noreturn]] void fail_without(role r) const;

 private:
  std::vector<std::string> names_;
};

// The steps, in the order in which they run.
void choose_key(column_search& search);
void choose_time(column_search& search);
void choose_events(column_search& search);
void choose_hold(column_search& search);
void choose_marks(column_search& search);

}  // namespace lockmark::trace
