// The first records of a trace, and what kind of values each of their columns has.
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "harness/job/trace/records.hpp"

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

// The records must outlive the sample.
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

}  // namespace lockmark::trace
