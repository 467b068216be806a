// The user's requests to stop: SIGINT, SIGTERM and SIGHUP.
#pragma once

#include <atomic>
#include <stdexcept>

namespace lockmark {

// The user interrupted the command before a run began. Exit status 3.
struct interrupted_error : std::runtime_error {
  using runtime_error::runtime_error;
};

// The number of these signals since the program began. The first call installs the handlers;
// a third signal ends the process at once. SIGHUP counts only if it is the first.
const std::atomic<int>& interrupts();

// The same number, without installing the handlers.
int interrupts_so_far();

}  // namespace lockmark
