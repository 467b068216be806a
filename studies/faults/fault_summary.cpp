// The parts of the fault report that give its answer.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/run/hold_timeline.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/faults/fault_matrix.hpp"

namespace lockmark::report {
namespace {

// From worst to best.
enum class cell_result : std::uint8_t {
  violated,
  stuck,
  partial,
  untested,
  blocked,
  reserved,
  safe
};

using cells_by_result = std::map<cell_result, std::vector<const fault_cell*>>;

const char* word_of(cell_result result) {
  constexpr std::array words{"violated",
                             "STUCK",
                             "not fully tested",
                             "not tested",
                             "stuck as expected",
                             "safe with reservations",
                             "safe"};
  return words.at(static_cast<std::size_t>(result));
}

cell_result result_of(const fault_cell& c) {
  if (c.violated > 0) return cell_result::violated;
  if (c.stuck > 0) return cell_result::stuck;
  if (c.untested == c.runs) return cell_result::untested;
  if (c.safe < c.runs ||
      c.obligations.has(verdicts::kind::load_delivered, verdicts::state::unknown))
    return cell_result::partial;
  if (c.stuck_expected > 0) return cell_result::blocked;
  return verdicts::conclude(c.obligations).is_green() ? cell_result::safe : cell_result::reserved;
}

// Within a result, the cells that lost the most updates come first.
cells_by_result by_result(const std::vector<fault_cell>& cells) {
  cells_by_result groups;
  for (const fault_cell& c : cells) groups[result_of(c)].push_back(&c);
  for (auto& [result, group] : groups) {
    std::ranges::stable_sort(group, std::greater{}, &fault_cell::lost_updates);
  }
  return groups;
}

// The lock, with its topology if it ran on several.
std::string lock_label(const fault_cell& c, const std::vector<fault_cell>& all) {
  const bool ran_elsewhere = std::ranges::any_of(all, [&c](const fault_cell& other) {
    return other.name == c.name && other.topology != c.topology;
  });
  return ran_elsewhere ? fmt::format("{} on {}", c.name, c.topology) : c.name;
}

bool share_one(const std::vector<fault_cell>& cells, std::string fault_cell::* field) {
  return distinct(cells, field).size() == 1;
}

// Tells a cell apart from the others.
std::string cell_label(const fault_cell& c, const std::vector<fault_cell>& all) {
  if (share_one(all, &fault_cell::scenario)) return lock_label(c, all);
  if (share_one(all, &fault_cell::name) && share_one(all, &fault_cell::topology)) return c.scenario;
  return lock_label(c, all) + " " + c.scenario;
}

std::string overlap_sentence(const fault_cell& c, const std::vector<fault_cell>& all) {
  std::string text = lock_label(c, all) + " had two holders ";
  text += c.overlapped_paused_holder ? "while one was paused" : "in " + c.scenario;
  if (c.runs > 1) text += fmt::format(" ({} of {})", c.violated, counted(c.runs, "run"));
  if (c.lost_updates > 0) text += ", and lost " + counted(c.lost_updates, "update");
  text += ".";
  if (c.fenced && c.stale_accesses > 0) text += " Its fencing token can reject the stale writes.";
  return text;
}

std::string pass_sentence(const std::vector<fault_cell>& cells) {
  const fault_cell& first = cells.front();
  const std::size_t locks = distinct(cells, &fault_cell::name).size();
  const std::size_t scenarios = distinct(cells, &fault_cell::scenario).size();
  return fmt::format("{} had one holder at a time in {}.",
                     locks == 1 ? first.name : "each of " + counted(locks, "lock"),
                     scenarios == 1 ? first.scenario : counted(scenarios, "scenario"));
}

// Empty if the verdict's own reason says more.
std::string answer_sentence(const std::vector<fault_cell>& cells, const fault_cell& worst,
                            const verdicts::verdict& v) {
  if (v.is_green()) return pass_sentence(cells);
  return has_span(worst.holders, span_kind::overlap) ? overlap_sentence(worst, cells) : "";
}

// A failure decides the verdict, but must not hide that other runs are missing.
void add_unfinished_work(const verdicts::verdict& v, sheet_section& to) {
  if (v.is() != verdicts::grade::fail) return;
  const verdicts::verdict rest =
      verdicts::conclude(v.obligations().only({verdicts::kind::completed}));
  if (!rest.is_green())
    to.add({"Incomplete: " + rest.explanation(), text_role::line, tone_of(rest)});
}

std::string tally_text(const cells_by_result& groups) {
  const auto count = [](const cells_by_result::value_type& group) {
    return fmt::format("{} {}", with_separators(group.second.size()), word_of(group.first));
  };
  return "In total: " + joined(groups, count) + ".";
}

// The summary has a table, or else a line such as "violated: a, b and 7 more" for each result.
void add_results(const std::vector<fault_cell>& cells, const cells_by_result& groups, sheet& to) {
  constexpr std::size_t most_named = 20;
  sheet_section& section = to.add_section("", false, medium::summary);
  const bool is_by_lock = share_one(cells, &fault_cell::scenario);
  sheet_table table{"",
                    {{"", is_by_lock ? "lock" : "scenario", false},
                     {"", "result", false},
                     {"", "violations"},
                     {"", "recovery"}}};
  placement of_table{.level = priority::optional};
  for (const auto& [result, group] : groups) {
    const std::string word = word_of(result);
    sheet_list names{.lead = sheet_text{word + ": ", text_role::line, shade_of(*group.front())}};
    for (const fault_cell* c : group) {
      const std::string label = cell_label(*c, cells);
      names.items.push_back({{label}});
      table.rows.push_back({{label},
                            {word, shade_of(*c)},
                            {with_separators(c->violations)},
                            {recovery_text(*c) + (c->has_invalid_timings ? " (INVALID)" : "")}});
    }
    section.add_list(std::move(names),
                     {.id = word, .level = priority::shortened, .most = most_named});
    of_table.covers.push_back(word);
  }
  section.add_table(std::move(table), std::move(of_table));
}

void add_worst_timeline(const cells_by_result& groups, sheet& to) {
  for (const auto& [result, group] : groups) {
    for (const fault_cell* c : group) {
      if (c->holders.lanes.empty()) continue;
      return to.add_section().add_timeline(
          c->holders,
          {.in = medium::summary | medium::text | medium::html, .level = priority::optional});
    }
  }
}

void add_fault_answer(const std::vector<fault_cell>& cells, const cells_by_result& groups,
                      sheet& to) {
  const std::string word = to.verdict.word();
  const std::string answer = answer_sentence(cells, *groups.begin()->second.front(), to.verdict);
  if (!answer.empty()) {
    to.conclusion.add({.text = word + ": " + answer,
                       .role = text_role::headline,
                       .shade = tone_of(to.verdict),
                       .emphasis = word},
                      {.id = headline_id});
  }
  if (cells.size() > 1) to.conclusion.add({tally_text(groups)});
  add_unfinished_work(to.verdict, to.conclusion);
  std::vector<std::string> copies;
  for (const fault_cell& c : cells) {
    if (!c.reimplemented.empty()) copies.push_back(c.reimplemented);
  }
  if (copies.empty()) return;
  to.conclusion.add({"Reimplemented, without the library's own retries after a fault: " +
                         joined(distinct(copies)) + ".",
                     text_role::note});
}

}  // namespace

void add_fault_summary(const std::vector<fault_cell>& cells, sheet& to) {
  if (cells.empty()) return;
  const cells_by_result groups = by_result(cells);
  to.summary_lines = 20;
  add_fault_answer(cells, groups, to);
  add_worst_timeline(groups, to);
  add_results(cells, groups, to);
}

}  // namespace lockmark::report
