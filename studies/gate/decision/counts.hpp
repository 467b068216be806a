// Compares counts that do not depend on timing, such as the commands per grant without contention.
#pragma once

#include <optional>

#include "studies/gate/decision/samples.hpp"

namespace lockmark::gate {

// Whether the count is worse than in the same pair, or than in every stored run.
bool is_count_worse(const metric& m, std::size_t index, const samples& all);

// A server also counts lockmark's own queries and the commands that set up connections. Returns the
// whole number of commands per grant if that overhead explains the rest, and otherwise `per_grant`.
double without_overhead(double per_grant, double grants, double clients);

// The whole number that a server counted in nearly all blocks of a side, given at least
// `least_blocks`. Other traffic on the server would vary from block to block.
std::optional<double> steady_count(const std::vector<round_blocks>& side, std::size_t index,
                                   std::size_t least_blocks);

}  // namespace lockmark::gate
