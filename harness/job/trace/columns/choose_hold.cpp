// Chooses the hold column of a trace, and checks that no other column looks like one.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "harness/job/trace/columns/column_search.hpp"
#include "harness/job/trace/values.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::trace {
namespace {

bool has_readable_durations(const column_profile& values) {
  const bool is_interval = values.first.starts_with("00:") || values.first.starts_with("0:");
  return values.filled == 0 || values.mostly(values.numbers) || values.mostly(values.durations) ||
         (is_interval && parse_hold(values.first, {}));
}

bool looks_like_duration(const column_search& search, std::size_t index) {
  const column_profile& values = search.rows[index];
  const std::string& name = search.name(index);
  if (values.mostly(values.durations)) return true;
  if (values.filled == 0) return match_name(name, role::hold) || unit_in_name(name);
  if (values.mostly(values.numbers) && values.largest >= 1e9L && values.mostly(values.dated) &&
      !word_list(name).has(" duration elapsed hold held ns nanos "))
    return false;
  const bool is_metric = search.plan.has(role::where) && word_list(name).ends_with(" value ");
  if (has_readable_durations(values))
    return names_a_duration(name) || is_metric || !search.file.shape.has_header;
  if (word_list(name).has(" duration elapsed latency ")) return true;
  // "log_time" has dates, and "runtime" may have words.
  const bool has_digit = values.first.find_first_of("0123456789") != std::string_view::npos;
  return names_a_duration(name) && !values.mostly(values.dated) &&
         (has_digit || unit_in_name(name) || match_name(name, role::hold));
}

std::optional<std::size_t> first_time_column(const column_plan& plan) {
  for (const role r : {role::start, role::time}) {
    if (plan.has(r)) return plan.index(r);
  }
  return std::nullopt;
}

// Whether the column has times that follow those of the requests by less than an hour.
bool looks_like_end(const column_search& search, std::size_t index) {
  const column_profile& values = search.rows[index];
  const auto start = first_time_column(search.plan);
  if (!start || !values.mostly(values.times)) return false;
  duration longest = std::chrono::hours{1};
  if (!values.mostly(values.dated)) {
    // Any number could be an offset, so it must closely follow the time.
    if (word_list(search.name(index)).ends_with(" id seq index n no number row line "))
      return false;
    const long double span_s =
        search.rows[*start].largest - parse_plain_number(search.rows[*start].first).value_or(0);
    longest = duration{static_cast<std::int64_t>(std::clamp(span_s / 10, 0.0L, 3600.0L) * 1e9L)};
  }
  const auto later = std::ranges::count_if(search.rows.records(), [&](const record* r) {
    const auto from = parse_time((*r)[*start], {});
    const auto to = parse_time((*r)[index], {});
    return from && to && to->ns > from->ns && duration{to->ns - from->ns} < longest;
  });
  return values.mostly(static_cast<std::size_t>(later));
}

// `durations` has the likeliest hold first.
void guess_hold_column(column_search& search, const std::vector<std::size_t>& durations) {
  const std::size_t index = durations.front();
  if (has_readable_durations(search.rows[index])) {
    search.plan.columns[role::hold] = {{index, unit_in_name(search.name(index))}};
    search.doubts.push_back(
        fmt::format("{} looks like a duration but is not used (to ignore it, use hold=none)",
                    search.label(index)));
  } else {
    search.doubts.push_back(fmt::format(
        "{} is named like a duration, but values such as {} cannot be read (export them as plain "
        "numbers, or ignore them with hold=none)",
        search.label(index), config::in_quotes(search.rows[index].first)));
  }
  if (durations.size() < 2) return;
  std::vector<std::string> labels;
  labels.reserve(durations.size());
  for (const std::size_t i : durations) {
    labels.push_back(search.label(i) +
                     (names_a_wait_or_lease(search.name(i)) ? " (a wait or a limit)" : ""));
  }
  search.doubts.push_back(fmt::format("the durations are {}", fmt::join(labels, ", ")));
}

// The unused columns that look like durations, the likeliest hold first.
std::vector<std::size_t> unused_durations(const column_search& search) {
  std::vector<std::size_t> found = search.unused();
  std::erase_if(found, [&](std::size_t i) { return !looks_like_duration(search, i); });
  std::ranges::stable_sort(found, {}, [&](std::size_t i) {
    const word_list words(search.name(i));
    if (names_a_wait_or_lease(search.name(i))) return 4;
    if (!has_readable_durations(search.rows[i])) return 3;
    if (words.has(" hold held holding critical ")) return 0;
    return words.has(" duration elapsed ") ? 1 : 2;
  });
  return found;
}

void detect_hold(column_search& search) {
  std::vector<named_column> named = search.named(role::hold);
  // A nested "duration" can be that of anything, unless the key is beside it.
  const auto parent = [&](std::size_t i) {
    return search.name(i).substr(0, search.name(i).rfind('.') + 1);
  };
  std::erase_if(named, [&](const named_column& c) {
    return c.match.is_nested() && c.match.rank_of_last_part() > 0 &&
           (names_a_wait_or_lease(search.name(c.index)) ||
            !search.name(search.plan.index(role::key)).starts_with(parent(c.index)));
  });
  const std::vector<std::size_t> durations = unused_durations(search);
  if (!named.empty()) {
    const std::size_t best = named.front().index;
    const bool has_rival = named.front().match.rank_of_last_part() > 0 && !durations.empty() &&
                           durations[0] != best &&
                           !names_a_wait_or_lease(search.name(durations[0])) &&
                           word_list(search.name(durations[0])).has(" hold held holding critical ");
    if (has_rival) return guess_hold_column(search, durations);
    return search.assign_best(role::hold, named);
  }
  if (!durations.empty() && !names_a_wait_or_lease(search.name(durations[0])))
    guess_hold_column(search, durations);
  if (search.plan.has(role::hold)) return;
  for (const std::size_t index : search.unused()) {
    if (!search.is_open(role::end) || names_a_wait_or_lease(search.name(index)) ||
        !looks_like_end(search, index))
      continue;
    search.plan.columns[role::end] = {{index, unit_in_name(search.name(index))}};
    search.doubts.push_back(
        fmt::format("{} looks like an end time but is not used (to ignore it, use end=none)",
                    search.label(index)));
    return;
  }
}

// Jaeger and Zipkin use microseconds for both times and durations.
duration guess_hold_unit(const column_profile& values, const column_profile& times) {
  constexpr std::chrono::microseconds microsecond{1};
  if (times.mostly(times.numbers) && unit_by_size(times.largest) == microsecond) return microsecond;
  if (values.largest >= 1e6L) return std::chrono::nanoseconds{1};
  if (values.largest < 1) return std::chrono::seconds{1};
  return std::chrono::milliseconds{1};
}

void check_hold_unit(column_search& search) {
  column& hold = search.plan.columns[role::hold].front();
  const column_profile& values = search.rows[hold.index];
  if (hold.unit || values.largest == 0 || !values.mostly(values.numbers)) return;
  const auto time = first_time_column(search.plan);
  hold.unit = guess_hold_unit(values, time ? search.rows[*time] : column_profile{});
  if (search.plan.has(role::where) && values.largest < 1e6L && search.plan.wanted.size() == 1 &&
      word_list(search.name(hold.index)).ends_with(" value "))
    hold.unit = std::chrono::milliseconds{1};  // as in k6
  if (word_list(search.name(hold.index)).ends_with(" min ")) hold.unit = std::chrono::minutes{1};
  search.doubts.push_back(fmt::format("{} has no unit (ns, us, ms or s), so {} is only a guess",
                                      search.label(hold.index), unit_name(*hold.unit)));
}

void note_unused_columns(column_search& search) {
  constexpr std::size_t most_listed = 5;
  std::vector<std::string> labels;
  for (const std::size_t index : unused_durations(search)) {
    if (labels.size() < most_listed) labels.push_back(search.label(index));
  }
  if (!labels.empty())
    search.note(fmt::format("durations that are not used: {}", fmt::join(labels, ", ")));
  const column_plan& plan = search.plan;
  if (labels.empty() && !plan.has(role::hold) && !plan.has(role::end) && !plan.has(role::event)) {
    for (const std::size_t index : search.unused()) {
      const column_profile& values = search.rows[index];
      if (values.mostly(values.numbers) && labels.size() < most_listed)
        labels.push_back(search.label(index));
    }
    if (!labels.empty())
      search.note(fmt::format("numbers that are not used: {}", fmt::join(labels, ", ")));
  }
  const auto has_releases = [&](std::size_t i) { return search.rows[i].releases > 0; };
  if (!plan.has(role::hold) || !plan.has(role::time) || !search.is_open(role::time) ||
      std::ranges::none_of(plan.one_sided, has_releases))
    return;
  search.note(fmt::format(
      "the rows report releases; if {} is the end of the hold, map it as end, together with hold",
      search.label(plan.index(role::time))));
}

}  // namespace

void choose_hold(column_search& search) {
  const column_plan& plan = search.plan;
  if (search.is_open(role::hold) && !plan.has(role::end) && !plan.has(role::event))
    detect_hold(search);
  if (plan.has(role::hold)) check_hold_unit(search);
  note_unused_columns(search);
}

}  // namespace lockmark::trace
