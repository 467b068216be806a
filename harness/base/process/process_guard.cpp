#include "harness/base/process/process_guard.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

#include "harness/base/process/syscalls.hpp"

namespace lockmark {
namespace {

// The guard must not hold open descriptors whose closing others wait for. It has no standard
// output: what a runtime library still flushes there at its end must not reach the program's input.
int drop_all_but(int life, int feed) {
  const int kept = fcntl(feed, F_DUPFD, 4);  // neither of the two may be overwritten by the other
  dup2(life, STDIN_FILENO);
  dup2(kept, 3);
  close(STDOUT_FILENO);
  close(STDERR_FILENO);
  close_descriptors_from(4);
  return STDIN_FILENO;
}

// Forwards the parent's signals; false once the parent has gone.
bool obey(int life, pid_t group) {
  unsigned char number = 0;
  const auto got = read(life, &number, 1);
  if (got < 0) return true;
  kill(-group, got == 1 ? number : SIGKILL);
  return got == 1;
}

// Ends with the program's exit status or signal.
[[noreturn]] void end_like(int status) {
  if (WIFEXITED(status)) _exit(WEXITSTATUS(status));
  const rlimit no_core{0, 0};
  setrlimit(RLIMIT_CORE, &no_core);
  std::signal(SIGHUP, SIG_DFL);
  kill(getpid(), WTERMSIG(status));
  _exit(127);
}

}  // namespace

void become_guard() {
  prctl(PR_SET_NAME, "lockmark-guard");
  // If the guard is stopped when its parent dies, the kernel sends it SIGHUP and SIGCONT. It must
  // survive that to kill the program's group.
  std::signal(SIGHUP, SIG_IGN);
  prctl(PR_SET_CHILD_SUBREAPER, 1);  // orphans of the program become our children
}

void guard_program(pid_t program, int socket, int held) {
  setpgid(program, program);  // also here, so that the group exists whichever side runs first
  const int life = drop_all_but(socket, held);
  pollfd watched[2] = {{life, POLLIN, 0}, {open_pidfd(program), POLLIN, 0}};
  const int timeout_ms = watched[1].fd < 0 ? 20 : -1;  // without a pidfd, check periodically
  while (!child_has_exited(program)) {
    if (poll(watched, 2, timeout_ms) < 0) continue;
    if (watched[0].revents != 0 && !obey(life, program)) watched[0].fd = -1;
  }
  // Before the program is reaped, so that the group's number cannot have been reused.
  kill(-program, SIGKILL);
  int status = 0;
  while (waitpid(program, &status, 0) < 0 && errno == EINTR) continue;
  while (waitpid(-program, nullptr, 0) > 0 || errno == EINTR) continue;
  end_like(status);
}

}  // namespace lockmark
