// Reads the records of a trace in JSON: one value per line, or documents that span lines.
#include <algorithm>
#include <cstdint>
#include <deque>
#include <iterator>
#include <nlohmann/json.hpp>
#include <string>
#include <unordered_map>
#include <vector>

#include "harness/base/strings.hpp"
#include "harness/job/trace/display.hpp"
#include "harness/job/trace/records.hpp"
#include "harness/job/trace/vocabulary.hpp"

namespace lockmark::trace {
namespace {

constexpr std::size_t max_json_depth = 200;
// Objects whose names are data, such as user ids, would otherwise add columns without limit.
constexpr std::size_t max_json_columns = 1000;
constexpr std::size_t max_path_bytes = 1000;
constexpr std::size_t max_record_bytes = std::size_t{16} << 20U;

column_name name_of_path(std::string_view path) {
  column_name name;
  for (const std::string_view part : split(path.substr(1), '\0')) {
    const std::string shown = displayable(part);
    name.plain += name.spelled.empty() ? shown : "." + shown;
    append_spelled(name.spelled, shown);
  }
  return name;
}

// Turns the events of a JSON parser into records, without building a document in memory.
//
// Nested fields get dotted names. A list of {key, value} pairs, as in OTLP and Jaeger, counts as an
// object. The objects in a top-level array, or in a known list such as "spans", are the records.
class json_flattener {
 public:
  using json = nlohmann::json;

  // Both arguments must outlive this.
  json_flattener(reading& file, const record_sink& sink) : file_(&file), sink_(&sink) {}

  // Discards an incomplete value.
  void reset();
  // The name of the innermost list that had records. Empty for a top-level array or none.
  const std::string& list_name() const { return list_name_; }

  // The SAX interface of nlohmann::json. Numbers stay text, so that they keep every digit.
  bool null() { return scalar(""); }
  bool boolean(bool value) { return scalar(value ? "true" : "false"); }
  bool number_integer(json::number_integer_t value) { return scalar(std::to_string(value)); }
  bool number_unsigned(json::number_unsigned_t value) { return scalar(std::to_string(value)); }
  bool number_float(json::number_float_t /*value*/, const std::string& text) {
    return scalar(text);
  }
  bool string(std::string& text) { return scalar(text); }
  static bool binary(json::binary_t& /*value*/) { return false; }
  bool start_object(std::size_t size);
  bool end_object();
  bool start_array(std::size_t size);
  bool end_array();
  bool key(std::string& name);
  static bool parse_error(std::size_t /*position*/, const std::string& /*token*/,
                          const json::exception& /*error*/) {
    return false;
  }

 private:
  enum class kind : std::uint8_t {
    record_list,
    record,
    object,
    list,
    pair,        // an object in a list
    pair_value,  // such as {"stringValue": "a"}
    ignored
  };

  struct level {
    kind is = kind::ignored;
    std::size_t name_start = 0;  // in path_: where the names of the enclosing record start
    std::size_t path_size = 0;   // of path_ when the level was opened
    std::size_t scalars = 0;     // in a list
    bool has_records = false;
  };

  bool open(kind is);
  bool scalar(std::string_view text);
  bool lists_records() const;
  bool has_time() const;
  void add_field(std::string_view text);
  std::optional<std::size_t> add_column(std::string_view path);

  reading* file_;
  const record_sink* sink_;
  std::vector<level> levels_;
  std::deque<record> records_;  // those up to open_records_ are being filled
  std::size_t open_records_ = 0;
  std::string path_;  // each name is preceded by a null character
  std::string member_;
  std::string pair_key_;
  std::string value_;  // of a pair, or the only value of a list
  std::string list_name_;
  std::string lookup_;
  std::unordered_map<std::string, std::size_t> columns_;  // by path
};

void json_flattener::reset() {
  levels_.clear();
  path_.clear();
  open_records_ = 0;
}

bool json_flattener::open(kind is) {
  const bool restarts = is == kind::record || levels_.empty();
  levels_.push_back({.is = is,
                     .name_start = restarts ? path_.size() : levels_.back().name_start,
                     .path_size = path_.size()});
  return levels_.size() <= max_json_depth;
}

bool json_flattener::start_object(std::size_t /*size*/) {
  switch (levels_.empty() ? kind::record_list : levels_.back().is) {
    case kind::record_list:
      if (open_records_ == records_.size()) records_.emplace_back();
      records_[open_records_].clear();
      records_[open_records_++].line = file_->lines.number();
      return open(kind::record);
    case kind::record:
    case kind::object: return open(kind::object);
    case kind::list:
      pair_key_.clear();
      value_.clear();
      return open(kind::pair);
    case kind::pair: return open(member_ == "value" ? kind::pair_value : kind::ignored);
    default: return open(kind::ignored);
  }
}

bool json_flattener::end_object() {
  const level closed = levels_.back();
  path_.resize(closed.path_size);
  if (closed.is == kind::pair && !pair_key_.empty()) {
    (path_ += '\0') += pair_key_;
    add_field(value_);
    path_.resize(closed.path_size);
  } else if (closed.is == kind::record) {
    if (!closed.has_records || has_time()) (*sink_)(records_[open_records_ - 1]);
    --open_records_;
  }
  levels_.pop_back();
  return true;
}

bool json_flattener::has_time() const {
  return std::ranges::any_of(records_[open_records_ - 1].fields(), [this](const record::field& f) {
    const auto match = match_name(file_->shape.columns[f.column].plain, role::time);
    return match && !match->is_nested();
  });
}

// A record with a time is a log entry or a span, and its lists are only details.
bool json_flattener::lists_records() const {
  const word_list words(std::string_view{path_}.substr(path_.rfind('\0')));
  const bool is_outermost = open_records_ == 1 && levels_.front().is == kind::record;
  return (words.ends_with(" spans records ") ||
          (words.has(" resource scope ") && words.has(" logs ")) ||
          (is_outermost && words.ends_with(" data hits results events rows items requests logs "
                                           "traces batches entries "))) &&
         !has_time();
}

bool json_flattener::start_array(std::size_t /*size*/) {
  const kind parent = levels_.empty() ? kind::record_list : levels_.back().is;
  if (parent == kind::record_list) return open(kind::record_list);
  if (parent != kind::record && parent != kind::object) return open(kind::ignored);
  if (!lists_records()) return open(kind::list);
  list_name_ = displayable(std::string_view{path_}.substr(path_.rfind('\0') + 1), 60);
  for (level& enclosing : levels_) enclosing.has_records = true;
  return open(kind::record_list);
}

bool json_flattener::end_array() {
  // Elasticsearch wraps single values in lists.
  if (levels_.back().is == kind::list && levels_.back().scalars == 1) add_field(value_);
  levels_.pop_back();
  return true;
}

bool json_flattener::key(std::string& name) {
  const level& current = levels_.back();
  if (current.is == kind::record || current.is == kind::object) {
    path_.resize(current.path_size);
    (path_ += '\0') += name;
  } else if (current.is == kind::pair) {
    member_ = lower_case(name);
  }
  return true;
}

bool json_flattener::scalar(std::string_view text) {
  if (levels_.empty()) return false;
  switch (levels_.back().is) {
    case kind::record:
    case kind::object: add_field(text); break;
    case kind::list: ++levels_.back().scalars; [[fallthrough]];
    case kind::pair_value: value_ = text; break;
    case kind::pair:
      if (member_ == "key") pair_key_ = text;
      if (member_ == "value") value_ = text;
      break;
    case kind::record_list:
      if (open_records_ == 0) file_->skip("not a JSON object", file_->lines.number());
      break;
    case kind::ignored: break;
  }
  return true;
}

void json_flattener::add_field(std::string_view text) {
  lookup_.assign(path_, levels_.back().name_start);
  const auto known = columns_.find(lookup_);
  const auto column = known != columns_.end() ? known->second : add_column(lookup_);
  if (!column) return;
  record& current = records_[open_records_ - 1];
  current.add(*column, text);
  if (current.bytes() > max_record_bytes)
    file_->lines.fail(current.line, "the object is larger than 16 MiB");
}

// {"a.b": 1} and {"a": {"b": 1}} are the same column.
std::optional<std::size_t> json_flattener::add_column(std::string_view path) {
  if (path.size() > max_path_bytes) return std::nullopt;
  column_name name = name_of_path(path);
  const auto is_mapped = [&](role r) {
    const auto& choice = file_->given.columns[r];
    return choice && choice->name.plain == name.plain;
  };
  const bool is_full = columns_.size() >= max_json_columns;
  if (name.plain.empty() || (is_full && std::ranges::none_of(all_roles, is_mapped)))
    return std::nullopt;
  std::vector<column_name>& all = file_->shape.columns;
  const auto column = static_cast<std::size_t>(
      std::ranges::find(all, name.plain, &column_name::plain) - all.begin());
  if (column == all.size()) all.push_back(std::move(name));
  if (!is_full) columns_.emplace(path, column);
  return column;
}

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
