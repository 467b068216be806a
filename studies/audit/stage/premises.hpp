// What must have happened before a sequence can pass.
#pragma once

#include <optional>
#include <string>

#include "studies/audit/stage/sequence.hpp"

namespace lockmark::audit {

struct unmet_premise {
  std::string_view name;  // one of those in namespace premise
  std::string reason;
};

// Checks that the planned hold was granted, and that a planned waiter waited. The injectors know
// whether the faults struck. `client_numbers` has the history's number for each of the cast.
std::optional<unmet_premise> find_unmet_premise(const sequence& planned, const lock_contract& lock,
                                                const history& h,
                                                const std::vector<std::uint32_t>& client_numbers);

// A case about recovery cannot pass while the client's acquires still end with errors. On a slow
// machine, they may be too far apart to prove that it never recovers.
std::optional<unmet_premise> find_unshown_recovery(const history& h, std::uint32_t client);

}  // namespace lockmark::audit
