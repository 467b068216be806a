// What the usual column names and event values of a trace mean. Case and punctuation are ignored.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/time/clock.hpp"
#include "harness/job/trace/mapping.hpp"

namespace lockmark::trace {

struct name_match {
  // Each leading part of a nested name that had to be dropped adds this much to the rank.
  static constexpr int nesting = 10;

  int rank = 0;                  // 0 for the most specific names
  std::optional<duration> unit;  // as in "hold_ms" or "Duration (s)"

  bool is_nested() const { return rank >= nesting; }
  int rank_of_last_part() const { return rank % nesting; }
};

std::optional<name_match> match_name(std::string_view name, role r);

// The lower-case words of a name or value: "lockKey" and "LOCK_KEY" both have "lock" and "key".
class word_list {
 public:
  explicit word_list(std::string_view text);

  // Each word of `choices` must be surrounded by spaces.
  bool has(std::string_view choices) const;
  bool ends_with(std::string_view choices) const;

 private:
  std::vector<std::string> words_;
};

// The unit that a name ends with, as in "processing_ms".
std::optional<duration> unit_in_name(std::string_view name);
bool names_a_duration(std::string_view name);
// Whether the name is that of an acquire, a wait, a lease or a limit, and therefore not of a hold.
bool names_a_wait_or_lease(std::string_view name);

enum class event_kind : std::uint8_t {
  unrelated,
  acquire,
  release,
  failure,
  other_step  // such as "waiting for the lock" or "lease renewed"
};

event_kind event_kind_of(std::string_view value);

// Whether this value of an outcome column, such as "success" or "status", reports a failure.
bool reports_failure(std::string_view column, std::string_view value);

}  // namespace lockmark::trace
