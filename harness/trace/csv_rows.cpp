// Reads a trace in CSV. libcsv splits the records; this file finds the separator and the header.
#include <csv.h>
#include <fmt/format.h>

#include <algorithm>
#include <new>
#include <vector>

#include "harness/trace/rows.hpp"

namespace lockmark::trace {
namespace {

constexpr std::string_view separators = ",;\t|";
constexpr std::uint64_t max_title_lines = 100;

// Splits lines into records. A quoted field may continue on the next line.
class record_splitter {
 public:
  explicit record_splitter(char separator) {
    csv_init(&parser_, CSV_REPALL_NL);
    csv_set_delim(&parser_, static_cast<unsigned char>(separator));
    // By default, libcsv also trims tabs, which would swallow that separator.
    csv_set_space_func(&parser_, [](unsigned char c) { return c == ' ' ? 1 : 0; });
  }
  ~record_splitter() { csv_free(&parser_); }
  record_splitter(const record_splitter&) = delete;
  record_splitter& operator=(const record_splitter&) = delete;
  record_splitter(record_splitter&&) = delete;
  record_splitter& operator=(record_splitter&&) = delete;

  // Returns true if the line completes a record.
  bool add(std::string_view line) {
    if (std::exchange(complete_, false)) fields_.clear();
    for (const std::string_view bytes : {line, std::string_view{"\n"}}) {
      if (csv_parse(&parser_, bytes.data(), bytes.size(), on_field, on_record, this) !=
          bytes.size())
        throw std::bad_alloc();
    }
    return complete_;
  }

  const std::vector<std::string>& fields() const { return fields_; }

 private:
  static void on_field(void* text, std::size_t size, void* self) {
    std::string& field = static_cast<record_splitter*>(self)->fields_.emplace_back();
    if (size > 0) field.assign(static_cast<const char*>(text), size);
  }
  static void on_record(int /*terminator*/, void* self) {
    static_cast<record_splitter*>(self)->complete_ = true;
  }

  csv_parser parser_{};
  std::vector<std::string> fields_;
  bool complete_ = false;
};

struct csv_layout {
  char separator = ',';
  columns names;
  std::vector<std::string> header;  // empty if the file has none
  std::size_t fields = 0;
};

std::vector<std::string> split_line(std::string_view line, char separator) {
  record_splitter splitter(separator);
  return splitter.add(line) ? splitter.fields() : std::vector<std::string>{};
}

std::optional<csv_layout> layout_from_header(std::string_view line) {
  for (const char separator : separators) {
    std::vector<std::string> fields = split_line(line, separator);
    columns names = match_columns(fields);
    const std::size_t count = fields.size();
    if (names.is_complete())
      return csv_layout{.separator = separator,
                        .names = std::move(names),
                        .header = std::move(fields),
                        .fields = count};
  }
  return std::nullopt;
}

// Without a header, the columns are the time, the key and optionally the hold time. The comma is
// tried last, because it may be a decimal mark.
std::optional<csv_layout> layout_from_data(std::string_view line) {
  for (const char separator : std::string_view{";\t|,"}) {
    const std::vector<std::string> fields = split_line(line, separator);
    if (fields.size() < 2 || fields.size() > 3 || fields[1].empty() || !parse_time(fields[0], {}))
      continue;
    const auto nth = [](std::size_t index) { return column{.index = index, .unit = {}}; };
    return csv_layout{.separator = separator,
                      .names = {.time = nth(0), .key = nth(1), .hold = nth(2), .ambiguity = {}},
                      .header = {},
                      .fields = fields.size()};
  }
  return std::nullopt;
}

// Leaves the header in `line`, or the first row if there is no header.
csv_layout find_layout(line_reader& lines, std::string& line) {
  const std::uint64_t first = lines.number();
  if (auto layout = layout_from_data(line)) return std::move(*layout);
  const std::string first_text = line;
  for (bool more = true; more && lines.number() - first < max_title_lines;
       more = lines.next(line)) {
    auto layout = layout_from_header(line);
    if (!layout) continue;
    if (!layout->names.ambiguity.empty()) lines.fail(lines.number(), layout->names.ambiguity);
    return std::move(*layout);
  }
  lines.fail(
      first,
      fmt::format("found no header with a time and a key column in {} or the lines after it; {}",
                  config::in_quotes(first_text), column_help));
}

// Joined exports repeat the header, and spreadsheets write empty rows as separators only.
bool is_filler(const std::vector<std::string>& fields, const csv_layout& layout) {
  return fields == layout.header || std::ranges::all_of(fields, &std::string::empty);
}

void parse_record(const line_reader& lines, std::uint64_t line,
                  const std::vector<std::string>& fields, const csv_layout& layout,
                  row_parser& parser) {
  if (is_filler(fields, layout)) return;
  const auto field = [&](const std::optional<column>& c) {
    return c && c->index < fields.size() ? std::string_view{fields[c->index]} : std::string_view{};
  };
  const row_text text{.line = line,
                      .time = field(layout.names.time),
                      .key = field(layout.names.key),
                      .hold = field(layout.names.hold)};
  const bool has_extra = fields.size() > layout.fields && !fields[layout.fields].empty();
  if (fields.front().starts_with('#') && !parse_time(text.time, {})) return;
  if (has_extra) {
    lines.fail(
        line,
        fmt::format(
            "has {} fields instead of {}; put quotes around values that contain the separator",
            fields.size(), layout.fields));
  }
  parser.parse(text, layout.names, layout.separator == ',');
}

}  // namespace

void read_csv_rows(line_reader& lines, std::string first, row_parser& parser) {
  std::string line = std::move(first);
  const csv_layout layout = find_layout(lines, line);
  record_splitter splitter(layout.separator);
  std::uint64_t started = 0;  // the first line of an incomplete record
  std::size_t pending = 0;
  for (bool more = true; more; more = lines.next(line)) {
    if (started == 0) started = lines.number();
    pending += line.size() + 1;
    if (splitter.add(line)) {
      parse_record(lines, started, splitter.fields(), layout, parser);
      started = pending = 0;
    } else if (pending > line_reader::max_line_bytes) {
      break;
    }
  }
  if (started != 0) lines.fail(started, "a quoted value starts here and is never closed");
}

}  // namespace lockmark::trace
