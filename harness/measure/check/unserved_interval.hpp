// A time in which a key, a client or the whole lock was asked for a grant and got none.
#pragma once

#include <cstdint>

namespace lockmark::check {

enum class unserved_scope : std::uint8_t { key, all, client };

// A time of 0 means that there was no such event.
struct unserved_interval {
  unserved_scope scope = unserved_scope::key;
  bool has_many_clients = false;
  bool winner_waited = false;  // the grant that ended it was not prompt
  std::uint32_t key = 0;       // of the last request that was not served
  std::uint32_t client = 0;
  std::int64_t from_ns = 0;
  std::int64_t until_ns = 0;  // the last time that a request failed or was still waiting

  std::int64_t granted_ns = 0;   // the grant before it
  std::int64_t released_ns = 0;  // the end of that hold, for a key
  std::int64_t served_ns = 0;    // the grant after it
  // From the first to the last call in doubt or death that may have left one of its keys locked.
  std::int64_t doubt_from_ns = 0;
  std::int64_t doubt_until_ns = 0;
  // The last acquire in doubt, however long ago. It may still reach the server.
  std::int64_t stray_ns = 0;
  // One bit for each instance, modulo 64, that may have been using its keys.
  std::uint64_t instances = 0;
  std::uint64_t waiters = 0;  // of those, the ones that were not served

  std::int64_t waited_ns = 0;   // the part in which a request waited for a free key
  std::int64_t latency_ns = 0;  // of recent releases, on any key
  std::int64_t requests = 0;
  std::int64_t denials = 0;  // attempts, one after the other, that were refused a free key
  // Of a client: attempts that failed while others got the key; 0 if chance explains them.
  std::int64_t losses = 0;

  // Of a key: the tries that found it locked, and those that reached no server.
  std::int64_t refusals = 0;
  std::int64_t errors = 0;

  std::int64_t length_ns() const { return until_ns - from_ns; }
};

}  // namespace lockmark::check
