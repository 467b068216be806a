// Finds out whether the rows of a trace are acquire and release events instead of whole requests.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>

#include "harness/job/trace/columns/column_search.hpp"
#include "harness/job/trace/display.hpp"
#include "harness/job/trace/values.hpp"

namespace lockmark::trace {
namespace {

// The unused columns, with those first that have a usual name for events.
std::vector<std::size_t> event_candidates(const column_search& search) {
  std::vector<std::size_t> all = search.unused();
  std::ranges::stable_sort(all, {}, [&](std::size_t i) {
    const auto match = match_name(search.name(i), role::event);
    return match ? match->rank_of_last_part() : name_match::nesting;
  });
  return all;
}

bool has_event_name(const column_search& search, std::size_t index) {
  return match_name(search.name(index), role::event).has_value();
}

// The first and the second value, if the column has two that alternate for nearly every key. This
// recognizes events in any language.
std::optional<std::pair<std::string, std::string>> alternating_values(const column_search& search,
                                                                      std::size_t index) {
  const column_profile& values = search.rows[index];
  if (values.distinct != 2 || values.filled < 4) return std::nullopt;
  const bool is_named = has_event_name(search, index);
  if (!is_named && search.rows[search.plan.index(role::key)].distinct < 2) return std::nullopt;
  std::map<std::string_view, bool> is_open;  // by key
  std::size_t pairs = 0;
  std::string_view second;
  for (const record* const r : search.rows.records()) {
    const bool opens = (*r)[index] == values.first;
    bool& open = is_open[(*r)[search.plan.index(role::key)]];
    if (!opens && !(*r)[index].empty()) second = (*r)[index];
    if (!opens && open) ++pairs;
    open = opens;
  }
  if (pairs * 2 * 10 < values.filled * (is_named ? 7 : 9)) return std::nullopt;
  return std::pair{std::string{values.first}, std::string{second}};
}

std::optional<std::pair<std::string, std::string>> begin_and_end_values(const column_search& search,
                                                                        std::size_t index) {
  constexpr std::size_t most_kinds = 8;
  if (search.rows[index].distinct > most_kinds) return std::nullopt;
  std::pair<std::string, std::string> found;
  for (const record* const r : search.rows.records()) {
    const std::string_view value = (*r)[index];
    const word_list words(value);
    if (words.ends_with(" begin start started enter entered acq take taken setnx lock acquire "))
      found.first = value;
    if (words.ends_with(" end ended stop finish finished done exit leave rel free freed del "))
      found.second = value;
  }
  if (found.first.empty() || found.second.empty()) return std::nullopt;
  return found;
}

bool is_newest_first(const column_search& search) {
  const std::size_t time = search.plan.index(search.plan.source_of_time());
  const auto first = parse_time((*search.rows.records().front()) [time], {});
  const auto last = parse_time((*search.rows.records().back()) [time], {});
  return first && last && first->ns > last->ns;
}

void guess_event_column(column_search& search, bool has_holds) {
  for (const std::size_t index : event_candidates(search)) {
    if (has_holds && (search.rows[index].acquires == 0 || !alternating_values(search, index)))
      continue;
    auto values = begin_and_end_values(search, index);
    if (!values) {
      values = alternating_values(search, index);
      if (!values) continue;
      if (is_newest_first(search)) std::swap(values->first, values->second);
    }
    search.assign(role::event, {.index = index, .match = {}});
    search.plan.columns[role::hold].clear();
    search.plan.columns[role::end].clear();
    search.plan.acquire = {values->first};
    search.plan.release = {values->second};
    search.doubts.push_back(
        fmt::format("{} looks like acquire and release events (if it is not, use event=none)",
                    search.label(index)));
    return;
  }
}

// A log may report both the call ("acquire") and its result ("acquired").
void check_repeated_steps(column_search& search, std::size_t index) {
  constexpr std::array<std::string_view, 6> results{"*acquired*", "*granted*",  "*obtained*",
                                                    "locked",     "*released*", "*unlocked*"};
  constexpr std::size_t most_values = 4;
  std::map<std::pair<event_kind, bool>, std::set<std::string>> values;  // true for results
  for (const record* const r : search.rows.records()) {
    const std::string_view value = (*r)[index];
    const auto* const result = std::ranges::find_if(
        results, [&](std::string_view part) { return is_listed(value, {std::string{part}}); });
    const bool is_result = result != results.end();
    auto& known = values[{event_kind_of(value), is_result}];
    if (known.size() < most_values) known.insert(displayable(is_result ? *result : value));
  }
  const auto has_both = [&](event_kind kind) {
    return values.contains({kind, true}) && values.contains({kind, false});
  };
  if (!has_both(event_kind::acquire) && !has_both(event_kind::release)) return;
  const auto best = [&](event_kind kind, bool is_result) {
    const auto& chosen = values[{kind, values.contains({kind, is_result}) == is_result}];
    return value_list(chosen.begin(), chosen.end());
  };
  search.plan.acquire = best(event_kind::acquire, true);
  search.plan.release = best(event_kind::release, false);
  search.doubts.push_back(
      fmt::format("{} has several rows for one acquire or release", search.label(index)));
}

void choose_event_column(column_search& search) {
  const bool has_holds = search.plan.has(role::hold) || search.plan.has(role::end);
  for (const std::size_t index : event_candidates(search)) {
    const column_profile& values = search.rows[index];
    const bool is_common = (values.acquires + values.releases) * 5 >= values.filled;
    if (!values.has_both_events() || (!is_common && !has_event_name(search, index))) continue;
    if (has_holds) {
      search.doubts.push_back(fmt::format(
          "{} has acquire and release events, which are paired instead of using {} (to replay "
          "every "
          "row, use event=none)",
          search.label(index),
          search.label(search.plan.index(search.plan.has(role::end) ? role::end : role::hold))));
    }
    search.plan.columns[role::hold].clear();
    search.plan.columns[role::end].clear();
    search.assign(role::event, {.index = index, .match = {}});
    return check_repeated_steps(search, index);
  }
  guess_event_column(search, has_holds || !search.named(role::hold).empty());
}

// An owner is useful only if a release names the same one as its acquire.
void choose_owner(column_search& search) {
  const column_plan& plan = search.plan;
  const auto is_release = [&](const record& r) {
    const std::string_view value = r[plan.index(role::event)];
    return plan.release.empty() ? event_kind_of(value) == event_kind::release
                                : is_listed(value, plan.release);
  };
  const auto matches = [&](std::optional<std::size_t> owner) {
    const auto id = [&](const record& r) {
      return std::pair{r[plan.index(role::key)], owner ? r[*owner] : ""};
    };
    std::set<std::pair<std::string_view, std::string_view>> acquired;
    for (const record* const r : search.rows.records()) {
      if (!is_release(*r)) acquired.insert(id(*r));
    }
    return std::ranges::count_if(search.rows.records(), [&](const record* r) {
      return is_release(*r) && acquired.contains(id(*r));
    });
  };
  for (const named_column& c : search.named(role::owner)) {
    if (search.rows[c.index].filled > 0 && matches(c.index) * 10 >= matches(std::nullopt) * 6)
      return search.assign(role::owner, c);
  }
}

void choose_outcome(column_search& search) {
  for (const named_column& c : search.named(role::outcome)) {
    if (search.rows[c.index].filled == 0) continue;
    if (search.plan.has(role::event)) return search.assign(role::outcome, c);
    search.plan.reports_failures = c.index;
    return;
  }
}

// The value of the rows that best represent the requests: the holds, or else the grants.
std::string typical_step(const column_search& search, std::size_t index) {
  const auto holds = search.named(role::hold);
  const auto merit = [&](const record* r) {
    const event_kind kind = event_kind_of((*r)[index]);
    const bool has_hold = !holds.empty() && !(*r)[holds.front().index].empty();
    return std::tuple(has_hold, word_list((*r)[index]).has(" hold held "),
                      kind == event_kind::acquire, kind == event_kind::release);
  };
  const std::string_view value =
      (**std::ranges::max_element(search.rows.records(), {}, merit))[index];
  constexpr std::size_t most_kinds = 8;
  for (const std::string_view word : {"held", "hold", "releas", "unlock", "acquired", "locked"}) {
    std::string part = fmt::format("*{}*", word);
    if (search.rows[index].distinct > most_kinds && is_listed(value, {part})) return part;
  }
  return displayable(value);
}

// Without pairs, each request must still have only one row.
void check_single_step(column_search& search, std::size_t index) {
  const column_profile& values = search.rows[index];
  const std::size_t events = values.acquires + values.releases;
  const bool is_named = has_event_name(search, index);
  const bool has_verb = std::ranges::any_of(search.rows.records(), [&](const record* r) {
    return word_list((*r)[index]).has(" acquire acquired release released unlocked locked ");
  });
  if (events == 0 || (!is_named && !values.mostly(events + values.other_steps))) return;
  const bool is_mixed = has_verb && (values.other_steps > 0 ||
                                     (is_named && events + values.failures < values.filled));
  if (is_mixed && search.is_open(role::where) && !search.plan.has(role::where)) {
    search.plan.wanted = {typical_step(search, index)};
    search.assign(role::where, {.index = index, .match = {}});
    search.doubts.push_back(
        fmt::format("{} has several kinds of rows, and not all of them may be requests (to replay "
                    "all, use where=none)",
                    search.label(index)));
    search.rows.keep([&](const record& r) { return is_listed(r[index], search.plan.wanted); });
    return;
  }
  if (search.is_open(role::event) && !values.has_both_events())
    search.plan.one_sided.push_back(index);
  if (values.failures > 0 && search.is_open(role::outcome)) search.plan.reports_failures = index;
}

}  // namespace

void choose_events(column_search& search) {
  const column_plan& plan = search.plan;
  const bool has_start = plan.has(role::time) || plan.has(role::start);
  if (search.is_open(role::event) && has_start) choose_event_column(search);
  if (plan.has(role::event) && search.is_open(role::owner)) choose_owner(search);
  if (search.is_open(role::outcome)) choose_outcome(search);
  if (plan.has(role::event)) return;
  for (const std::size_t index : event_candidates(search)) check_single_step(search, index);
  if (plan.has(role::where) || !search.is_open(role::where)) return;
  for (const std::size_t index : search.unused()) {
    const std::string& name = search.name(index);
    if ((name != "name" && name != "operationName") || search.rows[index].distinct < 2) continue;
    search.note(fmt::format(
        "rows with different values in '{0}' are all replayed; to select some, map where={0}:VALUE",
        name));
  }
}

}  // namespace lockmark::trace
