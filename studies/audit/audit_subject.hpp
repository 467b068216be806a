// Describes a lock and its servers for the audit.
#pragma once

#include "runner/jobs/catalogue.hpp"
#include "runner/servers/resolved_target.hpp"
#include "studies/audit/stage/subject.hpp"

namespace lockmark::cli {

// The subject refers to `where`. Throws usage_error.
audit::subject audit_subject(const catalogue& known, resolved_target& where, config::job& job);

}  // namespace lockmark::cli
