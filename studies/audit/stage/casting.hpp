// Joins the clients that a sequence needs.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "studies/audit/stage/clients.hpp"
#include "studies/audit/stage/sequence.hpp"

namespace lockmark::audit {

role role_in(const subject& s, const sequence& plan, side uses);

// Adds the cast to `all`, and returns it in the order of the plan.
task<std::vector<client*>> join_cast(stage& s, const sequence& plan, clients& all);

// The same for the clients that take all permits of a semaphore but one.
using crowd_by_key = std::map<std::uint32_t, std::vector<client*>>;
task<crowd_by_key> join_crowd(stage& s, const sequence& plan, clients& all);

}  // namespace lockmark::audit
