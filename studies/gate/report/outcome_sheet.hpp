// The result of a gate on a terminal, in a comment and on a page.
#pragma once

#include "studies/gate/report/outcome.hpp"

namespace lockmark::gate {

void fill_outcome(const outcome& o, report::sheet& to);

}  // namespace lockmark::gate
