// The transient errors of etcd, and the calls that can fail with each.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "drivers/framing/text.hpp"

namespace lockmark::framing {

// How much a call depends on Raft, in ascending order.
enum class raft_use : std::uint8_t { none, read, proposal };

struct etcd_transient_error {
  std::string_view name;
  std::string_view grpc_status;
  std::string_view http_status;
  std::string_view text;
  raft_use needs;  // at least
};

inline constexpr auto etcd_errors = std::to_array<etcd_transient_error>({
    {"leaderchanged", "14", "503 Service Unavailable", "etcdserver: leader changed",
     raft_use::none},
    {"toomanyrequests", "8", "429 Too Many Requests", "etcdserver: too many requests",
     raft_use::proposal},
    {"timeout", "14", "503 Service Unavailable", "etcdserver: request timed out", raft_use::read},
});

// `txn_writes` matters only for KV/Txn, and `is_serializable` only for KV/Range. The Lock and
// Election services are left out, because they do not pass on the status of their inner calls.
inline raft_use raft_use_of(std::string_view method, bool txn_writes, bool is_serializable) {
  if (method == "KV/Txn") return txn_writes ? raft_use::proposal : raft_use::read;
  if (method == "KV/Range") return is_serializable ? raft_use::none : raft_use::read;
  const bool proposes =
      is_among(method, {"KV/Put", "KV/DeleteRange", "Lease/LeaseGrant", "Lease/LeaseRevoke"});
  return proposes ? raft_use::proposal : raft_use::none;
}

}  // namespace lockmark::framing
