// After the load, a new instance tries to acquire each key that the history marks as a suspect.
//
// The load's sessions must still be open, because closing them would free a leaked lock. The probe
// is not part of the history or of any count.
#pragma once

#include <functional>

#include "harness/engine/run/run_job.hpp"

namespace lockmark::run {

// The probe does not wait for a lease or session that expires later than this after its start.
inline constexpr duration max_probe_wait = std::chrono::seconds{45};

// Ends early on an interrupt. A driver's exception leaves the verdict unconfirmed. Calls `on_tick`
// five times a second. The arguments must outlive the task.
task<progress_verdict> probe_suspects(loop& l, const setup& s, const result& r,
                                      std::function<void()> on_tick);

}  // namespace lockmark::run
