#include "studies/table/rows/findings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/table/rows/closing.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/language.hpp"

namespace lockmark::report {
namespace {

struct safety_class_text {
  std::string_view name;
  pattern<> meaning;
  pattern<> what_breaks_it;
};

// The strongest first.
constexpr std::array safety_classes{
    safety_class_text{"transaction", msg<"class_transaction">, msg<"breaks_transaction">},
    safety_class_text{"lease+token", msg<"class_lease+token">, msg<"breaks_lease+token">},
    safety_class_text{"session", msg<"class_session">, msg<"breaks_session">},
    safety_class_text{"best-effort", msg<"class_best-effort">, msg<"breaks_best-effort">},
};

constexpr missing_safety undeclared_safety{msg<"table_no_class">, msg<"table_no_class_label">};
constexpr missing_safety unpromised_safety{msg<"table_no_guarantee">,
                                           msg<"table_no_guarantee_label">};
constexpr missing_safety untested_safety{msg<"table_not_tested">, msg<"table_not_tested_label">};

bool was_tested(const row* r) {
  const verdicts::lock_state lock = r->lock_state();
  return lock != verdicts::lock_state::not_tested && lock != verdicts::lock_state::unknown;
}

// The other reasons describe a run without casting doubt on it. They are in the details.
bool needs_numbered_note(const row& r, const message& m) {
  if (r.valid && (is_noise(m.type()) || m.is(finding_type::low_peak))) return false;
  return !is_untested(m.type()) && !m.is(finding_type::idle_key) &&
         !m.is(finding_type::ipc_overhead) && !m.is(finding_type::ipc_limit) &&
         !m.is(finding_type::ipc_unknown) && !m.is(finding_type::drift);
}

// A lock that broke down in one scenario wins no other.
bool broke_down(const row* r) {
  const verdicts::obligation* const open =
      r->obligations.find(verdicts::kind::load_delivered, verdicts::state::unknown);
  return r->obligations.has(verdicts::kind::calls_answered, verdicts::state::refuted) ||
         (open != nullptr && open->why.is(finding_type::stopped_granting));
}

bool omits_clients(const row& r, const figure& f) {
  return r.has_unserved_clients() && (f.from == source::response || f.from == source::writes);
}

// Empty if no row has a class.
std::string class_meanings(const std::vector<row>& rows, language in) {
  std::vector<std::string> meanings;
  for (const auto& [its_class, meaning, what_breaks_it] : safety_classes) {
    if (std::ranges::count(rows, its_class, &row::shown_safety) == 0) continue;
    meanings.push_back(text_of(msg<"table_of_class">(translated(its_class, in), meaning()), in));
  }
  return joined(meanings, {}, semicolon(in));
}

bool mostly_refuses(const row* r) {
  return (*r)["p50"].refused;
}

std::string value_with_unit(const row& r, const figure& f, language in) {
  const std::string value = r.cell(f.name) + (f.in == unit::rate ? " TPS" : "");
  return often_fails(r) ? text_of(msg<"table_at_success">(value, r.cell("success_rate")), in)
                        : value;
}

// A row is level with the best one if its median is within the range of that row's runs.
row_refs level_with(const row* best, row_refs rows, const figure& f) {
  const interval range = best->interval_of(f).value_or(interval{});
  std::erase_if(rows, [&](const row* r) {
    const double value = coordinate(r, f.name).value_or(0);
    return r == best || value < range.low || value > range.high;
  });
  return rows;
}

// The value is a bound, and a quiet host could have made it as good as the leader's.
bool may_overtake(const row* r, const row* leader, const figure& f) {
  const double ratio = coordinate(r, f.name).value_or(1) / coordinate(leader, f.name).value_or(1);
  const bool is_open = !r->is_bound(f) || leader->may_be_better(f) || f.from == source::writes ||
                       has_finding(r->reasons, finding_type::low_peak);
  return r->may_be_better(f) && (is_open || std::max(ratio, 1 / ratio) <= r->affected.gain(f));
}

// A row that the measurement cannot place behind the leader, or null. That is the second row if two
// of these apply: it is close, it is a bound, there was only one run. Otherwise it is any bound
// behind an exact leader.
// REQUIRES: there are two rows.
const row* unresolved_rival(const row_refs& sorted, const figure& f) {
  constexpr double close_ratio = 1.25;
  const double ratio =
      coordinate(sorted[0], f.name).value_or(1) / coordinate(sorted[1], f.name).value_or(1);
  const bool is_close = std::max(ratio, 1 / ratio) < close_ratio;
  const std::array doubts{
      is_close, may_overtake(sorted[1], sorted[0], f) || (is_close && sorted[1]->may_be_better(f)),
      !sorted[0]->interval_of(f)};
  if (std::ranges::count(doubts, true) >= 2) return sorted[1];
  const auto found =
      std::ranges::find_if(sorted, [&](const row* r) { return may_overtake(r, sorted[0], f); });
  return found == sorted.begin() || found == sorted.end() ? nullptr : *found;
}

}  // namespace

layout_parts parts_for(const sheet& s) {
  const auto is_running = [](const auto& o) { return o.why.is(finding_type::still_running); };
  return {.in = s.in,
          .is_running = std::ranges::any_of(s.verdict.findings(), is_running),
          .names_winners =
              !s.verdict.obligations().has(verdicts::kind::completed, verdicts::state::unknown)};
}

verdicts::verdict joint_verdict(const row_refs& rows) {
  verdicts::ledger all;
  for (const row* r : rows) all.add(r->obligations);
  return verdicts::conclude(std::move(all));
}

std::vector<row_refs> rows_by_lock(const std::vector<row>& rows) {
  std::map<std::pair<std::string, std::string>, std::size_t> indexes;
  std::vector<row_refs> groups;
  for (const row& r : rows) {
    const auto [place, is_new] =
        indexes.emplace(std::pair(name_with_options(r), r.topology), groups.size());
    if (is_new) groups.emplace_back();
    groups[place->second].push_back(&r);
  }
  return groups;
}

bool lacks_runs(const row& r) {
  return !r.is_unmeasured() && has_finding(r.reasons, finding_type::run_missing);
}

findings::findings(const std::vector<row>& rows, const layout_parts& form)
    : rows_(rows),
      in_(form.in),
      is_running_(form.is_running),
      several_topologies_(report::has_several_topologies(rows)),
      numbered_(form.in),
      bound_causes_(form.in) {
  for (const row& r : rows) {
    if (r.failed()) failed_.insert(name(r));
    if (was_tested(&r)) tested_.insert(name(r));
  }
}

std::string findings::name(const row& r) const {
  return name_with_options(r) + (several_topologies_ ? fmt::format(" ({})", r.topology) : "");
}

chart_series findings::series(const row& r) const {
  const auto backend = [](const row& of) { return of.lock.substr(0, of.lock.find('/')); };
  const std::string label = r.is_control
                                ? fmt::format("{} ({})", name(r), translated("control", in_))
                            : has_failed(r) ? text_of(msg<"table_failed_label">(name(r)), in_)
                                            : name(r);
  // With only one backend, colors tell the locks apart instead.
  return {.name = label, .family = distinct(rows_, backend).size() > 1 ? backend(r) : ""};
}

std::string findings::names(const row_refs& rows) const {
  return joined(distinct(rows, [this](const row* r) { return name(*r); }), {}, list_comma(in_));
}

bool findings::has_failed(const row& r) const {
  return failed_.contains(name(r));
}

const missing_safety* findings::missing_guarantee(const row& r) const {
  if (!r.declares_safety()) return &undeclared_safety;
  if (r.safety_class == "none") return &unpromised_safety;
  return tested_.contains(name(r)) ? nullptr : &untested_safety;
}

sheet_cell findings::metric_cell(const row* r, std::string_view metric) {
  if (r == nullptr) return {"-"};
  const figure& f = known_figure(metric);
  const reading& value = (*r)[metric];
  has_timeouts_ = has_timeouts_ || (value.censored && !value.refused);
  if (value.refused) refused_.push_back(r);
  if (value.value && !value.censored && r->is_bound(f)) {
    has_bounds_ = true;
    for (const message& m : r->reasons) {
      if (can_limit(m.type(), f) || m.is(finding_type::low_peak)) bound_causes_.mark({m});
    }
  }
  sheet_cell cell{r->cell(metric), r->valid ? tone::plain : tone::doubtful};
  cell.brief = cell.text;
  // The summary saves the space after the sign of a bound.
  if (const std::string exact = cell_text(f, {value.value});
      !value.censored && !value.refused && exact != cell.text)
    cell.brief = (f.in == unit::rate ? ">=" : "<=") + exact;
  if (const std::string grants = grants_beside(*r, f); !grants.empty()) {
    has_grants_beside_ = true;
    cell.text += text_of(msg<"table_grants_beside">(grants), in_);
    *cell.brief += " (" + grants + ")";
  }
  if (value.value && !value.refused && f.in != unit::count && !omits_clients(*r, f)) {
    const interval runs = r->interval_of(f).value_or(interval{});
    cell.bar = {*value.value, runs.low, runs.high, value.censored};
  }
  return cell;
}

sheet_cell findings::exclusion_cell(const row_refs& rows) const {
  if (std::ranges::all_of(rows, &row::is_unmeasured)) {
    return {translated("not measured", in_), tone::doubtful};
  }
  const verdicts::verdict v = joint_verdict(rows);
  const verdicts::lock_state lock = lock_state_of(v.obligations());
  if (rows.front()->is_control && lock == verdicts::lock_state::not_tested)
    return {translated("control", in_)};
  if (is_running_ && lock == verdicts::lock_state::not_tested) return {translated("pending", in_)};
  return {translated(name_of(lock), in_), tone_of_lock(v)};
}

sheet_cell findings::safety_cell(const row_refs& rows, bool explains_class) const {
  sheet_cell cell = exclusion_cell(rows);
  if (std::ranges::all_of(rows, &row::is_unmeasured)) return cell;
  const std::string shown = rows.front()->shown_safety();
  message its_class = shown == "none" ? msg<"class_none">() : translated(shown, in_);
  for (const safety_class_text& known : safety_classes) {
    if (explains_class && known.name == shown) its_class = known.meaning();
  }
  if (cell.text != translated(shown, in_)) cell.text += ", " + text_of(its_class, in_);
  const auto unfinished =
      std::ranges::find_if(rows, [](const row* r) { return !r->complete && !r->failed(); });
  if (unfinished != rows.end() && !(*unfinished)->is_unmeasured())
    cell.text += ", " + translated(state_text(**unfinished), in_);
  return cell;
}

// HTML explains the classes in a note.
void findings::add_safety_column(const std::vector<row_refs>& sources, sheet_table& to,
                                 medium shown) const {
  for (const medium in : {medium::summary, medium::markdown, medium::text | medium::html}) {
    to.columns.push_back(
        {.group = "", .name = translated("safety", in_), .is_number = false, .in = in & shown});
  }
  for (std::size_t i = 0; i < sources.size(); ++i) {
    to.rows[i].push_back(short_safety_cell(sources[i]));
    to.rows[i].push_back(safety_cell(sources[i], true));
    to.rows[i].push_back(safety_cell(sources[i], false));
  }
}

sheet_cell findings::short_safety_cell(const row_refs& rows) const {
  sheet_cell cell = exclusion_cell(rows);
  if (std::ranges::all_of(rows, &row::is_unmeasured) || std::ranges::any_of(rows, &row::failed))
    return cell;
  const row_refs flawed = filtered(rows, [](const row* r) { return state_text(*r) != "yes"; });
  if (!flawed.empty()) {
    const row* const worst =
        std::ranges::min(flawed, {}, [](const row* r) { return r->verdict().is(); });
    // In this column, FAILED would read as a safety violation.
    const std::string state = state_text(*worst);
    return {translated(state == "FAILED" ? "unmet limit" : state, in_),
            std::max(tone::doubtful, tone_of(worst->verdict()))};
  }
  const verdicts::verdict v = joint_verdict(rows);
  if (std::ranges::any_of(rows, broke_down)) return {v.word(in_), tone_of(v)};
  const bool held = lock_state_of(v.obligations()) == verdicts::lock_state::held;
  return held ? sheet_cell{translated(rows.front()->shown_safety(), in_)} : cell;
}

sheet_cell findings::lock_cell(const row_refs& rows, const std::string& name) {
  std::vector<message> messages;
  for (const row* r : rows) {
    if (r->complete && !r->valid) messages.push_back(msg<"table_invalid_note">());
    for (const message& m : r->reasons) {
      if (needs_numbered_note(*r, m)) messages.push_back(m);
    }
  }
  const std::string& library = rows.front()->reimplements;
  if (!library.empty()) libraries_.push_back(library);
  // The values of a sweep may differ, and a mark must then hold for all of them.
  const auto needed = rows.front()->sweep.empty() ? 1 : std::ssize(rows);
  const bool pipelines = std::ranges::count(rows, true, &row::is_pipelined) >= needed;
  const bool syncs = std::ranges::count(rows, true, &row::syncs_to_disk) >= needed;
  has_pipelined_ = has_pipelined_ || pipelines;
  if (syncs) synced_mark_in_ = synced_mark_in_ | (all_write(rows) ? medium::full : medium::all);
  const row* const worst =
      std::ranges::max(rows, {}, [](const row* r) { return (*r)["unserved_clients"].value; });
  const auto marked = [&](bool as_synced) {
    const std::string modes = fmt::format("{}{}", pipelines ? "P" : "", as_synced ? "D" : "");
    std::string text = name + (library.empty() ? "" : "*") + (modes.empty() ? "" : " ") + modes;
    if (!worst->has_unserved_clients()) return text;
    return text_of(msg<"table_unserved_mark">(text, worst->cell("unserved_clients")), in_);
  };
  return {.text = marked(syncs) + numbered_.mark(messages),
          .brief = marked(syncs && !all_write(rows))};
}

// Stands in for the numbered notes. The verdict and the safety column cover the other reasons.
void findings::add_row_warnings(sheet_section& to, medium shown) const {
  const auto add = [&](pattern<arg::text> note, finding_type reason) {
    const row_refs rows = rows_where(rows_, [reason](const row* r) {
      return has_finding(r->reasons, reason) && !has_finding(r->reasons, finding_type::ended_early);
    });
    if (rows.empty()) return;
    const auto locks = distinct(rows, [this](const row* r) { return name(*r); });
    const message several = msg<"closing_more">(locks.front(), locks.size() - 1);
    to.add({sentence_of(note(locks.size() > 2 ? several : names(rows)), in_), text_role::note},
           {shown});
  };
  add(msg<"short_starved">, finding_type::client_starvation);
  add(msg<"short_partly_checked">, finding_type::partly_checked);
  add(msg<"short_even_arrivals">, finding_type::even_arrivals);
  add(msg<"short_few_samples">, finding_type::few_samples);
}

// The marks of the cells, on one line.
void findings::add_legend(sheet_section& to, medium shown) const {
  std::vector<message> full, brief;
  const auto add = [&](const message& mark, bool is_used, medium in = medium::all) {
    if (is_used && includes(in, medium::full)) full.push_back(mark);
    if (is_used && includes(in, medium::summary)) brief.push_back(mark);
  };
  const auto is_low_peak = [](const row& r) {
    return has_finding(r.reasons, finding_type::low_peak);
  };
  add(msg<"table_controls">(), std::ranges::any_of(rows_, &row::is_control));
  add(msg<"table_pipelined">(), has_pipelined_);
  add(msg<"table_synced">(), true, synced_mark_in_);
  add(msg<"short_bound_peak">(), std::ranges::any_of(rows_, is_low_peak), medium::summary);
  if (!libraries_.empty()) {
    brief.insert(brief.begin(),
                 brief.empty() ? msg<"short_reimplemented">() : msg<"mark_reimplemented">());
  }
  const auto sentence = [this](const message& m) { return sentence_of(m, in_); };
  for (const auto& [marks, in] : {std::pair(full, medium::full), {brief, medium::summary}}) {
    if (!marks.empty()) to.add({joined(marks, sentence, " "), text_role::note}, {in & shown});
  }
}

void findings::add_notes(sheet_section& to, medium shown) const {
  const auto add = [&](const message& note, medium in = medium::all) {
    to.add({sentence_of(note, in_), text_role::note}, {in & shown});
  };
  const auto has_row = [this](auto is_wanted) { return std::ranges::any_of(rows_, is_wanted); };
  const auto sums_losses = [](const row& r) {
    return !r.is_control && r.runs.size() > 1 && r["lost_updates"].value > 0;
  };
  if (has_row(&row::writes)) add(msg<"table_writes">(databases_of(rows_)));
  if (has_row([](const row& r) { return r["sold_out"].value > 0; })) add(msg<"table_sold_out">());
  if (has_row(sums_losses)) add(msg<"table_summed_losses">());
  add_legend(to, shown);
  if (const row_refs refusing = rows_where(rows_, mostly_refuses);
      !refusing.empty() && rows_by_lock(rows_).size() > 1 && refusing.size() < rows_.size()) {
    add(msg<"table_refusing_loses">());
  }
  if (!refused_.empty()) add(msg<"table_refused">(), medium::full);
  for (const row* r : distinct(refused_)) add(grants_note(*r, rows_));
  if (has_row(&row::has_unserved_clients)) add(msg<"table_unserved_note">());
  if (has_grants_beside_) add(msg<"short_grants_beside">(), medium::summary);
  add_row_warnings(to, medium::summary & shown);
  if (!libraries_.empty())
    add(msg<"table_reimplemented">(joined(distinct(libraries_), {}, list_comma(in_))),
        medium::full);
  if (has_bounds_) {
    const message bounds = msg<"table_bounds">(joined(bound_causes_.all(), {}, semicolon(in_)));
    add(sentence_of(bounds, in_) + " " + text_of(msg<"table_bounds_order">(), in_), medium::full);
  }
  if (has_timeouts_) add(msg<"table_timeouts">(), medium::full);
  if (const std::string meanings = class_meanings(rows_, in_); !meanings.empty())
    add(msg<"table_classes">(meanings), medium::html);
  to.add_all(numbered_.numbered(), text_role::note, {medium::full & shown});
}

std::string findings::best_text(const row_refs& sorted, const figure& f) const {
  const row& best = *sorted.front();
  const row_refs level = level_with(&best, sorted, f);
  const std::string value = value_with_unit(best, f, in_);
  std::string text = level.empty()
                         ? text_of(msg<"table_best">(name(best), value), in_)
                         : text_of(msg<"table_level">(name(best), value, names(level)), in_);
  // A bound does not show that its lock is slower.
  row_refs bounds(sorted.begin() + 1, sorted.end());
  std::erase_if(bounds, [&](const row* r) {
    return !may_overtake(r, &best, f) || std::ranges::count(level, r) > 0;
  });
  return bounds.empty() ? text : text_of(msg<"table_may_be_faster">(text, names(bounds)), in_);
}

row_refs findings::contenders(const row_refs& rows, const figure& f) const {
  const double sign = f.is == better::more ? -1 : 1;
  row_refs sorted = rows;
  const auto broken =
      distinct(rows_where(rows_, broke_down), [this](const row* r) { return name(*r); });
  std::erase_if(sorted, [&](const row* r) {
    return !coordinate(r, f.name) || (*r)[f.name].censored || has_failed(*r) || r->is_control ||
           std::ranges::count(broken, name(*r)) > 0;
  });
  // Clients that are refused at once try again at once, which can raise the TPS.
  if (!std::ranges::all_of(sorted, mostly_refuses)) std::erase_if(sorted, mostly_refuses);
  // At a fixed rate, a lock is not faster for having given up on some of the attempts.
  const auto loses_attempts = [](const row* r) { return r->at_rate && often_fails(*r); };
  if (!std::ranges::all_of(sorted, loses_attempts)) std::erase_if(sorted, loses_attempts);
  std::ranges::stable_sort(sorted, {},
                           [&](const row* r) { return sign * coordinate(r, f.name).value_or(0); });
  return sorted;
}

void findings::add_winner(const row_refs& rows, std::string_view metric, const message& subject,
                          layout_parts& to) const {
  const figure& f = known_figure(metric);
  const row_refs sorted = contenders(rows, f);
  const bool has_rivals = distinct(sorted, [this](const row* r) { return name(*r); }).size() > 1;
  if (!has_rivals || !to.names_winners) return;
  const auto label = [this](const row* r) {
    const missing_safety* const caveat = missing_guarantee(*r);
    return caveat == nullptr ? name(*r) : text_of(caveat->label(name(*r)), in_);
  };
  const auto guaranteed = std::ranges::find_if(
      sorted, [this](const row* r) { return missing_guarantee(*r) == nullptr; });
  const row* const best = guaranteed == sorted.end() ? sorted.front() : *guaranteed;
  const row_refs level = level_with(best, sorted, f);
  std::string text = label(best);
  if (level.size() == 1) text = text_of(msg<"short_level">(text, name(*level.front())), in_);
  if (level.size() > 1) text = text_of(msg<"short_level_many">(text, level.size()), in_);
  if (best != sorted.front() && std::ranges::count(level, sorted.front()) == 0) {
    const bool is_second = sorted[1] == best || std::ranges::count(level, sorted[1]) > 0;
    if (!level.empty()) text = text_of(msg<"short_tie">(level.size() + 1), in_);
    text = text_of(
        (is_second ? msg<"short_then"> : msg<"short_with_class">)(label(sorted.front()), text),
        in_);
  }
  const row* const rival = unresolved_rival(sorted, f);
  if (rival != nullptr && rival != best && std::ranges::count(level, rival) == 0) {
    text = text_of(msg<"table_may_be_faster">(text, name(*rival)), in_);
  }
  const row& flawed = often_fails(*sorted.front()) ? *sorted.front() : *best;
  if (often_fails(flawed)) {
    text = text_of(msg<"short_but_fails">(text, name(flawed), flawed.cell("success_rate")), in_);
  }
  to.answers.push_back(sentence_of(msg<"closing_in">(subject, text), in_));
}

void findings::add_best(const row_refs& rows, std::string_view metric, const message& subject,
                        layout_parts& to) const {
  add_winner(rows, metric, subject, to);
  const figure& f = known_figure(metric);
  const row_refs sorted = contenders(rows, f);
  if (sorted.empty() || rows.size() < 2 || !to.names_winners) return;
  const auto caveat = [this](const row* r) { return missing_guarantee(*r)->reason(); };
  const auto add = [&](const message& m) { to.conclusion.push_back(sentence_of(m, in_)); };
  const row_refs guaranteed =
      filtered(sorted, [this](const row* r) { return missing_guarantee(*r) == nullptr; });
  if (guaranteed.empty()) {
    const row* const best = sorted.front();
    add(msg<"table_unguaranteed">(subject, best_text({best}, f), caveat(best)));
    return;
  }
  std::vector<std::string> winners;
  for (const std::string& its_class : distinct(guaranteed, &row::safety_class)) {
    const row_refs members =
        filtered(guaranteed, [&](const row* r) { return r->safety_class == its_class; });
    winners.push_back(
        text_of(msg<"table_of_class">(best_text(members, f), translated(its_class, in_)), in_));
    to.classes.insert(its_class);
  }
  add(msg<"table_by_class">(subject, joined(winners, {}, semicolon(in_))));
  std::set<const missing_safety*> mentioned;
  for (const row* r : sorted) {
    if (r == guaranteed.front()) break;
    if (!mentioned.insert(missing_guarantee(*r)).second) continue;
    add(msg<"table_faster">(name(*r), value_with_unit(*r, f, in_), caveat(r)));
  }
}

void findings::add_failures(const row_refs& rows, const std::string& setting,
                            layout_parts& to) const {
  row_refs failing = filtered(rows, [](const row* r) { return r->valid && often_fails(*r); });
  if (failing.empty() || rows.size() < 2 || !to.names_winners) return;
  std::ranges::stable_sort(failing, {}, [](const row* r) { return (*r)["success_rate"].value; });
  const row& worst = *failing.front();
  std::string text = text_of(msg<"table_success_of">(name(worst), worst.cell("success_rate")), in_);
  if (failing.size() > 1) text = text_of(msg<"verdict_more">(text, failing.size() - 1), in_);
  to.answers.push_back(sentence_of(
      setting.empty() ? msg<"table_failures">(text) : msg<"table_failures_at">(setting, text),
      in_));
  to.conclusion.push_back(to.answers.back());
}

void findings::add_class_limits(layout_parts& to) const {
  std::vector<std::string> limits;
  for (const auto& [its_class, meaning, what_breaks_it] : safety_classes) {
    if (!to.classes.contains(std::string(its_class))) continue;
    limits.push_back(
        text_of(msg<"table_of_class">(what_breaks_it(), translated(its_class, in_)), in_));
  }
  if (limits.empty()) return;
  to.conclusion.push_back(
      sentence_of(msg<"table_class_limits">(joined(limits, {}, semicolon(in_))), in_));
}

void findings::add_list(const row_refs& rows, pattern<arg::text> sentence, layout_parts& to) const {
  if (!rows.empty()) to.conclusion.push_back(sentence_of(sentence(names(rows)), in_));
}

void findings::add_safety(layout_parts& to) const {
  const auto with_caveat = [this](const missing_safety& caveat) {
    return rows_where(
        rows_, [&](const row* r) { return missing_guarantee(*r) == &caveat && !r->is_control; });
  };
  add_class_limits(to);
  add_list(with_caveat(unpromised_safety), msg<"closing_no_safety">, to);
  add_list(with_caveat(undeclared_safety), msg<"closing_undeclared">, to);
  add_list(rows_where(rows_, &row::is_control), msg<"closing_controls">, to);
  for (const row& r : rows_) {
    if (const auto why = why_control_lost_none(r, name(r)))
      to.conclusion.push_back(sentence_of(*why, in_));
  }
  if (failed_.empty() && !tested_.empty() && to.names_winners) {
    to.conclusion.push_back(sentence_of(msg<"table_held">(), in_));
  }
}

void findings::add_verdicts(layout_parts& to) const {
  add_safety(to);
  const std::vector<std::string> rest = std::exchange(to.conclusion, {});
  add_list(rows_where(rows_, &row::has_violations), msg<"closing_violated">, to);
  add_list(rows_where(rows_, &row::stuck), msg<"closing_stuck">, to);
  add_list(rows_where(rows_, &row::is_unmeasured), msg<"closing_unmeasured">, to);
  add_list(rows_where(rows_, [](const row* r) { return lacks_runs(*r); }),
           msg<"closing_lacks_runs">, to);
  add_list(rows_where(rows_,
                      [](const row* r) {
                        return !r->valid && !r->is_unmeasured() && !r->failed() && !lacks_runs(*r);
                      }),
           msg<"closing_invalid">, to);
  to.conclusion.insert(to.conclusion.end(), rest.begin(), rest.end());
}

std::optional<double> coordinate(const row* r, std::string_view metric) {
  if (r == nullptr || !r->valid || (*r)[metric].value.value_or(0) <= 0) return std::nullopt;
  return (*r)[metric].refused || omits_clients(*r, known_figure(metric)) ? std::nullopt
                                                                         : (*r)[metric].value;
}

void add_throughput_point(const row* throughput, const row* latency, std::string_view metric,
                          chart_series& to) {
  const auto x = coordinate(throughput, "tps");
  const auto y = coordinate(latency, metric);
  if (!x || !y) return;
  to.points.push_back(
      {*x, *y, fmt::format("{} TPS, {} {}", throughput->cell("tps"), metric, latency->cell(metric)),
       (*latency)[metric].censored});
}

}  // namespace lockmark::report
