// Chooses the time column of a trace.
#include <fmt/format.h>

#include <algorithm>

#include "harness/job/trace/columns/column_search.hpp"
#include "harness/job/trace/values.hpp"

namespace lockmark::trace {
namespace {

bool has_dates(const column_search& search, std::size_t index) {
  return search.rows[index].mostly(search.rows[index].dated);
}

// Whether the numbers rise or fall with few exceptions, as times do and durations do not.
bool is_ordered_column(const column_search& search, std::size_t index) {
  std::size_t rises = 0;
  std::size_t falls = 0;
  std::optional<std::int64_t> last_ns;
  for (const record* const r : search.rows.records()) {
    const auto time = parse_time((*r)[index], {});
    if (!time) continue;
    if (last_ns && time->ns != *last_ns) ++(time->ns > *last_ns ? rises : falls);
    last_ns = time->ns;
  }
  return rises > 4 * falls || falls > (4 * rises) + 4;
}

void guess_time_column(column_search& search) {
  std::vector<std::size_t> unused = search.unused();
  std::erase_if(unused, [&](std::size_t i) {
    return !search.rows[i].mostly(search.rows[i].times) ||
           (!has_dates(search, i) && !is_ordered_column(search, i));
  });
  if (unused.empty()) search.fail_without(role::time);
  std::ranges::stable_partition(unused, [&](std::size_t i) { return has_dates(search, i); });
  const std::size_t best = unused.front();
  const auto holds = search.named(role::hold);
  const bool is_end = match_name(search.name(best), role::end) && !holds.empty() &&
                      search.is_open(role::hold) && search.is_open(role::end) &&
                      !search.plan.has(role::event);
  search.plan.columns[is_end ? role::end : role::time] = {{best, unit_in_name(search.name(best))}};
  if (is_end) search.assign(role::hold, holds.front());
  search.doubts.emplace_back("no column is named as the time");
}

void choose_named_time(column_search& search) {
  std::vector<named_column> candidates = search.named(role::time);
  std::erase_if(candidates, [&](const named_column& c) {
    return c.match.is_nested() && !search.rows[c.index].mostly(search.rows[c.index].times);
  });
  if (candidates.empty()) return guess_time_column(search);
  // A column named "time" can also be a duration.
  const std::size_t best = candidates.front().index;
  if (!has_dates(search, best) && !is_ordered_column(search, best)) {
    for (const std::size_t other : search.unused()) {
      if (!has_dates(search, other) || !is_ordered_column(search, other)) continue;
      search.plan.columns[role::time] = {{other, unit_in_name(search.name(other))}};
      search.doubts.push_back(fmt::format("both {} and {} could be the time column",
                                          search.label(best), search.label(other)));
      return;
    }
  }
  search.assign_best(role::time, candidates);
}

// A row with a start and an end may also have the time at which it was written.
void choose_start_and_end(column_search& search) {
  const auto with_times = [&](role r) {
    std::vector<named_column> found = search.named(r);
    std::erase_if(found, [&](const named_column& c) {
      const column_profile& values = search.rows[c.index];
      return values.filled > 0 && !values.mostly(values.times);
    });
    return found;
  };
  if (search.is_open(role::end) && search.is_open(role::hold) && !search.plan.has(role::event)) {
    const auto holds = search.named(role::hold);
    const auto is_usable = [&](const named_column& c) {
      return c.match.rank_of_last_part() == 0 ||
             (!c.match.is_nested() && (c.match.unit || search.rows[c.index].numbers == 0));
    };
    const auto ends = with_times(role::end);
    if (!ends.empty() && std::ranges::none_of(holds, is_usable))
      search.assign_best(role::end, ends);
  }
  const auto starts = with_times(role::start);
  if (!search.plan.has(role::end) || !search.is_open(role::start) || starts.empty()) return;
  if (!search.is_open(role::time) && starts.front().match.rank_of_last_part() > 0) return;
  search.assign_best(role::start, starts);
  if (!search.is_open(role::time)) return;
  for (const named_column& c : search.named(role::time)) {
    if (word_list(search.name(c.index)).has(" requested request arrival start started "))
      return search.assign(role::time, c);
  }
}

void choose_date(column_search& search) {
  const std::string_view time = search.rows[search.plan.index(role::time)].first;
  const auto of_day = parse_time(time, {});
  if (!of_day || of_day->since != timestamp::origin::midnight) return;
  for (const named_column& c : search.named(role::date)) {
    if (parse_time(fmt::format("{} {}", search.rows[c.index].first, time), {}))
      return search.assign(role::date, c);
    if (search.rows[c.index].distinct < 2) continue;
    search.file.lines.fail(search.file.shape.first_line,
                           fmt::format("the dates in {} are ambiguous; export them as YYYY-MM-DD",
                                       search.label(c.index)));
  }
}

void warn_of_sparse_offsets(column_search& search, role r) {
  constexpr long double usual_gap_s = 10;
  const std::size_t index = search.plan.index(r);
  const column_profile& values = search.rows[index];
  const long double span_s = values.largest - parse_plain_number(values.first).value_or(0);
  if (values.filled < 10 || span_s < usual_gap_s * static_cast<long double>(values.filled)) return;
  search.file.read_as.warnings.push_back(fmt::format(
      "{} has no unit and is read in seconds; if that is wrong, map it with a unit, as in {}={}:ms",
      search.label(index), role_name(r), search.file.shape.columns[index].spelled));
}

// Up to a month of dates from 2009 to 2064, with enough decimals to tell seconds apart.
bool counts_days(const column_search& search, std::size_t index) {
  const column_profile& values = search.rows[index];
  return values.smallest > 40'000 && values.largest < 60'000 &&
         values.largest - values.smallest < 32 &&
         std::ranges::any_of(
             search.rows.records(), [&](const record* r) { return (*r)[index].size() > 10; });
}

// In "timestamp_ms", the unit of a compact date is only its resolution.
void check_compact_times(column_search& search, role r) {
  column& time = search.plan.columns[r].front();
  const auto& given = search.file.given.columns[r];
  if (!given || !given->unit) return time.unit.reset();
  search.file.read_as.warnings.push_back(fmt::format(
      "{} is read as a number, but its values look like YYYYMMDDhhmmss; to read them as dates, map "
      "it without a unit",
      search.label(time.index)));
}

// A number without a unit is either a Unix time or a small offset in seconds.
void check_time_unit(column_search& search, role r) {
  column& time = search.plan.columns[r].front();
  const column_profile& values = search.rows[time.index];
  if (values.compact > 0 && values.numbers == 0) return check_compact_times(search, r);
  if (values.numbers == 0 || !values.mostly(values.numbers + values.compact)) return;
  const duration by_size = unit_by_size(values.largest);
  const long double seconds = values.largest * static_cast<long double>(by_size.count()) / 1e9L;
  const bool is_unix_time = seconds > 9.4e8L && seconds < 4e9L;
  if (time.unit) {
    if (!is_unix_time || *time.unit == by_size) return;
    std::string text =
        fmt::format("{} has the unit {}, but its values look like Unix times in {}",
                    search.label(time.index), unit_name(*time.unit), unit_name(by_size));
    const auto& given = search.file.given.columns[r];
    if (given && given->unit) return search.file.read_as.warnings.push_back(std::move(text));
    time.unit = by_size;
    return search.doubts.push_back(std::move(text));
  }
  if (is_unix_time) {
    if (!search.doubts.empty()) time.unit = by_size;
    return;
  }
  if (counts_days(search, time.index)) {
    time.unit = std::chrono::days{1};
    return search.doubts.push_back(
        fmt::format("{} looks like a spreadsheet's count of days rather than seconds",
                    search.label(time.index)));
  }
  if (values.largest < 1e7L) return warn_of_sparse_offsets(search, r);
  time.unit = values.largest >= 1e12L ? std::chrono::nanoseconds{1} : std::chrono::milliseconds{1};
  search.doubts.push_back(fmt::format("{} is not a Unix time and has no unit (ns, us, ms or s)",
                                      search.label(time.index)));
}

}  // namespace

void choose_time(column_search& search) {
  column_plan& plan = search.plan;
  choose_start_and_end(search);
  const bool follows_from_end = plan.has(role::end) && plan.has(role::hold);
  if (!plan.has(role::time) && !plan.has(role::start) && !follows_from_end)
    choose_named_time(search);
  if (plan.has(role::time) && search.is_open(role::date)) choose_date(search);
  // "start_ms,end" has one unit.
  std::optional<duration> unit;
  for (const role r : {role::time, role::start, role::end}) {
    if (!plan.has(r)) continue;
    column& c = plan.columns[r].front();
    if (!c.unit && search.rows[c.index].dated == 0) c.unit = unit;
    check_time_unit(search, r);
    if (search.rows[c.index].dated == 0) unit = c.unit;
  }
}

}  // namespace lockmark::trace
