// Generates the JSON schema of run.json.
//
// stored::run_record determines the fields, their order and types, and which can be null.
// run_fields.yaml adds what C++ cannot express, such as descriptions.
#pragma once

#include <string>

namespace lockmark::schema {

// Relative to the root of the repository.
inline constexpr const char* fields_file = "tools/schema/run_fields.yaml";
inline constexpr const char* schema_file = "results/schema/run.schema.json";

// Returns the text of `schema_file`. `fields` is the text of `fields_file`. Throws
// std::runtime_error if it lacks a field of the record, or describes one that the record lacks.
std::string run_schema(const std::string& fields);

}  // namespace lockmark::schema
