// The file of accepted findings: one case id or glob pattern per line, with # comments.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/audit/result.hpp"

namespace lockmark::audit {

// Throws usage_error that names the file and the line.
std::vector<std::string> read_accepted(std::string_view text, std::string_view file);

// Marks the accepted failures, and adds a note for each pattern whose cases no longer fail.
void apply_accepted(audit_result& r, const std::vector<std::string>& patterns);

// A file that accepts every failure of this audit.
std::string accepted_text(const audit_result& r);

}  // namespace lockmark::audit
