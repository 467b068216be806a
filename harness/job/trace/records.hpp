// Splits a trace in CSV or JSON into records of named fields, without interpreting them.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "harness/job/trace/input.hpp"
#include "harness/job/trace/mapping.hpp"
#include "harness/job/trace/summary.hpp"

namespace lockmark::trace {

class record {
 public:
  struct field {
    std::size_t column = 0;
    std::size_t start = 0;
    std::size_t size = 0;
  };

  std::uint64_t line = 0;
  // If this is set and the record cannot be read, it is skipped for this reason instead of failing.
  std::string_view excuse;

  void clear() {
    text_.clear();
    fields_.clear();
    excuse = {};
  }

  void add(std::size_t column, std::string_view text) {
    fields_.push_back({.column = column, .start = text_.size(), .size = text.size()});
    text_ += text;
  }

  // Empty if the record has no such field.
  std::string_view operator[](std::size_t column) const {
    if (column < fields_.size() && fields_[column].column == column) return text(fields_[column]);
    for (const field& f : fields_) {
      if (f.column == column) return text(f);
    }
    return {};
  }

  const std::vector<field>& fields() const { return fields_; }
  std::string_view text(const field& f) const {
    return std::string_view{text_}.substr(f.start, f.size);
  }
  std::size_t bytes() const { return text_.size() + (fields_.size() * sizeof(field)); }

 private:
  std::string text_;
  std::vector<field> fields_;
};

struct table_shape {
  // In JSON, the list grows as new fields appear.
  std::vector<column_name> columns;
  bool is_json = false;
  bool has_header = true;
  char separator = 0;  // of CSV
  std::uint64_t first_line = 1;
};

// What the readers of all formats share.
struct reading {
  line_reader& lines;
  const mapping& given;
  interpretation& read_as;
  table_shape shape{};
  // The groups of rows that turned out not to be about locks, once the whole file was read.
  std::set<std::uint16_t> ignored_groups{};

  void skip(std::string_view reason, std::uint64_t line);
};

using record_sink = std::function<void(const record&)>;

// `head` has the first lines of the file, of which none has been read. Both throw usage_error.
void read_csv_records(reading& file, const std::vector<std::string>& head, const record_sink& sink);
void read_json_records(reading& file, const std::vector<std::string>& head,
                       const record_sink& sink);

bool looks_like_json(const std::vector<std::string>& head);

inline constexpr std::string_view cut_off_reason = "the last line is incomplete";
inline constexpr std::string_view comment_reason = "a comment";

}  // namespace lockmark::trace
