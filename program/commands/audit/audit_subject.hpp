// Describes a lock and its servers for the audit.
#pragma once

#include "harness/audit/subject.hpp"
#include "program/runner/catalogue.hpp"
#include "program/runner/resolved_target.hpp"

namespace lockmark::cli {

// The subject refers to `where`. Throws usage_error.
audit::subject audit_subject(const catalogue& known, resolved_target& where, config::job& job);

}  // namespace lockmark::cli
