// Stops, stalls and outages hold up all attempts. The backlog and the queues after them are their
// effects, and no causes.
#pragma once

#include "harness/analysis/diagnosis/time_account.hpp"

namespace lockmark::run {

inline bool begins_with_stop(const time_account& account) {
  return !account.named.empty() && account.named.front().advice.is(finding_type::freeze);
}

inline bool begins_with_interruption(const time_account& account) {
  return begins_with_stop(account) ||
         (!account.named.empty() && account.limit() >= resource::stalls);
}

}  // namespace lockmark::run
