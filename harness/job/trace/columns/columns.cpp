#include "harness/job/trace/columns/columns.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "harness/base/strings.hpp"
#include "harness/job/trace/columns/column_search.hpp"
#include "harness/job/trace/values.hpp"

namespace lockmark::trace {
namespace {

void assign_mapped_columns(column_search& search) {
  const reading& file = search.file;
  for (const role r : all_roles) {
    const auto& choice = file.given.columns[r];
    if (!choice || file.given.ignores(r)) continue;
    const auto index = find_column(file.shape, choice->name);
    if (!index) {
      file.lines.fail(file.shape.first_line,
                      fmt::format("found no column {} for the {}; {}", choice->name.spelled,
                                  role_name(r), search.list_of_columns()));
    }
    const auto match = match_name(search.name(*index), r);
    const auto named_unit = match ? match->unit : unit_in_name(search.name(*index));
    search.plan.columns[r] = {{*index, choice->unit ? choice->unit : named_unit}};
  }
  search.plan.acquire = file.given.acquire;
  search.plan.release = file.given.release;
  search.plan.wanted = file.given.wanted;
}

// Load-testing tools such as k6 write one row for each metric of a request.
void choose_metric(column_search& search) {
  const auto candidates = search.named(role::where);
  if (candidates.empty() || search.rows[candidates.front().index].distinct < 2) return;
  const std::size_t index = candidates.front().index;
  const auto fit = [index](const record* r) {
    const word_list words((*r)[index]);
    if (words.has(" hold held ")) return 3;
    return words.has(" duration ") ? (words.has(" iteration ") ? 1 : 2) : 0;
  };
  const std::string_view metric =
      (**std::ranges::max_element(search.rows.records(), {}, fit))[index];
  search.assign(role::where, candidates.front());
  search.plan.wanted = {std::string{metric}};
  search.doubts.push_back(fmt::format(
      "{} names several metrics, so a request may have several rows", search.label(index)));
  search.rows.keep([&](const record& r) { return r[index] == metric; });
}

void keep_rows_with_key(column_search& search) {
  search.rows.keep([&](const record& r) {
    return std::ranges::any_of(search.plan.columns[role::key],
                               [&](const column& c) { return !is_missing(r[c.index]); });
  });
}

}  // namespace

std::optional<std::size_t> find_column(const table_shape& shape, const column_name& name) {
  const auto find = [&](auto fits) -> std::optional<std::size_t> {
    const auto found = std::ranges::find_if(shape.columns, fits);
    if (found == shape.columns.end()) return std::nullopt;
    return static_cast<std::size_t>(found - shape.columns.begin());
  };
  if (auto index = find([&](const column_name& c) { return c.plain == name.plain; })) return index;
  const std::string lower = lower_case(name.plain);
  if (auto index = find([&](const column_name& c) { return lower_case(c.plain) == lower; }))
    return index;
  for (std::size_t i = 0; i < shape.columns.size() && !shape.is_json; ++i) {
    if (name.plain == std::to_string(i + 1)) return i;
  }
  return std::nullopt;
}

std::string mapping_of(const column_plan& plan, const reading& file) {
  mapping complete = file.given;
  for (const role r : all_roles) {
    if (!plan.has(r)) {
      if (complete.names(r)) complete.columns[r].reset();
      continue;
    }
    complete.columns[r] = {file.shape.columns[plan.index(r)], plan.columns[r].front().unit};
  }
  if (!plan.has(role::hold) && !plan.has(role::end) && !plan.has(role::event))
    complete.columns[role::hold].emplace();
  complete.acquire = plan.acquire;
  complete.release = plan.release;
  complete.wanted = plan.wanted;
  if (plan.decimal_mark) complete.decimal_mark = plan.decimal_mark;
  return print_mapping(complete);
}

column_plan plan_columns(reading& file, const std::vector<record>& first_records) {
  column_search search(file, first_records);
  search.plan.sampled_records = first_records.size();
  assign_mapped_columns(search);
  search.rows.keep([](const record& r) { return r.excuse != comment_reason; });
  if (search.is_open(role::where)) choose_metric(search);
  if (search.is_open(role::key)) choose_key(search);
  keep_rows_with_key(search);
  choose_time(search);
  choose_events(search);
  choose_hold(search);
  choose_marks(search);
  if (search.doubts.empty()) return std::move(search.plan);
  file.lines.fail(file.shape.first_line, fmt::format("{}", fmt::join(search.doubts, "; ")),
                  mapping_of(search.plan, file));
}

}  // namespace lockmark::trace
