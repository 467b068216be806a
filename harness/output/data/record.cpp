#include "harness/output/data/record.hpp"

#include "harness/base/lists.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {

json text_or_null(const std::string& text) {
  return text.empty() ? json() : json(text);
}

void append_fields(const record& fields, record& to) {
  to.insert(to.end(), fields.begin(), fields.end());
}

void set_fields(const record& fields, json& to) {
  for (const auto& [name, value] : fields) to[std::string(name)] = value;
}

json objects_of(const std::vector<record>& records) {
  json all = json::array();
  for (const record& r : records) set_fields(r, all.emplace_back(json::object()));
  return all;
}

std::string csv_document(const record& columns, const std::vector<record>& records) {
  std::string text = joined(columns, &record::value_type::first, ",") + "\r\n";
  const auto cell = [](const record::value_type& field) {
    if (!field.second.is_array()) return csv_cell(field.second);
    return csv_text(joined(field.second, [](const json& one) { return shown(one, "null"); }, "; "));
  };
  for (const record& r : records) text += joined(r, cell, ",") + "\r\n";
  return text;
}

std::string json_document(const json& content) {
  return content.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

}  // namespace lockmark::report
