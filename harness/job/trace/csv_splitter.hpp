// Splits the lines of a CSV file into fields.
#pragma once

#include <csv.h>

#include <cstdint>
#include <string_view>

#include "harness/job/trace/records.hpp"

namespace lockmark::trace {

class csv_splitter {
 public:
  enum class state : std::uint8_t { complete, in_quotes, broken };

  // `fields` is the usual number of fields in a record, or 0 if that is unknown.
  csv_splitter(char separator, std::size_t fields) : separator_(separator), expected_(fields) {}
  ~csv_splitter() { csv_free(&parser_); }
  csv_splitter(const csv_splitter&) = delete;
  csv_splitter& operator=(const csv_splitter&) = delete;
  csv_splitter(csv_splitter&&) = delete;
  csv_splitter& operator=(csv_splitter&&) = delete;

  // Starts a record, or continues it if the last line ended in quotes. A record on a single line
  // may also escape quotes with a backslash, or have stray quotes, if all its fields are found.
  state add(std::string_view line);

  // Discards an incomplete record.
  void reset() { state_ = state::complete; }

  record& fields() { return record_; }

 private:
  state split_line(std::string_view line);
  state start(std::string_view line, bool is_strict);
  state feed(std::string_view line);

  char separator_;
  std::size_t expected_;
  csv_parser parser_{};
  bool is_reusable_ = false;  // the parser is strict and between records
  record record_;
  state state_ = state::complete;
};

}  // namespace lockmark::trace
