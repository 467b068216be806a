// What clients do with a lock.
#pragma once

#include <vector>

#include "harness/api/workload.hpp"

namespace lockmark::workloads {

// The plain use of a lock: acquire, work, release. Reentrant locks are acquired todo().depth times.
// Polling locks are retried as the job's retry policy says, until the wait timeout.
workload_kind mutex();

// The use of an optimistic lock: read, work, write back only if no other client has. An attempt
// succeeds when its write is committed; after a conflict it starts over, as the job's retry policy
// says, until the wait timeout. It excludes no client, so it is checked for lost updates instead.
workload_kind commit();

// A transfer or a cart: acquire each key in turn, keep the earlier ones while waiting for the next,
// optionally run a query on a second connection, work, and release the keys in reverse order.
workload_kind transaction();

// `workload: auto` chooses the first one that fits the job and the lock.
inline std::vector<workload_kind> all() {
  return {mutex(), commit(), transaction()};
}

}  // namespace lockmark::workloads
