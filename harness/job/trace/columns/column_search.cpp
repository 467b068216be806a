#include "harness/job/trace/columns/column_search.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "harness/job/trace/display.hpp"
#include "harness/job/trace/values.hpp"
#include "harness/job/trace/vocabulary.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::trace {
namespace {

void add_to_profile(column_profile& to, std::string_view value, std::size_t count) {
  to.filled += count;
  ++to.distinct;
  const auto time = parse_time(value, {});
  if (time) to.times += count;
  if (time && time->since != timestamp::origin::trace_start) to.dated += count;
  if (is_compact_time(value)) {
    to.compact += count;
    return;
  }
  if (const auto number = parse_plain_number(value.substr(value.starts_with('-') ? 1 : 0))) {
    to.smallest = to.numbers == 0 ? *number : std::min(to.smallest, *number);
    to.numbers += count;
    to.largest = std::max(to.largest, *number);
    return;
  }
  if (config::parse_duration(value)) to.durations += count;
  if (time) return;
  if (std::ranges::count(value, ' ') >= 2 || value.starts_with('{')) to.sentences += count;
  switch (event_kind_of(value)) {
    case event_kind::acquire: to.acquires += count; break;
    case event_kind::release: to.releases += count; break;
    case event_kind::failure: to.failures += count; break;
    case event_kind::other_step: to.other_steps += count; break;
    case event_kind::unrelated: break;
  }
}

}  // namespace

sample::sample(const std::vector<record>& records, std::size_t columns) : profiles_(columns) {
  records_.reserve(records.size());
  for (const record& r : records) records_.push_back(&r);
  profile();
}

void sample::keep(const std::function<bool(const record&)>& is_kept) {
  if (std::ranges::none_of(records_, [&](const record* r) { return is_kept(*r); })) return;
  if (std::erase_if(records_, [&](const record* r) { return !is_kept(*r); }) > 0) profile();
}

bool sample::occur_together(std::size_t a, std::size_t b) const {
  return std::ranges::any_of(records_,
                             [&](const record* r) { return !(*r)[a].empty() && !(*r)[b].empty(); });
}

void sample::profile() {
  std::ranges::fill(profiles_, column_profile{});
  std::vector<std::map<std::string_view, std::size_t>> counts(profiles_.size());
  for (const record* const r : records_) {
    for (const record::field& f : r->fields()) {
      if (f.column >= counts.size() || is_missing(r->text(f))) continue;
      if (counts[f.column].empty()) profiles_[f.column].first = r->text(f);
      ++counts[f.column][r->text(f)];
    }
  }
  for (std::size_t column = 0; column < counts.size(); ++column) {
    for (const auto& [value, count] : counts[column])
      add_to_profile(profiles_[column], value, count);
  }
}

column_search::column_search(reading& of, const std::vector<record>& records)
    : file(of), rows(records, of.shape.columns.size()) {
  names_.reserve(file.shape.columns.size());
  for (const column_name& c : file.shape.columns) names_.push_back(c.plain);
  if (file.shape.has_header || names_.size() > 3) return;
  // A short file without a header has the time, the key and optionally the hold time.
  if (!rows[0].mostly(rows[0].times)) return;
  names_[0] = "time";
  if (names_.size() == 3) {
    const column_profile& third = rows[2];
    if (third.filled > 0 &&
        (!third.mostly(third.times) || third.largest > 1e11L ||
         (third.dated > 0 && third.first.find_first_of("-/") != std::string_view::npos)))
      return;
    names_[2] = "hold";
  }
  if (!rows[1].mostly(rows[1].sentences)) names_[1] = "key";
}

std::string column_search::label(std::size_t index) const {
  const column_name& c = file.shape.columns[index];
  if (c.spelled == std::to_string(index + 1)) return "column " + c.spelled;
  return fmt::format("'{}'", displayable(c.plain, 60));
}

std::string column_search::list_of_columns() const {
  constexpr std::size_t most_listed = 30;
  const std::vector<column_name>& all = file.shape.columns;
  std::vector<std::string> listed(std::min(all.size(), most_listed));
  for (std::size_t i = 0; i < listed.size(); ++i) listed[i] = displayable(all[i].spelled, 60);
  if (all.empty()) return "the file has no columns";
  return fmt::format("the columns are {}{}", fmt::join(listed, ", "),
                     all.size() > listed.size() ? " and others" : "");
}

std::vector<std::size_t> column_search::unused() const {
  std::vector<bool> is_used(names_.size());
  for (const role r : all_roles) {
    for (const column& c : plan.columns[r]) is_used[c.index] = true;
  }
  std::vector<std::size_t> found;
  for (std::size_t i = 0; i < names_.size(); ++i) {
    if (!is_used[i] && (rows[i].filled > 0 || !file.shape.is_json)) found.push_back(i);
  }
  return found;
}

std::vector<named_column> column_search::named(role r) const {
  std::vector<named_column> found;
  for (const std::size_t i : unused()) {
    if (const auto match = match_name(names_[i], r)) found.push_back({i, *match});
  }
  std::ranges::stable_sort(found, {}, [](const named_column& c) { return c.match.rank; });
  return found;
}

void column_search::assign_best(role r, const std::vector<named_column>& candidates) {
  const named_column& best = candidates.front();
  assign(r, best);
  for (const named_column& other : candidates) {
    if (other.index == best.index || other.match.rank != best.match.rank) continue;
    if (file.shape.is_json && !rows.occur_together(best.index, other.index)) {
      plan.columns[r].push_back({other.index, other.match.unit});
      continue;
    }
    doubts.push_back(fmt::format("both {} and {} could be the {} column", label(best.index),
                                 label(other.index), role_name(r)));
    return;
  }
}

void column_search::fail_without(role r) const {
  file.lines.fail(file.shape.first_line,
                  fmt::format("found no {0} column; {1}; choose one with --columns {0}=COLUMN",
                              role_name(r), list_of_columns()));
}

}  // namespace lockmark::trace
