// The reasons for a gate's verdict, as people see them.
#pragma once

#include <string>
#include <vector>

#include "studies/gate/report/outcome.hpp"

namespace lockmark::gate {

// The saved reasons with the metrics' labels, the most important first. A latency that is high
// because attempts failed is reported as those failures.
std::vector<std::string> shown_reasons(const outcome& o);

// The verdict's findings that no reason states, followed by the session's notes.
std::vector<std::string> shown_notes(const outcome& o, const verdicts::verdict& v);

}  // namespace lockmark::gate
