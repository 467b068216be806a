// Finds the separator and the header of a CSV file.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/job/trace/mapping.hpp"

namespace lockmark::trace {

struct csv_layout {
  char separator = ',';
  std::size_t title_lines = 0;  // before the header, or before the first row if there is none
  bool has_header = true;
  std::vector<std::string> first;  // the fields of the header or the first row
};

// `head` has the first lines of the file. Returns nothing if they contain no table.
std::optional<csv_layout> find_csv_layout(const std::vector<std::string>& head,
                                          const mapping& given);

// An empty line, an empty row of a spreadsheet, or a border in the output of psql or mysql.
bool is_filler_line(std::string_view line);

// The fields of a single line. Empty if a quote is not closed.
std::vector<std::string> split_csv_line(std::string_view line, char separator);

}  // namespace lockmark::trace
