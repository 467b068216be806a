// Takes two clients through the life of a lock: acquire, wait, renew, hand-off and release.
#pragma once

#include <cstdint>
#include <string>

#include "harness/api/driver.hpp"
#include "harness/engine/doctor/checklist.hpp"

namespace lockmark::doctor {

struct exercise_plan {
  std::string run_id;
  features has;
  safety promises = safety::none;
  std::uint32_t holders = 1;  // how many clients may hold the key at once; 0: any number
  bool with_readers = false;
  duration session_timeout{};
};

// Uses key 0 of a prepared driver. Returns one result for each step that applies to the lock; the
// steps after a failed one are unchecked. Closes its sessions and does not throw.
task<checklist> exercise_lock(loop& l, driver& lock, const exercise_plan& plan);

}  // namespace lockmark::doctor
