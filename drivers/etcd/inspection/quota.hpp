// Decides how much a command may add to etcd's database.
//
// Every grant leaves two revisions in the history until the operator compacts it. A member whose
// database reaches --quota-backend-bytes makes the cluster refuse the writes of all its clients.
// All runs of a command therefore share a budget, a part of the quota that was free when it began.
// They also stop at a fixed size below the quota, which holds for any number of commands.
#pragma once

#include <string_view>
#include <vector>

#include "drivers/etcd/inspection/member_report.hpp"
#include "harness/api/server_admin.hpp"

namespace lockmark::etcd {

// The approximate size of the history that one grant leaves.
double bytes_per_grant(std::string_view run_prefix);

// Gives each member its budget: `share` of the quota that was free when the command first saw it.
// Temporary local servers get none.
std::vector<member_report> with_budgets(std::vector<member_report> members, double share);

// Whether a run must stop, according to the member with the least room.
quota_status quota_of(const std::vector<member_report>& members, double grant_bytes);

// The same if no member reports its size, from the number of revisions since the command began.
quota_status quota_of_revisions(revision added, double grant_bytes, double share);

// Whether the load will fit.
std::vector<finding> judge_quota(const std::vector<member_report>& members, const demand& load,
                                 double grant_bytes);

}  // namespace lockmark::etcd
