// The only code that starts a process. The object owns the process: it watches, signals and reaps
// it. Knows no protocol and no event loop.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <csignal>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "harness/base/unique_fd.hpp"

namespace lockmark {

struct child_options {
  static constexpr int null_device = -1;

  std::string program;
  std::vector<std::string> arguments{};
  std::string name{};        // the child's argv[0]; empty: `program`
  bool search_path = false;  // find and run `program` as a shell would
  std::string directory{};   // empty: the caller's
  // Changes to the caller's environment, in order. "NAME=value" sets a variable; "NAME" removes it.
  std::vector<std::string> environment{};
  // Pairs of a number in the child and the caller's descriptor (or null_device) that it receives.
  // Standard streams that are not listed are inherited.
  std::vector<std::pair<int, int>> descriptors{};
  bool inherit_descriptors = false;  // also pass on all others that are not close-on-exec
  // The child leads a new process group, which the terminal's signals do not reach, and starts with
  // default signal settings. Otherwise it ignores and blocks the same signals as the caller.
  bool own_group = true;
  // Sent to the child when the *thread* that started it ends; 0: none.
  int parent_death_signal = SIGKILL;
  // Runs in the child, which may share the caller's memory. It may only make system calls.
  void (*before_exec)() = nullptr;
};

// Statuses are as waitpid gives them; see describe_status() in process.hpp. Any thread may start a
// child. An object is not thread-safe. Failures throw std::system_error.
class child_process {
 public:
  child_process() = default;  // owns no process
  // Returns once the program runs. If it cannot, the error names the program and the reason.
  explicit child_process(const child_options& options);

  // Starts the program under a guard (child_process.cpp), so that neither it nor its process group
  // outlives this process. pid() is the guard's, signals go to the program's group, and the status
  // is the program's. Does not wait: if the program cannot be executed, it writes the reason to its
  // standard error and ends with status 127. The guard keeps the descriptor `held` open.
  // REQUIRES: options.own_group and a parent_death_signal of SIGKILL.
  static child_process guarded(const child_options& options, int held);

  // Runs `body` in a copy of this process, with all signals blocked, and exits with status 0.
  static child_process forked(const std::function<void()>& body);

  child_process(child_process&& other) noexcept { swap(other); }
  child_process& operator=(child_process&& other) noexcept {
    swap(other);
    return *this;
  }
  // Unless the process has been reaped, kills it and its own group, and reaps it.
  ~child_process();

  pid_t pid() const { return pid_; }
  // Readable once the process has ended. -1 if the kernel has no pidfds and there is no guard.
  int ended_fd() const { return pidfd_ ? pidfd_.get() : guard_socket_.get(); }

  // These do nothing once the process has been reaped, because its id may have been reused.
  void signal(int number);
  void signal_group(int number);  // the same as signal() without an own group

  // Return whether the process has exited, or stopped or exited, within the limit. Do not reap.
  bool exits_within(std::chrono::milliseconds limit) const;
  bool stops_within(std::chrono::milliseconds limit) const;
  // Reaps the process if it has ended. Does not wait.
  std::optional<int> status();
  // Waits until the process has ended, and reaps it.
  int wait();

  // Gives up ownership. The caller reaps the process or lets it outlive this one.
  // REQUIRES: no guard.
  pid_t release();

 private:
  void adopt(pid_t pid);
  void swap(child_process& other) noexcept;
  bool is_unreaped() const { return pid_ > 0 && !status_; }

  pid_t pid_ = 0;
  bool own_group_ = false;
  unique_fd pidfd_;
  unique_fd guard_socket_;
  std::optional<int> status_;
};

}  // namespace lockmark
