// The numbered notes below a table. Each note is printed once: messages that differ only in their
// numbers share a note, which shows the range of those numbers.
#pragma once

#include <string>
#include <vector>

#include "harness/base/messages/messages.hpp"
#include "harness/output/rows/row.hpp"

namespace lockmark::report {

// The latency of a row's grants, for a table in which one of its percentiles is "refused".
// `all`: the rows of the table, from which the note must tell it apart.
message grants_note(const row& r, const std::vector<row>& all);

class footnotes {
 public:
  explicit footnotes(language in) : in_(in) {}

  // Returns " [1,3]", or nothing if there are no messages.
  std::string mark(const std::vector<message>& messages);
  // The text of each note, in the order of their numbers.
  std::vector<std::string> all() const;
  // The same, each after its "[1] ".
  std::vector<std::string> numbered() const;

 private:
  language in_;
  std::vector<message_range> notes_;
};

}  // namespace lockmark::report
