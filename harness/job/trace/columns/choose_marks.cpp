// Decides whether a point or a comma in the numbers of a trace separates thousands.
#include <fmt/format.h>

#include "harness/job/trace/columns/column_search.hpp"
#include "harness/job/trace/values.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::trace {
namespace {

// What the sampled numbers of a column show about one mark.
struct mark_evidence {
  bool groups = false;       // as in 1,250,000
  bool is_decimal = false;   // as in 0,25
  bool is_omitted = false;   // as in 1250
  std::string_view unclear;  // such as 1,250
};

mark_evidence evidence_of(const column_search& search, std::size_t index, char mark) {
  mark_evidence found;
  if (search.rows[index].numbers == 0) return found;
  for (const record* const r : search.rows.records()) {
    const std::string_view text = (*r)[index];
    const auto number = parse_plain_number(text);
    if (!number) continue;
    const auto grouped = parse_grouped(text);
    if (text.find(mark) == std::string_view::npos) {
      found.is_omitted = found.is_omitted || (!grouped && *number >= 1000);
    } else if (!grouped || grouped->mark != mark) {
      found.is_decimal = true;
    } else if (grouped->is_certain) {
      found.groups = true;
    } else if (found.unclear.empty()) {
      found.unclear = text;
    }
  }
  return found;
}

bool has_decimal_commas(const column_search& search) {
  for (std::size_t i = 0; i < search.file.shape.columns.size(); ++i) {
    const column_profile& values = search.rows[i];
    if (values.numbers == values.filled && evidence_of(search, i, ',').is_decimal) return true;
  }
  return false;
}

// Fractions of these units are rare.
bool is_fine_unit(const column& c) {
  return c.unit && *c.unit <= std::chrono::microseconds{1};
}

void report_unclear_number(column_search& search, const column& c, char mark,
                           std::string_view example) {
  const bool is_point = mark == '.';
  const std::string text = fmt::format(
      "the {} in {} of {} could be a decimal mark (decimal={}) or a thousands separator "
      "(decimal={})",
      is_point ? "point" : "comma", config::in_quotes(example), search.label(c.index),
      is_point ? "point" : "comma", is_point ? "comma" : "point");
  // A point in JSON is almost always that of a JSON number.
  if (is_point && search.file.shape.is_json)
    return search.file.read_as.warnings.push_back(text + "; it is read as a decimal mark");
  search.doubts.push_back(text);
  const bool has_semicolons = search.file.shape.separator == ';';
  const bool point_groups =
      c.unit == std::chrono::nanoseconds{1} || (has_semicolons && is_fine_unit(c));
  const bool is_comma = has_decimal_commas(search) || (is_point ? point_groups : has_semicolons);
  search.plan.decimal_mark = is_comma ? ',' : '.';
}

number_marks marks_of(column_search& search, const column& c, bool is_comma_locale) {
  const mark_evidence point = evidence_of(search, c.index, '.');
  const mark_evidence comma = evidence_of(search, c.index, ',');
  if (const auto decimal = search.file.given.decimal_mark) {
    const bool is_point = *decimal == '.';
    if ((is_point ? comma : point).is_decimal) return {};
    return {.group = is_point ? ',' : '.', .doubtful = {}};
  }
  if (point.groups && !point.is_decimal) return {.group = '.', .doubtful = {}};
  if (comma.groups && !comma.is_decimal) return {.group = ',', .doubtful = {}};
  bool doubts_point =
      !point.is_decimal && !point.is_omitted && (is_comma_locale || is_fine_unit(c));
  const bool doubts_comma =
      !comma.is_decimal && !comma.is_omitted && (!is_comma_locale || is_fine_unit(c));
  if (doubts_point && !point.unclear.empty()) report_unclear_number(search, c, '.', point.unclear);
  if (doubts_comma && !comma.unclear.empty()) report_unclear_number(search, c, ',', comma.unclear);
  if (search.file.shape.is_json) doubts_point = false;
  if (!doubts_point) return {.group = 0, .doubtful = doubts_comma ? "," : ""};
  return {.group = 0, .doubtful = doubts_comma ? ".," : "."};
}

}  // namespace

void choose_marks(column_search& search) {
  const bool is_comma_locale = search.file.shape.separator == ';' || has_decimal_commas(search);
  for (const role r : {role::time, role::start, role::end, role::hold}) {
    for (column& c : search.plan.columns[r]) c.marks = marks_of(search, c, is_comma_locale);
  }
}

}  // namespace lockmark::trace
