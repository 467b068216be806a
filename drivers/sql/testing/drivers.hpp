// Creates drivers and instances for the tests of the SQL backends.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "harness/api/driver.hpp"

namespace lockmark::sql {

// Time for calls that must succeed, even on a busy machine.
inline constexpr duration enough = std::chrono::seconds{20};

// Options that are not in `chosen` have their defaults.
inline std::unique_ptr<driver> make_driver(const lock_kind& kind, std::string target, names run,
                                           const option_values& chosen = {}) {
  driver_setup setup{.target = std::move(target), .run_names = std::move(run), .options = chosen};
  for (const lock_option& o : kind.options) setup.options.emplace(o.name, o.preset);
  return kind.make(setup);
}

inline instance numbered_instance(std::uint32_t number, std::uint32_t clients) {
  return {.id = "i" + std::to_string(number),
          .number = number,
          .clients = clients,
          .session_timeout = {}};
}

}  // namespace lockmark::sql
