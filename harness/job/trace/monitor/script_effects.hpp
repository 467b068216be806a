// Finds what a Redis script did to locks, from the commands that MONITOR lists for it.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "harness/job/trace/monitor/monitor_line.hpp"
#include "harness/job/trace/rows.hpp"

namespace lockmark::trace {

// The views point into the lines that the effect was found in.
struct lock_effect {
  row_kind kind = row_kind::attempt;
  std::string_view key;
  std::string_view owner{};   // empty if unknown
  std::string_view client{};  // empty for an attempt that succeeds if the owner holds the lock
  std::optional<duration> lease{};
};

struct script_effects {
  std::vector<lock_effect> on_locks;
  bool writes_other_data = false;  // and has no effect on a lock
};

class script_reader {
 public:
  // `call` is null if the log does not have it. REQUIRES: there is at least one command.
  script_effects effects_of(const monitor_line* call, std::span<const monitor_line> commands);

 private:
  // Where the call of a script that has granted a lock has the key and the owner.
  struct lock_arguments {
    std::size_t key = 0;
    std::optional<std::size_t> owner;
  };

  void remember(const monitor_line& call, const lock_effect& grant);
  std::optional<lock_effect> find_refusal(const monitor_line* call,
                                          std::span<const monitor_line> commands) const;

  std::unordered_map<std::size_t, lock_arguments> granting_;  // by the hash of the script
};

}  // namespace lockmark::trace
