#include "harness/output/verdict_view.hpp"

#include <algorithm>

#include "harness/analysis/verdict/saved.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::report {
namespace {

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
