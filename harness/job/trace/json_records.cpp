// Reads the records of a trace in JSON: one value per line, or documents that span lines.
#include <algorithm>
#include <iterator>

#include "harness/base/strings.hpp"
#include "harness/job/trace/json_flattener.hpp"
#include "harness/job/trace/records.hpp"

namespace lockmark::trace {
namespace {

// The characters of a line or of the whole file. An export often has all records on one line, so
// lines are not kept in memory.
class json_characters {
 public:
  class iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = char;
    using difference_type = std::ptrdiff_t;
    using pointer = const char*;
    using reference = char;

    explicit iterator(json_characters* source) : source_(source) {}
    char operator*() const { return source_->rest_.front(); }
    iterator& operator++() {
      source_->rest_.remove_prefix(1);
      return *this;
    }
    // Iterators are compared only with the end.
    bool operator==(const iterator& /*end*/) const { return !source_->has_more(); }

   private:
    json_characters* source_;
  };

  json_characters(line_reader& lines, bool spans_lines)
      : lines_(&lines), spans_lines_(spans_lines) {}

  // Moves to the next character that is not a space, and returns it. Returns nothing at the end.
  std::optional<char> find_value() {
    while (true) {
      rest_.remove_prefix(std::min(rest_.size(), rest_.find_first_not_of(" \t\n,")));
      if (!rest_.empty()) return rest_.front();
      if (!fetch()) return std::nullopt;
    }
  }

  void skip_line() {
    while (!lines_->line_ended() && fetch()) continue;
    rest_ = {};
  }

  bool parse(json_flattener& to) {
    return nlohmann::json::sax_parse(iterator{this}, iterator{this}, &to,
                                     nlohmann::json::input_format_t::json, false);
  }

  bool is_at_end() const { return is_at_end_; }

 private:
  bool has_more() {
    while (rest_.empty()) {
      if ((lines_->line_ended() && !spans_lines_) || !fetch()) return false;
    }
    return true;
  }

  bool fetch() {
    const auto piece = lines_->next_piece();
    rest_ = piece.value_or("");
    is_at_end_ = !piece;
    // The parser keeps a whole string in memory.
    const bool has_quote = rest_.find('"') != std::string_view::npos;
    bytes_since_quote_ = has_quote || lines_->line_ended() ? 0 : bytes_since_quote_ + rest_.size();
    if (bytes_since_quote_ > 16 * line_reader::max_line_bytes)
      lines_->fail(lines_->number(), "a value is longer than 16 MiB");
    return piece.has_value();
  }

  line_reader* lines_;
  bool spans_lines_;
  std::string_view rest_;
  std::size_t bytes_since_quote_ = 0;
  bool is_at_end_ = false;
};

std::string_view first_text_line(const std::vector<std::string>& head) {
  for (const std::string& line : head) {
    if (!trimmed(line).empty()) return trimmed(line);
  }
  return {};
}

bool starts_json_array(std::string_view line) {
  if (!line.starts_with('[')) return false;
  const std::string_view rest = trimmed(line.substr(1));
  return rest.empty() || rest.find_first_of("{[]") == 0;
}

// In JSON Lines, nearly every line that starts an object also ends it.
bool values_span_lines(const std::vector<std::string>& head) {
  const std::string_view first = first_text_line(head);
  if (starts_json_array(first)) return true;
  if (!first.starts_with('{') || first.ends_with('}')) return false;
  if (first.ends_with('{') || first.ends_with('[')) return true;
  return std::ranges::none_of(head, [](const std::string& line) {
    return line.starts_with('{') && trimmed(line).ends_with('}');
  });
}

}  // namespace

bool looks_like_json(const std::vector<std::string>& head) {
  const std::string_view first = first_text_line(head);
  if (first.starts_with('{') || starts_json_array(first)) return true;
  // A log may start with a banner. In CSV, the quotes of embedded JSON would be doubled.
  return std::ranges::any_of(head, [](const std::string& line) {
    return line.starts_with("{\"") && nlohmann::json::accept(line);
  });
}

void read_json_records(reading& file, const std::vector<std::string>& head,
                       const record_sink& sink) {
  const bool spans_lines = values_span_lines(head);
  file.shape.is_json = true;
  json_characters text(file.lines, spans_lines);
  json_flattener flattener(file, sink);
  while (const auto first = text.find_value()) {
    const bool is_value = *first == '{' || (*first == '[' && spans_lines);
    flattener.reset();
    if (is_value && text.parse(flattener)) continue;
    if (is_value && spans_lines) {
      file.lines.fail(file.lines.number(), text.is_at_end()
                                               ? "the JSON is incomplete; export the file again"
                                               : "the JSON is invalid here");
    }
    const std::string_view damage = text.is_at_end() ? cut_off_reason : "invalid JSON";
    file.skip(is_value ? damage : "not a JSON object", file.lines.number());
    text.skip_line();
  }
  file.read_as.format = spans_lines ? "JSON" : "JSON Lines";
  if (!flattener.list_name().empty())
    file.read_as.format = "JSON with records in " + flattener.list_name();
}

}  // namespace lockmark::trace
