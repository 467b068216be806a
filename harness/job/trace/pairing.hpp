// Pairs acquire and release events into requests, in bounded memory.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "harness/job/trace/record_file.hpp"
#include "harness/job/trace/rows.hpp"

namespace lockmark::trace {

// A row that is not a whole request. Its texts are hashed.
struct lock_event {
  std::int64_t time_ns = 0;
  std::uint64_t key = 0;
  std::uint64_t line = 0;
  std::uint32_t owner = 0;  // 0 if unknown
  std::uint32_t client = 0;
  std::uint32_t lease_ms = 0;  // 0 if there is none
  std::uint16_t kind = 0;      // a row_kind; this size leaves no padding in the file
  std::uint16_t group = 0;

  static lock_event of(const row& r);
};

using request_sink =
    std::function<void(std::int64_t time_ns, std::uint64_t key, std::optional<duration> hold)>;

// Both take events in order of time and pass on the requests in order of time. A request without a
// release has no hold time. Events that become no request are counted in file.read_as.

// For acquires that were granted, as an application logs them.
void pair_acquires(const record_file<lock_event>& events, reading& file, const request_sink& sink);
// For attempts whose outcome may be unknown, as Redis MONITOR shows them.
void pair_attempts(const record_file<lock_event>& events, reading& file, const request_sink& sink);

}  // namespace lockmark::trace
