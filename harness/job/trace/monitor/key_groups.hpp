// Tells the locks in a MONITOR log from other keys that are written in the same way.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "harness/job/trace/rows.hpp"

namespace lockmark::trace {

enum class lock_source : std::uint8_t {
  command,
  script,
  unlisted_script,  // only its call is in the log, so its effect is a guess
};

class key_groups {
 public:
  // Returns the number of the key's group.
  std::uint16_t count(std::string_view key, row_kind kind, lock_source source, std::uint64_t line);
  // For a script that changes data in no way that a known lock does.
  void count_unknown_script(std::uint64_t line) { unknown_scripts_.add({1, line}); }

  // The groups that are not locks. Throws usage_error if the log has no locks, or is ambiguous.
  std::set<std::uint16_t> find_unrelated(const line_reader& lines) const;

 private:
  struct line_count {
    std::uint64_t count = 0;
    std::uint64_t first_line = 0;

    void add(const line_count& more);
  };

  struct group {
    line_count attempts;        // by SET NX
    line_count grants;          // by a script that checks the key and then writes it
    line_count unlisted_calls;  // other than attempts
    bool is_released = false;
    bool is_released_by_script = false;

    bool has_locks() const {
      return (attempts.count > 0 && is_released) || (grants.count > 0 && is_released_by_script);
    }
  };

  std::map<std::string, std::uint16_t> numbers_;  // by pattern
  std::vector<group> groups_;
  line_count unknown_scripts_;
};

}  // namespace lockmark::trace
