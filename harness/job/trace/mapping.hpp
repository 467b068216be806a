// The column mapping of a trace, as in "time=ts:ms,key=attributes."lock.key",hold=none".
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/base/time/clock.hpp"
#include "harness/job/values/problem.hpp"

namespace lockmark::trace {

enum class role : std::uint8_t { time, date, start, end, key, hold, event, owner, outcome, where };

inline constexpr std::array all_roles{role::time,    role::date, role::start, role::end,
                                      role::key,     role::hold, role::event, role::owner,
                                      role::outcome, role::where};

std::string_view role_name(role r);

template <class T>
class by_role {
 public:
  T& operator[](role r) { return items_.at(static_cast<std::size_t>(r)); }
  const T& operator[](role r) const { return items_.at(static_cast<std::size_t>(r)); }
  bool operator==(const by_role&) const = default;

 private:
  std::array<T, all_roles.size()> items_{};
};

struct column_name {
  std::string plain;    // the parts of a nested name joined with dots
  std::string spelled;  // with the quotes that a mapping needs; empty for "none"

  bool operator==(const column_name&) const = default;
};

// Appends one part of a nested name to its spelling.
void append_spelled(std::string& spelled, std::string_view part);

struct column_choice {
  column_name name;
  std::optional<duration> unit;

  bool operator==(const column_choice&) const = default;
};

// Alternatives for the value of a column. Case is ignored, and "*text*" matches a part.
using value_list = std::vector<std::string>;
bool is_listed(std::string_view value, const value_list& list);

struct mapping {
  by_role<std::optional<column_choice>> columns;  // a role without a choice is detected
  value_list acquire;                             // values of the event column
  value_list release;
  value_list wanted;                 // values of the `where` column
  std::optional<duration> spread;    // the resolution of the times; zero keeps them as they are
  std::optional<char> decimal_mark;  // '.' or ','; the other one separates thousands

  bool ignores(role r) const {
    const std::optional<column_choice>& choice = columns[r];
    return choice && choice->name.spelled.empty();
  }
  bool names(role r) const { return columns[r] && !ignores(r); }
  bool operator==(const mapping&) const = default;
};

std::expected<mapping, config::problem> parse_mapping(std::string_view text);
std::string print_mapping(const mapping& columns);

// "ms" for a millisecond. REQUIRES: a unit that a mapping accepts.
std::string_view unit_name(duration unit);

}  // namespace lockmark::trace
