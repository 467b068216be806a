#include "harness/job/trace/rows.hpp"

#include <algorithm>
#include <utility>

#include "harness/job/trace/columns/columns.hpp"
#include "harness/job/trace/monitor/monitor_rows.hpp"
#include "harness/job/trace/row_parser.hpp"
#include "harness/job/trace/values.hpp"
#include "harness/job/trace/vocabulary.hpp"

namespace lockmark::trace {
namespace {

// The first lines, of which the last may be incomplete.
std::vector<std::string> peek_lines(line_reader& lines) {
  constexpr std::size_t head_lines = 103;  // 100 title lines, a header, a border and a row
  constexpr std::size_t head_bytes = std::size_t{1} << 18U;
  std::vector<std::string> head;
  std::string_view text = lines.peek(head_bytes);
  while (!text.empty() && head.size() < head_lines) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    head.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(text.size(), end + (text.substr(end).starts_with("\r\n") ? 2 : 1)));
  }
  return head;
}

// Holds back the first records until they show what the columns mean.
class table_reader {
 public:
  table_reader(reading& file, const row_sink& sink) : file_(&file), sink_(&sink) {}

  void add(const record& r) {
    if (!is_selected(r)) {
      file_->skip("not selected by where", r.line);
    } else if (parser_) {
      parser_->parse(r);
    } else {
      // These records are held back, so they have not counted as requests yet.
      if (sampled_++ < sample_records) file_->lines.note_request();
      sample_bytes_ += r.bytes();
      sample_.push_back(r);
      if (sample_.size() < sample_records && sample_bytes_ < max_sample_bytes) return;
      if (has_key_column()) return start();
      drop_half_of_sample();
    }
  }

  void finish() {
    if (!parser_ && !sample_.empty()) start();
    if (parser_) parser_->finish();
    const auto& where = file_->given.columns[role::where];
    if (parser_ || !where || !file_->given.names(role::where) || where_) return;
    file_->lines.fail(file_->shape.first_line, "found no column " + where->name.spelled);
  }

 private:
  static constexpr std::size_t sample_records = 2000;
  static constexpr std::size_t max_sample_bytes = std::size_t{8} << 20U;

  bool is_selected(const record& r) {
    const auto& where = file_->given.columns[role::where];
    if (!where || where->name.plain.empty()) return true;
    if (!where_ && known_columns_ < file_->shape.columns.size()) {
      known_columns_ = file_->shape.columns.size();
      where_ = find_column(file_->shape, where->name);
    }
    return where_ && is_listed(r[*where_], file_->given.wanted);
  }

  // A log can have any number of unrelated entries before the first request.
  bool has_key_column() const {
    if (!file_->shape.is_json) return true;
    if (const auto& key = file_->given.columns[role::key])
      return find_column(file_->shape, key->name).has_value();
    return std::ranges::any_of(file_->shape.columns, [](const column_name& c) {
      const auto match = match_name(c.plain, role::key);
      return match && (!match->is_nested() || match->rank_of_last_part() < 2);
    });
  }

  void drop_half_of_sample() {
    const auto end = sample_.begin() + ((std::ssize(sample_) + 1) / 2);
    std::for_each(sample_.begin(), end, [this](const record& r) {
      file_->skip(no_key_reason, r.line);
      sample_bytes_ -= r.bytes();
    });
    sample_.erase(sample_.begin(), end);
  }

  void start() {
    parser_.emplace(*file_, plan_columns(*file_, sample_), *sink_);
    for (const record& r : std::exchange(sample_, {})) parser_->parse(r);
  }

  reading* file_;
  const row_sink* sink_;
  std::vector<record> sample_;
  std::size_t sample_bytes_ = 0;
  std::uint64_t sampled_ = 0;
  std::optional<std::size_t> where_;
  std::size_t known_columns_ = 0;
  std::optional<row_parser> parser_;
};

}  // namespace

void reading::skip(std::string_view reason, std::uint64_t line) {
  auto known = std::ranges::find(read_as.skipped, reason, &skipped_rows::reason);
  if (known == read_as.skipped.end())
    known = read_as.skipped.insert(known, {std::string{reason}, 0, line});
  ++known->count;
  known->first_line = std::min(known->first_line, line);
}

void read_rows(reading& file, const row_sink& sink) {
  const std::vector<std::string> head = peek_lines(file.lines);
  if (looks_like_monitor(head)) return read_monitor_rows(file, sink);
  table_reader table(file, sink);
  const record_sink add = [&table](const record& r) { table.add(r); };
  if (looks_like_json(head)) {
    read_json_records(file, head, add);
  } else {
    read_csv_records(file, head, add);
  }
  table.finish();
}

}  // namespace lockmark::trace
