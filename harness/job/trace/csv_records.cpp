// Reads the records of a trace in CSV.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "harness/job/trace/csv_layout.hpp"
#include "harness/job/trace/csv_splitter.hpp"
#include "harness/job/trace/display.hpp"
#include "harness/job/trace/records.hpp"
#include "harness/job/trace/values.hpp"

namespace lockmark::trace {
namespace {

std::string describe_layout(const csv_layout& layout) {
  const std::map<char, std::string_view> separators{
      {',', ""}, {';', " with semicolons"}, {'\t', " with tabs"}, {'|', " with vertical bars"}};
  return fmt::format("CSV{}{}", separators.at(layout.separator),
                     layout.has_header ? "" : ", without a header");
}

// A column without a unique name is known by its number.
std::vector<column_name> name_csv_columns(const csv_layout& layout) {
  std::map<std::string, int> uses;
  for (const std::string& name : layout.first) ++uses[displayable(name)];
  std::vector<column_name> columns(layout.first.size());
  for (std::size_t i = 0; i < columns.size(); ++i) {
    if (layout.has_header) columns[i].plain = displayable(layout.first[i]);
    if (columns[i].plain.empty() || uses[columns[i].plain] > 1) {
      columns[i].spelled = std::to_string(i + 1);
    } else {
      append_spelled(columns[i].spelled, columns[i].plain);
    }
  }
  return columns;
}

class csv_reader {
 public:
  csv_reader(reading& file, csv_layout layout, const record_sink& sink)
      : file_(&file),
        layout_(std::move(layout)),
        sink_(&sink),
        splitter_(layout_.separator, layout_.first.size()) {}

  void read() {
    line_reader& lines = file_->lines;
    for (std::string line; lines.next(line);) {
      if (is_filler_line(line)) continue;
      const std::uint64_t number = lines.number();
      if (number <= layout_.title_lines) {
        file_->skip("text above the table", number);
      } else if (number > layout_.title_lines + 1 || !layout_.has_header) {
        read_record(line);
      }
    }
  }

 private:
  using state = csv_splitter::state;

  void read_record(std::string& line) {
    line_reader& lines = file_->lines;
    const std::uint64_t first = lines.number();
    const bool is_comment = line.starts_with('#');
    state now = splitter_.add(line);
    if (now != state::complete && (is_comment || !lines.line_ended())) {
      splitter_.reset();
      file_->skip(is_comment ? comment_reason : cut_off_reason, first);
      return;
    }
    for (std::size_t bytes = 0; now == state::in_quotes; bytes += line.size() + 1) {
      if (bytes > line_reader::max_line_bytes || !lines.next(line))
        lines.fail(first, "a quoted value starts here and is never closed");
      if (resembles_row(line)) {
        lines.fail(first, fmt::format("a quoted value starts here and is never closed before the "
                                      "row in line {}; write a quote inside a value as \"\"",
                                      lines.number()));
      }
      now = splitter_.add(line);
    }
    if (now == state::broken)
      lines.fail(first, "the quotes do not match; write a quote inside a value as \"\"");
    splitter_.fields().line = first;
    pass_on(splitter_.fields(), is_comment);
  }

  // A stray quote must not swallow the rows after it. The last line of a value is followed by only
  // the remaining fields, so it does not have a time where rows have one.
  bool resembles_row(std::string line) {
    std::erase(line, '"');
    const auto fields = split_csv_line(line, layout_.separator);
    if (fields.size() != layout_.first.size()) return false;
    const std::size_t complete = splitter_.fields().fields().size();
    for (std::size_t i = 0; i < std::min(complete, fields.size()); ++i) {
      if (parse_time(fields[i], {}) && parse_time(splitter_.fields()[i], {})) return true;
    }
    return false;
  }

  bool repeats_header(const record& r) const {
    const auto text = [&r](const record::field& f) { return r.text(f); };
    return layout_.has_header && std::ranges::equal(r.fields(), layout_.first, {}, text);
  }

  void pass_on(record& r, bool is_comment) {
    const std::size_t expected = layout_.first.size();
    const bool is_short = r.fields().size() < expected;
    const bool has_extra = std::ranges::any_of(
        r.fields(), [&](const record::field& f) { return f.column >= expected && f.size > 0; });
    const bool is_last = !file_->lines.line_ended();
    if (repeats_header(r)) {
      file_->skip("a repeated header", r.line);
    } else if (has_extra && is_comment) {
      file_->skip(comment_reason, r.line);
    } else if (has_extra) {
      file_->lines.fail(r.line, fmt::format("has {} fields instead of {}; put quotes around values "
                                            "that contain the separator",
                                            r.fields().size(), expected));
    } else if (is_last && is_short && full_rows_ > 0 && short_rows_ == 0) {
      file_->skip(cut_off_reason, r.line);
    } else {
      if (is_last) r.excuse = cut_off_reason;
      if (is_short) r.excuse = "too few fields";
      if (is_comment) r.excuse = comment_reason;
      if (!is_comment) ++(is_short ? short_rows_ : full_rows_);
      if (!is_short) check_last_field(r, is_last);
      (*sink_)(r);
    }
  }

  // Many complete files lack the final line ending, so that alone is no reason for a warning.
  void check_last_field(const record& r, bool is_last) {
    constexpr std::uint64_t enough_rows = 5;
    const std::size_t size = r.fields().back().size;
    if (is_last && full_rows_ > enough_rows && size < shortest_last_field_) {
      file_->read_as.warnings.push_back(fmt::format(
          "line {} has no line ending and an unusually short last value; it may be incomplete",
          r.line));
    }
    shortest_last_field_ = std::min(shortest_last_field_, size);
  }

  reading* file_;
  csv_layout layout_;
  const record_sink* sink_;
  csv_splitter splitter_;
  std::uint64_t full_rows_ = 0;
  std::uint64_t short_rows_ = 0;
  std::size_t shortest_last_field_ = SIZE_MAX;
};

}  // namespace

void read_csv_records(reading& file, const std::vector<std::string>& head,
                      const record_sink& sink) {
  auto layout = find_csv_layout(head, file.given);
  if (!layout) {
    const auto first = std::ranges::find_if_not(head, is_filler_line);
    if (first == head.end()) file.lines.fail(1, "the file contains no requests");
    file.lines.fail(static_cast<std::uint64_t>(first - head.begin()) + 1,
                    fmt::format("found no header or row with a time and a key in {} or the lines "
                                "after it; a trace is CSV, JSON or the output of Redis MONITOR",
                                config::in_quotes(*first)));
  }
  file.read_as.format = describe_layout(*layout);
  file.shape = {.columns = name_csv_columns(*layout),
                .has_header = layout->has_header,
                .separator = layout->separator,
                .first_line = layout->title_lines + 1};
  csv_reader(file, std::move(*layout), sink).read();
}

}  // namespace lockmark::trace
