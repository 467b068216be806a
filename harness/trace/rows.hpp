// Reads the rows of a trace in CSV or JSON Lines, one at a time.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "harness/trace/columns.hpp"
#include "harness/trace/input.hpp"
#include "harness/trace/values.hpp"

namespace lockmark::trace {

struct row {
  std::uint64_t line = 0;
  std::int64_t time_ns = 0;
  std::string_view key;  // valid only during the call that receives the row
  std::optional<duration> hold;
};

using row_sink = std::function<void(const row&)>;

// Detects the format. Throws usage_error with the line and the cause.
void read_rows(line_reader& lines, const row_sink& sink);

// The text of one row's fields.
struct row_text {
  std::uint64_t line = 0;
  std::string_view time;
  std::string_view key;
  std::string_view hold;  // may be empty
};

// Converts fields to rows, and checks that all times have the same origin.
class row_parser {
 public:
  // Both arguments must outlive this.
  row_parser(const line_reader& lines, const row_sink& sink) : lines_(&lines), sink_(&sink) {}

  void parse(const row_text& text, const columns& names, bool comma_may_group);

 private:
  const line_reader* lines_;
  const row_sink* sink_;
  std::optional<timestamp::origin> origin_;
  std::uint64_t first_line_ = 0;
};

// Each continues from `first`, the first line that is not blank.
void read_csv_rows(line_reader& lines, std::string first, row_parser& parser);
void read_json_rows(line_reader& lines, std::string first, row_parser& parser);

}  // namespace lockmark::trace
