// The facts about a table row that depend on its backend, which the harness does not know.
#pragma once

#include "harness/output/rows/row.hpp"

namespace lockmark::cli {

// Resolves the connection mode `auto`, and names the library that a built-in lock imitates.
report::row with_backend_labels(report::row r);

// The library that a built-in lock reimplements. Empty for any other lock.
std::string library_of(std::string_view lock, std::string_view implementation);

// `mode` is spelled as in a job. Replaces "auto" by what it means for this built-in lock.
std::string connections_in_effect(std::string_view lock, const std::string& mode);

}  // namespace lockmark::cli
