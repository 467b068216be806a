// The verdict of each value of `--sweep`, or without one, of each row under `--require`: a table
// and a concluding sentence.
#include <algorithm>
#include <functional>
#include <map>
#include <span>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_comparison.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/output/output.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/table/comparison/layouts.hpp"
#include "studies/table/rows/language.hpp"

namespace lockmark::report {
namespace {

using verdicts::grade;
using verdicts::kind;

struct judged_value {
  std::string value;
  const row* result;
  verdicts::verdict verdict;

  bool passes() const { return verdict.is() >= grade::qualified; }
  bool fails() const { return verdict.is() == grade::fail; }
  bool is_open() const { return !passes() && !fails(); }
  bool has_reservations() const { return verdict.is() == grade::qualified; }
};

using judged_values = std::vector<judged_value>;

// In the order in which the user gave them.
judged_values values_of(const comparison& c, const row_refs& lock) {
  judged_values all;
  for (const std::string& value : c.sweep_values) {
    const auto found = std::ranges::find(lock, c.sweep_key + "=" + value, &row::sweep);
    if (found != lock.end()) all.push_back({value, *found, (*found)->verdict()});
  }
  return all;
}

// The values that share a text, such as the word of their verdict, in the order of the first.
template <class Text>
std::vector<std::pair<std::string, judged_values>> grouped_by(const judged_values& all, Text text) {
  return transformed(distinct(all, text), [&](const std::string& shared) {
    return std::pair(shared, filtered(all, [&](const auto& v) { return text(v) == shared; }));
  });
}

auto grouped_by_word(const judged_values& all, language in) {
  return grouped_by(all, [in](const judged_value& v) { return v.verdict.word(in); });
}

// "3s, 10s and 30s". REQUIRES: at least one value.
std::string value_list(const judged_values& all, language in) {
  if (all.size() == 1) return all.front().value;
  const std::string first =
      joined(std::span(all).first(all.size() - 1), &judged_value::value, list_comma(in));
  return text_of(msg<"sweep_and">(first, all.back().value), in);
}

// REQUIRES: v.is_open().
message why_open(const judged_value& v) {
  if (v.verdict.is() == grade::error) {
    const bool is_about_limit = v.verdict.findings().front().subject.starts_with("--");
    return is_about_limit ? msg<"sweep_open_metric">() : msg<"sweep_open_error">();
  }
  if (v.result->is_unmeasured()) return msg<"sweep_not_run">();
  const verdicts::obligation& deciding = v.verdict.findings().front();
  if (deciding.is == verdicts::state::refuted) return msg<"sweep_open_invalid">();
  const bool is_limit = deciding.of == kind::limit && v.result->complete;
  return is_limit ? msg<"sweep_open_limit">() : msg<"sweep_open_unfinished">();
}

// "10s and 30s meet the requirements (30s with reservations)"
std::string meeting_clause(const judged_values& meeting, bool are_all, language in) {
  const auto clause = meeting.size() == 1 ? msg<"sweep_meets">
                      : are_all           ? msg<"sweep_all_meet">
                                          : msg<"sweep_meet">;
  std::string text = text_of(clause(value_list(meeting, in)), in);
  const judged_values reserved = filtered(meeting, &judged_value::has_reservations);
  if (reserved.empty()) return text;
  if (reserved.size() == meeting.size()) return text_of(msg<"sweep_reserved">(text), in);
  return text_of(msg<"sweep_some_reserved">(text, value_list(reserved, in)), in);
}

std::vector<std::string> requirement_clauses(const judged_values& all, language in) {
  const judged_values meeting = filtered(all, &judged_value::passes);
  const judged_values open = filtered(all, &judged_value::is_open);
  std::vector<std::string> clauses{
      meeting.empty()
          ? text_of(open.empty() ? msg<"sweep_none_meets">() : msg<"sweep_none_known">(), in)
          : meeting_clause(meeting, meeting.size() == all.size(), in)};
  for (const auto& [word, values] : grouped_by_word(filtered(all, &judged_value::fails), in)) {
    const auto clause = meeting.empty()      ? msg<"sweep_failed">
                        : values.size() == 1 ? msg<"sweep_does_not">
                                             : msg<"sweep_do_not">;
    clauses.push_back(text_of(clause(value_list(values, in), word), in));
  }
  const auto cause = [in](const judged_value& v) { return text_of(why_open(v), in); };
  for (const auto& [why, values] : grouped_by(open, cause)) {
    clauses.push_back(text_of(msg<"sweep_cannot_tell">(value_list(values, in), why), in));
  }
  return clauses;
}

// "NOT HELD at 3s" and "PASS at 10s". Empty if all values pass alike.
std::vector<std::string> verdict_clauses(const judged_values& all, language in) {
  const auto groups = grouped_by_word(all, in);
  if (groups.size() == 1 && all.front().passes()) return {};
  return transformed(groups, [in](const auto& group) {
    return text_of(msg<"sweep_word_at">(group.first, value_list(group.second, in)), in);
  });
}

// The reason for the verdict, followed by the results of the other limits.
sheet_cell reason_cell(const judged_value& value, language in) {
  const verdicts::verdict& v = value.verdict;
  sheet_cell cell;
  std::vector<std::string> parts;
  if (!v.is_green()) parts.push_back(v.reason(in));
  for (const verdicts::obligation& limit : v.obligations().only({kind::limit}).all()) {
    const std::string text = verdicts::sentence_of(limit, in);
    const bool is_of_first = limit.is == verdicts::state::proven && value.result->runs.size() > 1;
    parts.push_back(is_of_first ? text_of(msg<"sweep_first_run">(text), in) : text);
    cell.covers.push_back(result_id_of(limit));
  }
  cell.text = parts.empty() ? "-" : joined(distinct(parts), {}, semicolon(in));
  return cell;
}

sheet_table verdict_table(const std::string& lock, const std::string& key, const judged_values& all,
                          const findings& found, language in) {
  sheet_table table{text_of(msg<"sweep_verdicts">(lock), in),
                    {{"", key, false},
                     {"", translated("safety", in), false},
                     {"", translated("verdict", in), false},
                     {"", translated("reason", in), false, true}}};
  for (const judged_value& v : all) {
    table.rows.push_back({{v.value},
                          found.exclusion_cell({v.result}),
                          {v.verdict.word(in), tone_of(v.verdict)},
                          reason_cell(v, in)});
  }
  return table;
}

bool any_has_limits(const std::vector<row>& rows) {
  return std::ranges::any_of(
      rows, [](const row& r) { return !r.obligations.only({kind::limit}).all().empty(); });
}

}  // namespace

void add_limit_verdicts(const comparison& c, layout_parts& to) {
  if (!any_has_limits(c.rows)) return;
  const findings found(c.rows, to);
  for (const std::string& scenario : distinct(c.rows, &row::scenario)) {
    judged_values rows;
    for (const row& r : c.rows) {
      if (r.scenario == scenario) rows.push_back({found.name(r), &r, r.verdict()});
    }
    const std::string name = translated(scenario, to.in);
    to.verdict_tables.add_table(verdict_table(name, translated("lock", to.in), rows, found, to.in));
    const judged_values meeting = filtered(rows, &judged_value::passes);
    std::vector<std::string> clauses = requirement_clauses(rows, to.in);
    if (meeting.size() == rows.size() && rows.size() > 1) {
      clauses.front() = meeting_clause(meeting, false, to.in);
    } else if (meeting.empty()) {
      const bool is_known = filtered(rows, &judged_value::is_open).empty();
      clauses.front() =
          text_of(is_known ? msg<"limits_none_meets">() : msg<"limits_none_known">(), to.in);
    }
    to.conclusion.push_back(
        sentence_of(msg<"closing_in">(name, joined(clauses, {}, semicolon(to.in))), to.in));
    to.answers.insert(to.answers.begin(), to.conclusion.back());
  }
}

void add_sweep_verdicts(const comparison& c, const findings& found, layout_parts& to) {
  const bool has_limits = any_has_limits(c.rows);
  std::multimap<grade, std::string> answers;
  for (const row_refs& lock : rows_by_lock(c.rows)) {
    const std::string name = found.name(*lock.front());
    const judged_values values = values_of(c, lock);
    to.verdict_tables.add_table(verdict_table(name, c.sweep_key, values, found, to.in));
    const std::vector<std::string> clauses =
        has_limits ? requirement_clauses(values, to.in) : verdict_clauses(values, to.in);
    if (clauses.empty()) continue;
    to.conclusion.push_back(sentence_of(
        msg<"sweep_answer">(name, c.sweep_key, joined(clauses, {}, semicolon(to.in))), to.in));
    const grade worst = joint_verdict(lock).is();
    if (has_limits || worst < grade::qualified) answers.emplace(worst, to.conclusion.back());
  }
  for (const auto& [worst, answer] : answers) to.answers.push_back(answer);
}

}  // namespace lockmark::report
