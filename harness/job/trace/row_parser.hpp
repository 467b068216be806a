// Converts records to rows according to a plan of the columns.
#pragma once

#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "harness/job/trace/columns/columns.hpp"
#include "harness/job/trace/rows.hpp"
#include "harness/job/trace/values.hpp"
#include "harness/job/trace/vocabulary.hpp"

namespace lockmark::trace {

inline constexpr std::string_view no_key_reason = "no key";

class row_parser {
 public:
  // `file` and `sink` must outlive this.
  row_parser(reading& file, column_plan plan, const row_sink& sink)
      : file_(&file), plan_(std::move(plan)), sink_(&sink) {}

  // Passes on the row or counts it as skipped. Throws usage_error.
  void parse(const record& r);
  // Describes the columns in file.read_as.
  void finish();

 private:
  struct cell {
    std::string_view text;
    number_format format;
  };

  cell cell_of(const record& r, role of) const;
  event_kind kind_of(std::string_view value);
  // These return why the record is skipped, or an empty reason.
  std::expected<std::string_view, config::problem> read_row(const record& r, row& to);
  std::expected<std::string_view, config::problem> read_hold(const record& r, row& to);
  std::string_view read_event(const record& r, row& to);

  std::expected<std::int64_t, config::problem> read_time(const record& r, role of);
  void watch_events(const record& r);
  void watch_new_columns(const record& r);
  std::string describe(role of) const;

  reading* file_;
  column_plan plan_;
  const row_sink* sink_;
  std::optional<timestamp::origin> origin_;
  std::uint64_t origin_line_ = 0;
  std::int64_t last_time_of_day_ns_ = -1;
  std::int64_t days_ = 0;  // that have passed in a file without dates
  bool passes_midnight_ = false;
  by_role<std::string> examples_;  // the first value
  std::unordered_map<std::string, event_kind> kinds_;
  std::vector<event_kind> sides_;  // for each column in plan_.one_sided
  std::uint64_t rows_ = 0;
  std::vector<bool> is_seen_;  // by column
  std::uint64_t failures_ = 0;
};

}  // namespace lockmark::trace
