#include "studies/table/comparison/changes.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <string>
#include <tuple>

#include "harness/base/messages/catalog_comparison.hpp"
#include "harness/base/strings.hpp"
#include "harness/job/redaction.hpp"
#include "harness/output/text/text.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/findings.hpp"
#include "studies/table/rows/language.hpp"

namespace lockmark::report {
namespace {

// From the strictest to the loosest.
constexpr int match_levels = 3;

// Tables of earlier releases also have the free text in an adapter's options.
std::string saved_options_text(const row& r) {
  std::string text;
  for (const std::string& item : words_in(options_text(r), "[], ")) {
    text += config::redacted_setting("options." + item) + " ";
  }
  return text;
}

std::vector<std::string> match_key(row r, int level) {
  r.shown_name.clear();
  std::vector<std::string> key{r.scenario, r.sweep, r.lock,
                               level == 0 ? options_text(r) : saved_options_text(r)};
  if (r.is_own_client() || level == 0) key.push_back(name_of_lock(r));
  if (level == 0) key.push_back(r.client_source());
  if (level <= 1) key.push_back(r.topology);
  return key;
}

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

std::vector<row_pair> paired_rows(const std::vector<row>& a, const std::vector<row>& b) {
  std::vector<row_pair> pairs;
  pairs.reserve(a.size() + b.size());
  for (const row& r : a) pairs.push_back({&r, nullptr});
  for (const row& r : b) pairs.push_back({nullptr, &r});
  for (int level = 0; level < match_levels; ++level) {
    std::map<std::vector<std::string>, std::vector<row_pair*>> candidates;
    for (row_pair& p : pairs) {
      if (!p.is_matched()) candidates[match_key(p.either(), level)].push_back(&p);
    }
    for (const auto& [key, alike] : candidates) {
      if (alike.size() != 2 || alike[0]->a == nullptr || alike[1]->b == nullptr) continue;
      std::swap(alike[0]->b, alike[1]->b);
    }
    std::erase_if(pairs, [](const row_pair& p) { return p.a == nullptr && p.b == nullptr; });
  }
  return pairs;
}

metric_change change_of(const row_pair& rows, const figure& f) {
  if (!rows.is_matched()) return {};
  const reading& a = (*rows.a)[f.name];
  const reading& b = (*rows.b)[f.name];
  if (!a.value || !b.value) return {};
  // Latency grows with the number of clients, and each search chooses its own.
  const bool was_searched = !rows.a->trials.empty() || !rows.b->trials.empty();
  if (was_searched && rows.a->clients != rows.b->clients && f.in != unit::rate) return {};
  metric_change change;
  if (*a.value > 0 && !a.censored && !b.censored) change.relative = *b.value / *a.value - 1;
  const std::optional<interval>& range_a = rows.a->interval_of(f);
  const std::optional<interval>& range_b = rows.b->interval_of(f);
  // If all runs but one were INVALID, the range says nothing about the variation.
  const auto has_one_run = [](const row& r) {
    const auto left_out = std::ranges::find(r.reasons, finding_type::runs_left_out, &message::type);
    return left_out != r.reasons.end() && !left_out->arguments.empty() &&
           left_out->arguments.front().number == static_cast<double>(r.runs.size() - 1);
  };
  if (!rows.a->valid || !rows.b->valid) {
    change.kind = change_kind::invalid;
  } else if (a.censored || b.censored || rows.a->may_be_better(f) || rows.b->may_be_better(f)) {
    change.kind = change_kind::bound;
  } else if (!range_a || !range_b || has_one_run(*rows.a) || has_one_run(*rows.b)) {
    change.kind = change_kind::no_range;
  } else if (range_a->low <= range_b->high && range_b->low <= range_a->high) {
    change.kind = change_kind::overlapping;
  } else {
    const bool rose = range_b->low > range_a->high;
    change.kind = rose == (f.is == better::more) ? change_kind::better : change_kind::worse;
  }
  return change;
}

std::string_view change_name(change_kind kind) {
  constexpr std::array<std::string_view, 7> names{"better", "worse",   "overlapping", "no_range",
                                                  "bound",  "invalid", "unknown"};
  return names.at(static_cast<std::size_t>(kind));
}

tone tone_of(const metric_change& change) {
  if (!change.is_real()) return tone::plain;
  return change.kind == change_kind::better ? tone::good : tone::bad;
}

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
