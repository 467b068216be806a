// An adapter's process and its three standard streams. It runs under a guard, so it never outlives
// lockmark. Knows no protocol and no event loop: its descriptors can be watched, and nothing here
// blocks, except the destructor, which waits for the processes it kills.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "harness/base/process/child_process.hpp"
#include "harness/base/unique_fd.hpp"

namespace lockmark::exec {

class child {
 public:
  // Starts argv[0], looked up in PATH. If the program cannot be executed, the child writes so to
  // its standard error and ends with status 127. Callable from any thread. Throws std::system_error
  // if the system has no process or descriptor left.
  explicit child(const std::vector<std::string>& argv);

  // Non-blocking descriptors: the program's input, its two outputs, and one that becomes readable
  // when all of it has ended.
  int in() const { return in_.get(); }
  int out() const { return out_.get(); }
  int err() const { return err_.get(); }
  int ended() const { return process_.ended_fd(); }

  // Writes as much as it can without waiting and returns the number of bytes; -1 if there is no
  // reader any more.
  long write_now(const char* bytes, std::size_t size);
  // Reads up to `size` bytes of out() or err(); 0 at the end, -1 if there is nothing yet.
  static long read_now(int fd, char* room, std::size_t size);

  // Ends the program's input.
  void close_in();
  // Sends a signal to the program and everything it has started.
  void signal_all(int number) { process_.signal_group(number); }

  // The status as waitpid gives it; none while it runs.
  std::optional<int> status() { return process_.status(); }
  pid_t guard() const { return process_.pid(); }

 private:
  unique_fd in_;
  unique_fd out_;
  unique_fd err_;
  child_process process_;  // last, so that it is killed before its input ends
};

}  // namespace lockmark::exec
