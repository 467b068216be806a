// The results of `lockmark doctor`.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace lockmark::doctor {

enum class check_status : std::uint8_t { ok, warning, failed, unchecked };

struct check_result {
  std::string name;
  check_status status = check_status::ok;
  std::string detail;  // what was observed and, unless it is ok, the remedy
};

using checklist = std::vector<check_result>;

inline auto count_of(const checklist& checks, check_status status) {
  return std::ranges::count(checks, status, &check_result::status);
}

}  // namespace lockmark::doctor
