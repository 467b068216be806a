// Checks the parts of a URL against the rules of its scheme (scheme.hpp) and makes a target of
// them. parse_target() and the translator of other clients' connection strings both end here.
#pragma once

#include "harness/job/target/target.hpp"
#include "harness/job/target/url.hpp"
#include "harness/job/values/problem.hpp"

namespace lockmark::config {

// For the schemes of servers on the network. Fills in default ports, and reads the secrets that the
// query refers to. Problems are as for parse_target().
std::expected<target, problem> read_target(const url& parts);

}  // namespace lockmark::config
