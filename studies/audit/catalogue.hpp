// The cases of an audit: their stable ids, and the locks that they apply to.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "studies/audit/stage/stage.hpp"

namespace lockmark::audit {

enum class isolation : std::uint8_t {
  none,
  own_run,  // it wipes the run's data
  opening,  // the other cases rely on what it shows, so it runs before them
  basic,    // it runs next, so that even an audit that is stopped early has its result
  first,    // it counts what the whole server stores, so it runs alone after that
  last,     // it disturbs the server, so it runs after all other cases
};

enum class length : std::uint8_t {
  brief,
  slow,     // it waits for a lease or a session to expire
  lengthy,  // it waits for several, or it adds little to the others for a built-in lock
};

struct audit_case {
  std::string id;
  std::string title;
  stage::script play{};
  std::string skip_reason{};  // empty if the case applies
  isolation needs = isolation::none;
  length takes = length::brief;
  std::string doubt{};          // why it cannot be run, although it applies
  std::string unmet_premise{};  // behind the reason to skip, if any
  bool is_scripted = false;
};

// Every scripted check, including those that do not apply to this lock.
std::vector<audit_case> scripted_cases(const subject& s);

}  // namespace lockmark::audit
