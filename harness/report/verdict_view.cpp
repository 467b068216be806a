#include "harness/report/verdict_view.hpp"

#include <algorithm>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/report/output.hpp"
#include "harness/report/sheet/sheet.hpp"
#include "harness/verdict/saved.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t most_extra_findings = 3;

// JUnit has no element for "undecided". What was stopped or stayed open is skipped, and what needs
// a repair is an error.
test_case::outcome junit_outcome(const verdicts::verdict& v) {
  switch (v.is()) {
    case verdicts::grade::pass: return test_case::outcome::passed;
    case verdicts::grade::qualified: return test_case::outcome::skipped;
    case verdicts::grade::fail: return test_case::outcome::failed;
    case verdicts::grade::error: return test_case::outcome::error;
    case verdicts::grade::undecided: break;
  }
  const bool is_open = v.type() == "interrupted" || v.type() == "inconclusive";
  return is_open ? test_case::outcome::skipped : test_case::outcome::error;
}

bool says(const sheet_section& section, const std::string& text) {
  return std::ranges::any_of(section.blocks, [&text](const sheet_block& block) {
    const auto* const said = std::get_if<sheet_text>(&block);
    return said != nullptr && said->text.find(text) != std::string::npos;
  });
}

bool has_cell_with(const sheet& s, const std::string& text) {
  const auto has_text = [&text](const sheet_cell& c) { return c.text.find(text) != text.npos; };
  const auto is_in_row = [&](const auto& cells) { return std::ranges::any_of(cells, has_text); };
  for (const sheet_section& section : s.sections) {
    for (const sheet_block& block : section.blocks) {
      const auto* const table = std::get_if<sheet_table>(&block);
      if (table != nullptr && std::ranges::any_of(table->rows, is_in_row)) return true;
    }
  }
  return false;
}

// Leaves out the limits whose results the conclusion or a table already shows.
void add_missing_limits(sheet& to) {
  for (const auto& limit : to.verdict.obligations().only({verdicts::kind::limit}).all()) {
    const std::string line = verdicts::sentence_of(limit);
    const std::string result = text_of(limit.why);
    if (says(to.conclusion, line) || (!result.empty() && has_cell_with(to, result))) continue;
    to.conclusion.add({line, text_role::line});
  }
}

void add_headline(sheet& to) {
  const verdicts::verdict& v = to.verdict;
  std::vector<sheet_block> lines;
  if (to.made_for == medium::html) {
    lines = {sheet_text{v.word(to.in), text_role::headline}, sheet_text{v.explanation(to.in)}};
  } else {
    lines = {sheet_text{.text = v.headline(to.in), .shade = tone_of(v), .emphasis = v.word(to.in)}};
  }
  to.conclusion.blocks.insert(to.conclusion.blocks.begin(), lines.begin(), lines.end());
  to.has_headline = true;
}

void add_missing_findings(sheet& to) {
  std::size_t added = 0;
  for (const verdicts::obligation& o : to.verdict.findings()) {
    const std::string why = text_of(o.why, to.in);
    if (!why.empty() && says(to.conclusion, why)) continue;
    to.conclusion.add({"note: " + verdicts::sentence_of(o, to.in), text_role::line});
    if (++added == most_extra_findings) return;
  }
}

}  // namespace

tone tone_of(const verdicts::verdict& v) {
  if (v.is_green()) return tone::good;
  return v.is() <= verdicts::grade::error ? tone::bad : tone::doubtful;
}

tone tone_of_lock(const verdicts::verdict& v) {
  const verdicts::lock_state lock = verdicts::lock_state_of(v.obligations());
  if (lock >= verdicts::lock_state::stuck) return tone::bad;
  if (lock != verdicts::lock_state::held) return tone::doubtful;
  return v.is_green() ? tone::good : tone::plain;
}

void set_result(test_case& c, const verdicts::verdict& v, const std::string& message) {
  c.how = junit_outcome(v);
  c.grade = v.is();
  c.type = v.type();
  c.message = v.is_green() || message.empty() ? v.reason() : message;
  // The case of a table's row starts as that of one of its runs.
  std::erase_if(c.properties, [](const auto& property) { return property.first == "limit"; });
  for (std::string& line : limit_lines(v)) c.properties.emplace_back("limit", std::move(line));
}

void set_not_applicable(test_case& c, std::string type, std::string message) {
  c.how = test_case::outcome::skipped;
  c.grade = verdicts::grade::pass;
  c.type = std::move(type);
  c.message = std::move(message);
}

std::vector<test_case> junit_cases(const output& result) {
  const verdicts::verdict v = verdicts::conclude(result.obligations);
  std::vector<test_case> cases = result.cases;
  if (v.is_green()) return cases;
  test_case whole;
  whole.scenario = result.command;
  whole.name = result.command.empty() ? "lockmark" : "lockmark " + result.command;
  set_result(whole, v);
  // An undecided case may be skipped, which does not show an error of the command.
  const auto shows_it = [&whole](const test_case& c) {
    return c.grade <= whole.grade && (c.how == whole.how || c.how != test_case::outcome::skipped);
  };
  if (std::ranges::none_of(cases, shows_it)) cases.push_back(std::move(whole));
  return cases;
}

void add_verdict(sheet& to) {
  if (to.has_headline) {
    if (to.lists_findings) add_missing_findings(to);
  } else if (!to.verdict.is_green()) {
    add_headline(to);
  }
  add_missing_limits(to);
}

std::vector<std::string> limit_lines(const verdicts::verdict& v) {
  std::vector<std::string> lines;
  for (const verdicts::obligation& o : v.obligations().all()) {
    if (o.of == verdicts::kind::limit) lines.push_back(verdicts::sentence_of(o));
  }
  return lines;
}

std::string json_document(nlohmann::ordered_json content, const verdicts::verdict& v) {
  if (content.is_object()) content["conclusion"] = verdicts::conclusion_json(v);
  if (content.is_array()) {
    for (auto& element : content) element["command_grade"] = name_of(v.is());
  }
  return json_document(content);
}

std::string csv_document(record columns, std::vector<record> records, const verdicts::verdict& v,
                         std::string_view first_columns) {
  const record added{{"command_grade", name_of(v.is())}, {"limits", limit_lines(v)}};
  const std::vector<std::string_view> order = split(first_columns, ',');
  const auto position = [&order](const record::value_type& field) {
    return std::ranges::find(order, field.first);
  };
  const auto complete = [&](record& fields) {
    append_fields(added, fields);
    std::ranges::stable_sort(fields, {}, position);
  };
  complete(columns);
  std::ranges::for_each(records, complete);
  return csv_document(columns, records);
}

}  // namespace lockmark::report
