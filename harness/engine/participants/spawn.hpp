// A participant as a process: started, watched, signalled, reaped. Knows nothing about its work.
//
// It is lockmark itself, exec'ed in a process group of its own, so that a terminal's Ctrl-C does
// not reach it. When the thread that started it ends, for whatever reason, the kernel kills it.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>

#include "harness/base/process/child_process.hpp"
#include "harness/base/time/clock.hpp"
#include "harness/base/unique_fd.hpp"

namespace lockmark::run {

// Descriptor numbers in the new process.
inline constexpr int control_fd = 3;
inline constexpr int common_memory_fd = 4;
inline constexpr int own_memory_fd = 5;

class participant_process {
 public:
  // Executes `program participant`. Throws std::system_error if it cannot. The destructor kills the
  // process if it is still running, and reaps it.
  participant_process(const std::string& program, int common_memory, int own_memory);

  pid_t pid() const { return process_.pid(); }
  // This side of its control_fd, a socket.
  int control() const { return control_.get(); }
  // Readable once it has ended; -1 if the kernel has no pidfds.
  int ended_fd() const { return process_.ended_fd(); }

  // Its status as waitpid gives it, once it has ended; reaps it. Does not wait.
  std::optional<int> status() { return process_.status(); }
  // Sends SIGKILL and waits until it has taken effect, 200 ms at most.
  void kill();
  // The same with SIGSTOP.
  void pause();
  void resume();

 private:
  unique_fd control_;
  child_process process_;  // last, so that it is killed before its socket closes
};

}  // namespace lockmark::run
