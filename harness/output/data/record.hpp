// Flat records, which the CSV and JSON formats are made of.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockmark::report {

// Names and values. Null is unknown.
using record = std::vector<std::pair<std::string_view, nlohmann::ordered_json>>;

// Null for an empty text.
nlohmann::ordered_json text_or_null(const std::string& text);

void append_fields(const record& fields, record& to);
// Adds the fields to a JSON object.
void set_fields(const record& fields, nlohmann::ordered_json& to);

// An array with one object per record.
nlohmann::ordered_json objects_of(const std::vector<record>& records);

// RFC 4180. The header has the names of `columns`, and all records have the same fields. The
// elements of an array are separated by "; ".
std::string csv_document(const record& columns, const std::vector<record>& records);

// Indented, with a final line break. Invalid UTF-8 is replaced.
std::string json_document(const nlohmann::ordered_json& content);

}  // namespace lockmark::report
