#include "harness/job/trace/columns/sample.hpp"

#include <algorithm>
#include <map>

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

}  // namespace lockmark::trace
