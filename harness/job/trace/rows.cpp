#include "harness/job/trace/rows.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "harness/job/trace/columns/columns.hpp"
#include "harness/job/trace/display.hpp"
#include "harness/job/trace/monitor/monitor_rows.hpp"
#include "harness/job/trace/values.hpp"
#include "harness/job/trace/vocabulary.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::trace {
namespace {

using config::problem;

constexpr std::string_view not_skipped;
constexpr std::string_view no_key_reason = "no key";
constexpr std::string_view negative_hold_reason = "a negative hold time";
constexpr std::int64_t day_ns = duration{std::chrono::hours{24}}.count();

std::string_view describe_origin(timestamp::origin since) {
  constexpr std::array<std::string_view, 4> names{"an absolute time", "a date without a time zone",
                                                  "a time without a date", "an offset"};
  return names.at(static_cast<std::size_t>(since));
}

std::string describe_time_form(std::string_view example, std::optional<duration> unit) {
  const auto time = parse_time(example, {.unit = unit});
  if (!time) return "";
  const auto number = parse_plain_number(example);
  if (number && time->since != timestamp::origin::local) {
    const std::string_view name = unit_name(unit.value_or(unit_by_size(*number)));
    if (time->since == timestamp::origin::utc) return fmt::format(" (Unix time in {})", name);
    return fmt::format(" (offset in {}{})", name, unit ? "" : ", because no unit is given");
  }
  constexpr std::array<std::string_view, 4> names{
      " (date and time)", " (date and time without a zone)", " (time of day)", " (offset)"};
  return std::string{names.at(static_cast<std::size_t>(time->since))};
}

// Converts records to rows according to a plan of the columns.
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
  std::expected<std::string_view, problem> read_row(const record& r, row& to);
  std::expected<std::string_view, problem> read_hold(const record& r, row& to);
  std::string_view read_event(const record& r, row& to);

  std::expected<std::int64_t, problem> read_time(const record& r, role of);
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

row_parser::cell row_parser::cell_of(const record& r, role of) const {
  for (const column& c : plan_.columns[of]) {
    const std::string_view text = r[c.index];
    if (!is_missing(text)) return {text, {.unit = c.unit, .marks = c.marks}};
  }
  return {};
}

event_kind row_parser::kind_of(std::string_view value) {
  constexpr std::size_t most_remembered = 256;
  std::string text{value.substr(0, 200)};
  if (const auto known = kinds_.find(text); known != kinds_.end()) return known->second;
  const event_kind kind = event_kind_of(value);
  if (kinds_.size() < most_remembered) kinds_.emplace(std::move(text), kind);
  return kind;
}

std::expected<std::int64_t, problem> row_parser::read_time(const record& r, role of) {
  const auto [text, format] = cell_of(r, of);
  const auto time = plan_.has(role::date)
                        ? parse_time(fmt::format("{} {}", cell_of(r, role::date).text, text), {})
                        : parse_time(text, format);
  if (!time) return problem{fmt::format("{}: {}", role_name(of), time.error().sentence)};
  if (examples_[of].empty()) examples_[of] = text;
  if (!origin_) {
    origin_ = time->since;
    origin_line_ = r.line;
  } else if (*origin_ != time->since) {
    return problem{fmt::format("{}: {} is {}, but line {} has {}; use one form in all rows",
                               role_name(of), config::in_quotes(text), describe_origin(time->since),
                               origin_line_, describe_origin(*origin_))};
  }
  if (time->since != timestamp::origin::midnight) return time->ns;
  constexpr std::int64_t most_days = 400;
  const std::int64_t step = last_time_of_day_ns_ < 0 ? 0 : time->ns - last_time_of_day_ns_;
  if (std::abs(step) > day_ns / 24 * 22) {
    days_ = std::clamp(days_ + (step < 0 ? 1 : -1), -most_days, most_days);
    passes_midnight_ = true;
  }
  last_time_of_day_ns_ = time->ns;
  return time->ns + (days_ * day_ns);
}

std::string_view row_parser::read_event(const record& r, row& to) {
  const std::string_view value = r[plan_.index(role::event)];
  event_kind kind = kind_of(value);
  if (!plan_.acquire.empty()) {
    if (kind != event_kind::failure) kind = event_kind::unrelated;
    if (is_listed(value, plan_.acquire)) kind = event_kind::acquire;
    if (is_listed(value, plan_.release)) kind = event_kind::release;
  }
  if (kind == event_kind::failure) return "a failed attempt";
  if (kind != event_kind::acquire && kind != event_kind::release)
    return "neither an acquire nor a release";
  to.kind = kind == event_kind::acquire ? row_kind::acquire : row_kind::release;
  to.owner = cell_of(r, role::owner).text;
  return not_skipped;
}

std::expected<std::string_view, problem> row_parser::read_hold(const record& r, row& to) {
  if (file_->given.ignores(role::hold)) return not_skipped;
  if (const auto [text, format] = cell_of(r, role::hold); !text.empty()) {
    const bool has_sign = text.starts_with('-');
    const auto hold = parse_hold(text.substr(has_sign ? 1 : 0), format);
    if (!hold) return problem{"hold: " + hold.error().sentence};
    if (has_sign && *hold > duration{}) return negative_hold_reason;
    to.hold = *hold;
    if (plan_.has(role::end)) to.time_ns -= hold->count();
  }
  if (plan_.has(role::hold) || cell_of(r, role::end).text.empty()) return not_skipped;
  std::int64_t start_ns = to.time_ns;
  if (plan_.has(role::start) && plan_.has(role::time)) {
    if (cell_of(r, role::start).text.empty()) return not_skipped;
    const auto start = read_time(r, role::start);
    if (!start) return start.error();
    start_ns = *start;
  }
  const auto end = read_time(r, role::end);
  if (!end) return end.error();
  if (*end < start_ns) return negative_hold_reason;
  to.hold = duration{*end - start_ns};
  to.hold_is_difference = true;
  if (*to.hold <= std::chrono::hours{1}) return not_skipped;
  return problem{"end: is more than 1h after the start; check the units and time zones"};
}

std::expected<std::string_view, problem> row_parser::read_row(const record& r, row& to) {
  to.key = cell_of(r, role::key).text;
  if (to.key.empty()) return no_key_reason;
  if (plan_.has(role::event)) {
    if (const auto reason = read_event(r, to); !reason.empty()) return reason;
  }
  if (plan_.has(role::outcome)) {
    const std::size_t index = plan_.index(role::outcome);
    if (reports_failure(file_->shape.columns[index].plain, r[index]))
      return std::string_view{"a failed attempt"};
  }
  const role source = plan_.source_of_time();
  if (cell_of(r, source).text.empty()) return std::string_view{"no time"};
  const auto time = read_time(r, source);
  if (!time) return time.error();
  to.time_ns = *time;
  if (file_->shape.is_json) watch_new_columns(r);
  return read_hold(r, to);
}

void row_parser::parse(const record& r) {
  row parsed_row{.line = r.line, .time_ns = 0, .key = {}};
  ++rows_;
  const auto skipped = read_row(r, parsed_row);
  if (!skipped && r.excuse.empty()) file_->lines.fail(r.line, skipped.error().sentence);
  if (!skipped || !skipped->empty()) {
    const bool is_excused = !skipped || (!r.excuse.empty() && r.excuse != cut_off_reason);
    return file_->skip(is_excused ? r.excuse : *skipped, r.line);
  }
  watch_events(r);
  (*sink_)(parsed_row);
}

// The first records cannot show what comes later.
void row_parser::watch_events(const record& r) {
  if (const auto index = plan_.reports_failures) {
    if (reports_failure(file_->shape.columns[*index].plain, r[*index])) ++failures_;
  }
  sides_.resize(plan_.one_sided.size());
  for (std::size_t i = 0; i < sides_.size(); ++i) {
    const std::size_t index = plan_.one_sided[i];
    const event_kind kind = kind_of(r[index]);
    if (kind != event_kind::acquire && kind != event_kind::release) continue;
    const event_kind before = std::exchange(sides_[i], kind);
    if (before == kind || before == event_kind::unrelated) continue;
    plan_.columns[role::event] = {{index, {}}};
    plan_.columns[role::hold].clear();
    plan_.columns[role::end].clear();
    file_->lines.fail(r.line,
                      describe(role::event) +
                          " has acquire and release events (to replay every row, use event=none)",
                      mapping_of(plan_, *file_));
  }
}

void row_parser::watch_new_columns(const record& r) {
  if (plan_.has(role::hold) || plan_.has(role::end) || plan_.has(role::event) ||
      file_->given.columns[role::hold])
    return;
  is_seen_.resize(file_->shape.columns.size());
  for (const record::field& f : r.fields()) {
    if (is_seen_[f.column] || is_missing(r.text(f))) continue;
    is_seen_[f.column] = true;
    if (rows_ <= plan_.sampled_records) continue;
    const std::string& name = file_->shape.columns[f.column].plain;
    const auto hold = match_name(name, role::hold);
    if (hold && !hold->is_nested()) {
      plan_.columns[role::hold] = {{f.column, hold->unit}};
      return;
    }
    const bool is_end = match_name(name, role::end) && !file_->given.columns[role::end] &&
                        parse_time(r.text(f), {});
    if (!is_end && (!names_a_duration(name) || names_a_wait_or_lease(name))) continue;
    if (!is_end && !parse_hold(r.text(f), {.unit = std::chrono::nanoseconds{1}})) {
      if (!hold && parse_time(r.text(f), {})) continue;
      if (!hold && !unit_in_name(name) && !word_list(name).has(" duration elapsed latency "))
        continue;
      file_->lines.fail(r.line,
                        fmt::format("{} first appears here and is named like a duration, but {} "
                                    "cannot be read",
                                    config::in_quotes(name), config::in_quotes(r.text(f))),
                        mapping_of(plan_, *file_));
    }
    const role as = is_end ? role::end : role::hold;
    plan_.columns[as] = {{f.column, unit_in_name(name)}};
    if (!is_end && !unit_in_name(name)) plan_.columns[as][0].unit = std::chrono::milliseconds{1};
    file_->lines.fail(r.line,
                      fmt::format("{} first appears here and looks like {} (to ignore it, use "
                                  "hold=none)",
                                  describe(as), is_end ? "an end time" : "a duration"),
                      mapping_of(plan_, *file_));
  }
}

std::string row_parser::describe(role of) const {
  std::string text;
  for (const column& c : plan_.columns[of]) {
    const std::string& spelled = file_->shape.columns[c.index].spelled;
    text += fmt::format("{}{}{}", text.empty() ? "" : " or ",
                        spelled == std::to_string(c.index + 1) ? "column " : "",
                        displayable(spelled, 100));
    if (of == role::hold && c.unit) text += fmt::format(" in {}", unit_name(*c.unit));
  }
  return text;
}

void row_parser::finish() {
  interpretation& read_as = file_->read_as;
  const role source = plan_.source_of_time();
  read_as.time =
      describe(source) + describe_time_form(examples_[source], plan_.columns[source][0].unit);
  if (source == role::end) read_as.time += " minus the hold";
  if (plan_.has(role::date)) read_as.time += " on the day in " + describe(role::date);
  read_as.key = describe(role::key);
  if (plan_.has(role::hold)) {
    read_as.hold = describe(role::hold);
  } else if (plan_.has(role::end)) {
    read_as.hold = fmt::format("{} minus {}", describe(role::end),
                               describe(plan_.has(role::start) ? role::start : role::time));
  } else if (plan_.has(role::event)) {
    read_as.hold =
        fmt::format("from acquire to release in {}, paired by key{}", describe(role::event),
                    plan_.has(role::owner) ? " and " + describe(role::owner) : "");
  }
  if (passes_midnight_)
    read_as.warnings.emplace_back("the times have no date and are assumed to pass midnight");
  if (failures_ > 0 && plan_.reports_failures) {
    const std::string& name = file_->shape.columns[*plan_.reports_failures].spelled;
    read_as.warnings.push_back(fmt::format(
        "failed attempts are replayed like the others ({}); to skip them, map outcome={}",
        counted(failures_, "row"), name));
  }
}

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
