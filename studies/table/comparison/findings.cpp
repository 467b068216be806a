#include "studies/table/comparison/findings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/report/verdict_view.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/language.hpp"

namespace lockmark::report {
namespace {

bool has_violations(const row* r) {
  return (*r)["violations"].value.value_or(0) > 0;
}

// The strongest first.
constexpr std::array safety_classes{"transaction", "lease+token", "session", "best-effort"};

bool was_tested(const row* r) {
  const verdicts::lock_state lock = r->lock_state();
  return lock != verdicts::lock_state::not_tested && lock != verdicts::lock_state::unknown;
}

// The other reasons describe a run without casting doubt on it. They are in the details.
bool needs_numbered_note(const row& r, const message& m) {
  if (r.valid && (is_generator_limit(m.id) || m.id == "peak_below_one_client")) return false;
  return !m.id.starts_with("untested_") && !m.id.starts_with("held_less_") &&
         !m.id.starts_with("p50_") && !m.id.starts_with("pipe") && m.id != "drifting";
}

template <class Predicate>
row_refs rows_where(const std::vector<row>& rows, Predicate wanted) {
  row_refs found;
  for (const row& r : rows) {
    if (wanted(&r)) found.push_back(&r);
  }
  return found;
}

std::string value_with_unit(const row& r, const figure& f) {
  return r.cell(f.name) + (f.in == unit::rate ? " TPS" : "");
}

}  // namespace

std::string sentence_of(const message& m, language in) {
  return text_of(m, in) + (in == language::chinese ? "。" : ".");
}

const char* semicolon(language in) {
  return in == language::chinese ? "；" : "; ";
}

std::vector<row_refs> rows_by_lock(const std::vector<row>& rows) {
  std::map<std::pair<std::string, std::string>, std::size_t> places;
  std::vector<row_refs> groups;
  for (const row& r : rows) {
    const auto [place, is_new] =
        places.emplace(std::pair(name_with_options(r), r.topology), groups.size());
    if (is_new) groups.emplace_back();
    groups[place->second].push_back(&r);
  }
  return groups;
}

bool lacks_runs(const row& r) {
  return !r.is_unmeasured() && std::ranges::count(r.reasons, "table_unmeasured", &message::id) > 0;
}

findings::findings(const std::vector<row>& rows, language in)
    : rows_(rows),
      in_(in),
      several_topologies_(report::has_several_topologies(rows)),
      numbered_(in),
      bound_causes_(in) {
  for (const row& r : rows) {
    if (r.failed()) failed_.insert(name(r));
    if (was_tested(&r)) tested_.insert(name(r));
  }
}

std::string findings::name(const row& r) const {
  return name_with_options(r) + (several_topologies_ ? fmt::format(" ({})", r.topology) : "");
}

std::string findings::names(const row_refs& rows) const {
  return joined(distinct(rows, [this](const row* r) { return name(*r); }), {},
                in_ == language::chinese ? "、" : ", ");
}

bool findings::has_failed(const row& r) const {
  return failed_.contains(name(r));
}

std::string_view findings::missing_guarantee(const row& r) const {
  if (!r.declares_safety()) return "table_no_class";
  if (r.safety_class == "none") return "table_no_guarantee";
  return tested_.contains(name(r)) ? "" : "table_not_tested";
}

sheet_cell findings::metric_cell(const row* r, std::string_view metric) {
  if (r == nullptr) return {"-"};
  const figure& f = known_figure(metric);
  const reading& value = (*r)[metric];
  has_timeouts_ = has_timeouts_ || value.censored;
  if (value.value && !value.censored && r->is_bound(f)) {
    has_bounds_ = true;
    for (const message& m : r->reasons) {
      if (can_limit(m.id, f) || m.id == "peak_below_one_client") bound_causes_.mark({m});
    }
  }
  return {r->cell(metric), r->valid ? tone::plain : tone::doubtful};
}

sheet_cell findings::exclusion_cell(const row_refs& rows) const {
  if (std::ranges::all_of(rows, &row::is_unmeasured)) {
    return {translated("not measured", in_), tone::doubtful};
  }
  verdicts::ledger all;
  for (const row* r : rows) all.add(r->obligations);
  return {translated(name_of(verdicts::lock_state_of(all)), in_),
          tone_of_lock(verdicts::conclude(all))};
}

sheet_cell findings::lock_cell(const row_refs& rows, const std::string& name) {
  std::vector<message> messages;
  for (const row* r : rows) {
    if (r->complete && !r->valid)
      messages.emplace_back("table_invalid_note", std::vector<std::string>{});
    for (const message& m : r->reasons) {
      if (needs_numbered_note(*r, m)) messages.push_back(m);
    }
  }
  const std::string& library = rows.front()->reimplements;
  if (!library.empty()) libraries_.push_back(library);
  return {name + (library.empty() ? "" : "*") + numbered_.mark(messages)};
}

void findings::add_notes(layout_parts& to) const {
  if (!libraries_.empty()) {
    const std::string list =
        joined(distinct(libraries_), {}, in_ == language::chinese ? "、" : ", ");
    to.notes.push_back(sentence_of({"table_reimplemented", {list}}, in_));
  }
  if (has_bounds_) {
    const std::string causes = joined(bound_causes_.all(), {}, semicolon(in_));
    to.notes.push_back(sentence_of({"table_bounds", {causes}}, in_) + " " +
                       sentence_of({"table_bounds_order", {}}, in_));
  }
  if (has_timeouts_) to.notes.push_back(sentence_of({"table_timeouts", {}}, in_));
  std::size_t number = 0;
  for (const std::string& note : numbered_.all()) {
    to.notes.push_back(fmt::format("[{}] {}", ++number, note));
  }
}

std::string findings::best_text(const row_refs& sorted, const figure& f) const {
  const row& best = *sorted.front();
  // A row is level with the best one if its median is within the range of that row's runs.
  const interval range = best.interval_of(f).value_or(interval{});
  row_refs level(sorted.begin() + 1, sorted.end());
  std::erase_if(level, [&](const row* r) {
    const double value = coordinate(r, f.name).value_or(0);
    return value < range.low || value > range.high;
  });
  const std::string value = value_with_unit(best, f);
  std::string text = level.empty()
                         ? text_of({"table_best", {name(best), value}}, in_)
                         : text_of({"table_level", {name(best), value, names(level)}}, in_);
  // A bound does not show that its lock is slower.
  row_refs bounds(sorted.begin() + 1, sorted.end());
  std::erase_if(bounds,
                [&](const row* r) { return !r->is_bound(f) || std::ranges::count(level, r) > 0; });
  return bounds.empty() ? text : text_of({"table_may_be_faster", {text, names(bounds)}}, in_);
}

void findings::add_best(const row_refs& rows, std::string_view metric, const message& subject,
                        layout_parts& to) const {
  const figure& f = known_figure(metric);
  const double sign = f.is == better::more ? -1 : 1;
  row_refs sorted = rows;
  std::erase_if(sorted, [&](const row* r) {
    return !coordinate(r, metric) || (*r)[metric].censored || has_failed(*r);
  });
  if (sorted.empty() || rows.size() < 2 || !to.names_winners) return;
  std::ranges::stable_sort(sorted, {},
                           [&](const row* r) { return sign * coordinate(r, metric).value_or(0); });
  const auto caveat = [this](const row* r) {
    return text_of({std::string(missing_guarantee(*r)), {}}, in_);
  };
  const auto add = [&](const char* id, std::vector<std::string> values) {
    to.conclusion.push_back(sentence_of({id, std::move(values)}, in_));
  };
  row_refs guaranteed = sorted;
  std::erase_if(guaranteed, [this](const row* r) { return !missing_guarantee(*r).empty(); });
  if (guaranteed.empty()) {
    const row* const best = sorted.front();
    add("table_unguaranteed", {text_of(subject, in_), best_text({best}, f), caveat(best)});
    return;
  }
  std::vector<std::string> winners;
  for (const std::string& its_class : distinct(guaranteed, &row::safety_class)) {
    row_refs members = guaranteed;
    std::erase_if(members, [&](const row* r) { return r->safety_class != its_class; });
    winners.push_back(
        text_of({"table_of_class", {best_text(members, f), translated(its_class, in_)}}, in_));
    to.classes.insert(its_class);
  }
  add("table_by_class", {text_of(subject, in_), joined(winners, {}, semicolon(in_))});
  std::set<std::string_view> mentioned;
  for (const row* r : sorted) {
    if (r == guaranteed.front()) break;
    if (!mentioned.insert(missing_guarantee(*r)).second) continue;
    add("table_faster", {name(*r), value_with_unit(*r, f), caveat(r)});
  }
}

void findings::add_class_limits(layout_parts& to) const {
  std::vector<std::string> limits;
  for (const std::string its_class : safety_classes) {
    if (!to.classes.contains(its_class)) continue;
    const std::string what = text_of({"breaks_" + its_class, {}}, in_);
    limits.push_back(text_of({"table_of_class", {what, translated(its_class, in_)}}, in_));
  }
  if (limits.empty()) return;
  to.conclusion.push_back(
      sentence_of({"table_class_limits", {joined(limits, {}, semicolon(in_))}}, in_));
}

void findings::add_unguaranteed(layout_parts& to) const {
  const auto with_caveat = [this](std::string_view id) {
    return rows_where(rows_, [&](const row* r) { return missing_guarantee(*r) == id; });
  };
  add_list(with_caveat("table_no_guarantee"), "closing_no_safety", to);
  add_list(with_caveat("table_no_class"), "closing_undeclared", to);
}

void findings::add_list(const row_refs& rows, const char* id, layout_parts& to) const {
  if (!rows.empty()) to.conclusion.push_back(sentence_of({id, {names(rows)}}, in_));
}

void findings::add_safety(layout_parts& to) const {
  add_class_limits(to);
  add_unguaranteed(to);
  if (failed_.empty() && !tested_.empty() && to.names_winners) {
    to.conclusion.push_back(sentence_of({"table_held", {}}, in_));
  }
}

void findings::add_verdicts(layout_parts& to) const {
  add_safety(to);
  const std::vector<std::string> rest = std::exchange(to.conclusion, {});
  add_list(rows_where(rows_, has_violations), "closing_violated", to);
  add_list(rows_where(rows_, std::mem_fn(&row::stuck)), "closing_stuck", to);
  add_list(rows_where(rows_, std::mem_fn(&row::is_unmeasured)), "closing_unmeasured", to);
  add_list(rows_where(rows_, [](const row* r) { return lacks_runs(*r); }), "closing_lacks_runs",
           to);
  add_list(rows_where(rows_,
                      [](const row* r) {
                        return !r->valid && !r->is_unmeasured() && !r->failed() && !lacks_runs(*r);
                      }),
           "closing_invalid", to);
  to.conclusion.insert(to.conclusion.end(), rest.begin(), rest.end());
}

std::optional<double> coordinate(const row* r, std::string_view metric) {
  if (r == nullptr || !r->valid || (*r)[metric].value.value_or(0) <= 0) return std::nullopt;
  return (*r)[metric].value;
}

void add_throughput_point(const row* throughput, const row* latency, std::string_view metric,
                          chart_series& to) {
  const auto x = coordinate(throughput, "tps");
  const auto y = coordinate(latency, metric);
  if (!x || !y) return;
  to.points.push_back(
      {*x, *y,
       fmt::format("{} TPS, {} {}", throughput->cell("tps"), metric, latency->cell(metric))});
}

}  // namespace lockmark::report
