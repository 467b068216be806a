#include "studies/table/comparison/largest_changes.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "harness/base/messages/catalog_comparison.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/text/text.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/findings.hpp"
#include "studies/table/rows/language.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t most_listed_changes = 8;

auto change_priority(const labeled_change& c) {
  const double ratio = std::max(0.0, 1 + c.change.relative.value_or(0));
  const bool has_new_timeouts =
      (*c.rows.b)[c.metric->name].censored && !(*c.rows.a)[c.metric->name].censored;
  return std::tuple(c.change.kind != change_kind::worse, !has_new_timeouts, !c.change.is_real(),
                    -std::abs(std::log(ratio)));
}

// A factor has no sign, so it needs a direction unless "better" or "worse" follows.
std::string change_size(double ratio, bool needs_direction, language in) {
  const std::optional<double> factor = large_change_factor(ratio);
  if (!factor) return ratio_change_text(ratio) + " ";
  const std::string direction = translated(ratio > 1 ? "higher" : "lower", in) + " ";
  return times_text(*factor) + "x " + (needs_direction ? direction : "");
}

}  // namespace

sheet_cell change_cell(const metric_change& change, language in) {
  if (change.kind == change_kind::unknown) return {"-"};
  const std::string size =
      change.relative ? change_size(1 + *change.relative, !change.is_real(), in) : "";
  if (!change.is_real()) return {size + "?"};
  const std::string word = translated(change_name(change.kind), in);
  return {size + word, tone_of(change), word};
}

sheet_section largest_changes(std::vector<labeled_change> all, language in) {
  std::erase_if(all, [](const labeled_change& c) { return c.change.kind == change_kind::unknown; });
  if (all.empty()) return {};
  std::ranges::stable_sort(all, {}, change_priority);
  const std::size_t count = all.size();
  all.resize(std::min(count, most_listed_changes));
  sheet_table table{"",
                    {{"", translated("lock", in), false, true},
                     {"", translated("metric", in), false},
                     {"", "A"},
                     {"", "B"},
                     {"", translated("change", in)}}};
  for (const labeled_change& c : all) {
    table.rows.push_back({{c.label},
                          {span_heading(*c.metric, c.rows.either().writes(), in)},
                          {c.rows.a->cell(c.metric->name)},
                          {c.rows.b->cell(c.metric->name)},
                          change_cell(c.change, in)});
  }
  sheet_section section;
  section.add_table(std::move(table));
  const message note = msg<"sides_largest">(all.size(), count);
  section.add({sentence_of(note, in), text_role::note});
  return section;
}

}  // namespace lockmark::report
