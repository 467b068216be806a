#include "harness/job/trace/json_flattener.hpp"

#include <algorithm>

#include "harness/base/strings.hpp"
#include "harness/job/trace/display.hpp"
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

}  // namespace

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

}  // namespace lockmark::trace
