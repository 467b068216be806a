// The file of `table --targets`: one line `name: URL` for each cluster.
#pragma once

#include <string>
#include <vector>

#include "studies/table/table_lines.hpp"

namespace lockmark::cli {

// Returns at least one target, in file order. A name is any UTF-8 text without control characters;
// it is only displayed and never becomes part of a path. Throws usage_error and config_error.
std::vector<named_target> read_targets_file(const std::string& file);

}  // namespace lockmark::cli
