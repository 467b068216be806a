// The times at which a correct lock may be unavailable. These are upper bounds for progress rules.
#pragma once

#include <vector>

#include "studies/audit/model/contract.hpp"
#include "studies/audit/model/history.hpp"

namespace lockmark::audit {

// A time in which a client may have had the lock on the server, whether or not it knew.
struct claim {
  const call_record* origin = nullptr;
  time_point from{};
  time_point until = never;
  bool ends_by_expiry = false;
  bool is_in_call = false;  // it lasts as long as a call that suffers a fault
  // If nobody is entitled meanwhile: why the lock may still be blocked.
  const char* limit = nullptr;
};

std::vector<claim> claims_in(const lock_contract& lock, const history& h);

struct stretch {
  time_point from{};
  time_point until{};
};

// The times since `from` at which a correct lock has room for a call like `asking`, and its client
// can reach the server. The last stretch may last until `never`.
std::vector<stretch> free_stretches(const lock_contract& lock, const history& h,
                                    const std::vector<claim>& claims, const call_record& asking,
                                    time_point from);

// The fault during the call or, after a refusal, the one that struck its clean-up in the
// background.
const fault_record* fault_affecting(const history& h, const call_record& c);

// The time after which a silent client has lost its locks, or zero if it keeps them.
duration time_to_expire(const lock_contract& lock);

}  // namespace lockmark::audit
