// Summarizes how the clients behaved in a history, without times, keys and owners.
#pragma once

#include <cstddef>
#include <set>

#include "studies/audit/model/history.hpp"

namespace lockmark::audit {

// Each client's requests, kinds of reply and results form a chain. A pattern is the hash of three
// consecutive links, so a polling loop has the same patterns however often it repeats.
std::set<std::size_t> patterns_in(const history& h);

}  // namespace lockmark::audit
