// The output of lockmark audit --list.
#pragma once

#include <vector>

#include "studies/audit/audit.hpp"
#include "studies/audit/audit_command.hpp"

namespace lockmark::cli {

// A terminal gets only the size of each group, unless --case or --verbose asks for more.
void list_cases(const std::vector<audit::case_result>& cases, const audit_options& given);

// The cases that match --case, for any lock.
std::vector<audit::case_result> cases_without_server(const audit_options& given);

}  // namespace lockmark::cli
