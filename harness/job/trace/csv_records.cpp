// Reads the records of a trace in CSV.
#include <csv.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "harness/base/strings.hpp"
#include "harness/job/trace/display.hpp"
#include "harness/job/trace/mapping.hpp"
#include "harness/job/trace/records.hpp"
#include "harness/job/trace/values.hpp"
#include "harness/job/trace/vocabulary.hpp"

namespace lockmark::trace {
namespace {

std::string with_doubled_quotes(std::string_view line) {
  std::string text;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const std::string_view pair = line.substr(i, 2);
    if (pair == "\\\"" || pair == "\\\\") {
      text.append(line[++i] == '"' ? "\"\"" : pair);
    } else {
      text += line[i];
    }
  }
  return text;
}

// Collects the fields of one record with libcsv.
class csv_fields {
 public:
  enum class state : std::uint8_t { complete, in_quotes, broken };

  // `expected` is the usual number of fields in a record, or 0 if that is unknown.
  csv_fields(char separator, std::size_t expected) : separator_(separator), expected_(expected) {}
  ~csv_fields() { csv_free(&parser_); }
  csv_fields(const csv_fields&) = delete;
  csv_fields& operator=(const csv_fields&) = delete;

  // Starts a record. If it is on a single line, it may also escape quotes with a backslash, or have
  // stray quotes, provided that all its fields are found.
  state start(std::string_view line) {
    if (!line.contains('"')) return split_unquoted(line);
    is_reusable_ = parse(line, true) == state::complete;
    if (is_reusable_) return state::complete;
    const auto fits = [this](state s) {
      return s == state::complete && (expected_ == 0 || record_.fields().size() == expected_);
    };
    if (fits(parse(with_doubled_quotes(line), true)) || fits(parse(line, false)))
      return state::complete;
    return parse(line, true);
  }

  // Continues a record whose last line ended in quotes.
  state add(std::string_view line) {
    const auto on_field = [](void* text, std::size_t size, void* self) {
      record& r = static_cast<csv_fields*>(self)->record_;
      r.add(r.fields().size(), {static_cast<const char*>(text), size});
    };
    const auto on_record = [](int /*terminator*/, void* self) {
      static_cast<csv_fields*>(self)->state_ = state::complete;
    };
    state_ = state::in_quotes;
    for (const std::string_view bytes : {line, std::string_view{"\n"}}) {
      if (csv_parse(&parser_, bytes.data(), bytes.size(), on_field, on_record, this) !=
          bytes.size())
        return state::broken;
    }
    return state_;
  }

  record& fields() { return record_; }

 private:
  // libcsv would make a large trace without quotes take 30% longer to read.
  state split_unquoted(std::string_view line) {
    record_.clear();
    for (std::size_t column = 0;; ++column) {
      const std::size_t end = line.find(separator_);
      record_.add(column, trimmed(line.substr(0, end), " "));
      if (end == std::string_view::npos) return state::complete;
      line.remove_prefix(end + 1);
    }
  }

  state parse(std::string_view line, bool is_strict) {
    record_.clear();
    if (std::exchange(is_reusable_, false) && is_strict) return add(line);
    csv_free(&parser_);
    csv_init(&parser_, is_strict ? CSV_REPALL_NL | CSV_STRICT : CSV_REPALL_NL);
    csv_set_delim(&parser_, static_cast<unsigned char>(separator_));
    // By default, libcsv also trims tabs, which would swallow that separator.
    csv_set_space_func(&parser_, [](unsigned char c) { return c == ' ' ? 1 : 0; });
    return add(line);
  }

  char separator_;
  std::size_t expected_;
  csv_parser parser_{};
  bool is_reusable_ = false;  // the parser is strict and between records
  record record_;
  state state_ = state::complete;
};

using text_fields = std::vector<std::string>;

// The fields of a single line. Empty if a quote is not closed.
text_fields split_csv_line(std::string_view line, char separator) {
  csv_fields parser(separator, 0);
  if (parser.start(line) != csv_fields::state::complete) return {};
  const record& r = parser.fields();
  const auto text = [&r](const record::field& f) { return std::string(r.text(f)); };
  return r.fields() | std::views::transform(text) | std::ranges::to<std::vector>();
}

// An empty line, an empty row of a spreadsheet, or a border in the output of psql or mysql.
bool is_filler_line(std::string_view line) {
  return line.find_first_not_of(" \t,;|+-\"") == std::string_view::npos &&
         std::ranges::count(line, '"') % 2 == 0;
}

struct csv_layout {
  char separator = ',';
  std::size_t title_lines = 0;  // before the header, or before the first row if there is none
  bool has_header = true;
  text_fields first;  // the fields of the header or the first row
};

bool has_time_value(const text_fields& fields) {
  return std::ranges::any_of(fields, [](const std::string& f) { return bool{parse_time(f, {})}; });
}

bool names_role(const text_fields& fields, role r, const mapping& given) {
  return std::ranges::any_of(fields, [&](const std::string& field) {
    const auto& choice = given.columns[r];
    if (choice && given.names(r)) return lower_case(field) == lower_case(choice->name.plain);
    const auto match = match_name(field, r);
    return match && !match->is_nested();
  });
}

// Finds the separator and the header in the first lines of the file.
class layout_search {
 public:
  layout_search(const std::vector<std::string>& head, const mapping& given)
      : head_(&head), given_(&given) {}

  std::optional<csv_layout> find() const {
    // The comma is tried last in rows, because it may be a decimal mark.
    constexpr std::string_view in_rows = ";\t|,";
    constexpr std::string_view in_headers = ",;\t|";
    if (auto found = first(in_rows, &layout_search::is_plain_first_row, false)) return found;
    if (auto found = first(in_headers, &layout_search::is_known_header, true)) return found;
    if (auto found = first(in_headers, &layout_search::is_other_header, true)) return found;
    return first(in_rows, &layout_search::is_row, false);
  }

 private:
  using test = bool (layout_search::*)(const csv_layout&) const;

  std::optional<csv_layout> first(std::string_view separators, test fits, bool has_header) const {
    for (std::size_t n = 0; n < head_->size(); ++n) {
      for (const char separator : separators) {
        csv_layout layout{.separator = separator,
                          .title_lines = n,
                          .has_header = has_header,
                          .first = split_csv_line((*head_)[n], separator)};
        if (layout.first.size() >= 2 && (this->*fits)(layout)) return layout;
      }
    }
    return std::nullopt;
  }

  std::optional<text_fields> row_after(const csv_layout& layout) const {
    for (std::size_t n = layout.title_lines + 1; n < head_->size(); ++n) {
      if (!is_filler_line((*head_)[n])) return split_csv_line((*head_)[n], layout.separator);
    }
    return std::nullopt;
  }

  std::span<const std::string> titles(const csv_layout& layout) const {
    return std::span{*head_}.first(layout.title_lines);
  }

  // The time, the key and optionally the hold time.
  bool is_plain_first_row(const csv_layout& layout) const {
    return layout.first.size() <= 3 && !layout.first[1].empty() &&
           std::ranges::all_of(titles(layout), is_filler_line) && parse_time(layout.first[0], {});
  }

  bool is_known_header(const csv_layout& layout) const {
    return names_role(layout.first, role::key, *given_) &&
           (names_role(layout.first, role::time, *given_) ||
            names_role(layout.first, role::start, *given_)) &&
           !parse_time(layout.first[0], {});
  }

  bool is_other_header(const csv_layout& layout) const {
    const auto is_row_like = [&](const text_fields& fields) {
      return fields.size() == layout.first.size() && has_time_value(fields);
    };
    const auto is_title_row_like = [&](const std::string& line) {
      return is_row_like(split_csv_line(line, layout.separator));
    };
    const auto named = std::ranges::count_if(layout.first, [](auto& f) { return !f.empty(); });
    const auto next = row_after(layout);
    return named >= 2 && !has_time_value(layout.first) && next && is_row_like(*next) &&
           std::ranges::count_if(titles(layout), is_title_row_like) < 2;
  }

  bool is_row(const csv_layout& layout) const {
    const auto next = row_after(layout);
    return has_time_value(layout.first) && (!next || next->size() == layout.first.size());
  }

  const std::vector<std::string>* head_;
  const mapping* given_;
};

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
        parser_(layout_.separator, layout_.first.size()) {}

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
  using state = csv_fields::state;

  void read_record(std::string& line) {
    line_reader& lines = file_->lines;
    const std::uint64_t first = lines.number();
    const bool is_comment = line.starts_with('#');
    state now = parser_.start(line);
    if (now != state::complete && (is_comment || !lines.line_ended())) {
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
      now = parser_.add(line);
    }
    if (now == state::broken)
      lines.fail(first, "the quotes do not match; write a quote inside a value as \"\"");
    parser_.fields().line = first;
    pass_on(parser_.fields(), is_comment);
  }

  // A stray quote must not swallow the rows after it. The last line of a value is followed by only
  // the remaining fields, so it does not have a time where rows have one.
  bool resembles_row(std::string line) {
    std::erase(line, '"');
    const auto fields = split_csv_line(line, layout_.separator);
    if (fields.size() != layout_.first.size()) return false;
    const std::size_t complete = parser_.fields().fields().size();
    for (std::size_t i = 0; i < std::min(complete, fields.size()); ++i) {
      if (parse_time(fields[i], {}) && parse_time(parser_.fields()[i], {})) return true;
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
  csv_fields parser_;
  std::uint64_t full_rows_ = 0;
  std::uint64_t short_rows_ = 0;
  std::size_t shortest_last_field_ = SIZE_MAX;
};

}  // namespace

void read_csv_records(reading& file, const std::vector<std::string>& head,
                      const record_sink& sink) {
  auto layout = layout_search(head, file.given).find();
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
