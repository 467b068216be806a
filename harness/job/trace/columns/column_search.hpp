// The state that the steps of plan_columns share. Each step always makes its best choice, and
// records a doubt if the choice is a guess. The choices then become the suggested mapping.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/job/trace/columns/columns.hpp"
#include "harness/job/trace/records.hpp"
#include "harness/job/trace/vocabulary.hpp"

namespace lockmark::trace {

struct column_profile {
  std::size_t filled = 0;
  std::size_t distinct = 0;
  // The number of values of each kind. A value can be of several kinds.
  std::size_t numbers = 0;
  std::size_t durations = 0;  // with a unit, as in "5ms"
  std::size_t times = 0;      // anything that parse_time accepts
  std::size_t dated = 0;      // times that are not offsets
  std::size_t compact = 0;    // dates such as 20260301093000, which do not count as numbers
  std::size_t sentences = 0;
  std::size_t acquires = 0;
  std::size_t releases = 0;
  std::size_t failures = 0;
  std::size_t other_steps = 0;
  std::string_view first;   // value
  long double largest = 0;  // number
  long double smallest = 0;

  bool mostly(std::size_t count) const { return count * 2 > filled; }
  bool has_both_events() const { return acquires > 0 && releases > 0; }
};

// The first records of a trace, which must outlive it, and the kinds of values in each column.
class sample {
 public:
  sample(const std::vector<record>& records, std::size_t columns);

  // Drops the other records, unless none would remain.
  void keep(const std::function<bool(const record&)>& is_kept);

  const std::vector<const record*>& records() const { return records_; }
  const column_profile& operator[](std::size_t column) const { return profiles_[column]; }
  bool occur_together(std::size_t a, std::size_t b) const;

 private:
  void profile();

  std::vector<const record*> records_;
  std::vector<column_profile> profiles_;
};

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
