// Stores a table's record in the index of its folder, and reads it back.
#pragma once

#include <filesystem>

#include "runner/saving/result_index.hpp"
#include "studies/table/table_record.hpp"

namespace lockmark::cli {

// The value of result_index::details.
nlohmann::ordered_json table_details(const table_record& table);

// Also reads the folders of older versions, which have only table.json and the runs. Throws
// usage_error.
table_record read_table(const std::filesystem::path& folder);

}  // namespace lockmark::cli
