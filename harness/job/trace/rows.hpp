// Reads the rows of a trace in any supported format, one at a time.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "harness/job/trace/records.hpp"

namespace lockmark::trace {

// A file has either only requests or only the other kinds.
enum class row_kind : std::uint8_t {
  request,
  acquire,
  attempt,  // an acquire that fails if the key is held
  grant,    // an attempt that is known to have succeeded
  refusal,  // one that is known to have failed
  renewal,
  release
};

// The views are valid only during the call that receives the row.
struct row {
  std::uint64_t line = 0;
  std::int64_t time_ns = 0;
  std::string_view key;
  std::optional<duration> hold{};  // of a request; for an attempt or a renewal, the lease
  row_kind kind = row_kind::request;
  std::string_view owner{};
  std::string_view client{};
  bool hold_is_difference = false;  // of two timestamps
  std::uint16_t group = 0;          // see reading::ignored_groups
};

using row_sink = std::function<void(const row&)>;

// Detects the format, and describes it in file.read_as. Throws usage_error with the line and the
// cause.
void read_rows(reading& file, const row_sink& sink);

}  // namespace lockmark::trace
