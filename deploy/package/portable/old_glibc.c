// Replaces the functions that lockmark would otherwise import from glibc 2.35 and 2.36. The
// linker's --wrap option redirects the calls here.
#define _GNU_SOURCE
#include <math.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <unistd.h>

// Unlike glibc's wrapper, this is not a cancellation point. lockmark never cancels a thread.
int __wrap_epoll_pwait2(int epoll, struct epoll_event* events, int capacity,
                        const struct timespec* timeout, const sigset_t* mask) {
  const size_t kernel_mask_bytes = _NSIG / 8;
  return (int)syscall(SYS_epoll_pwait2, epoll, events, capacity, timeout, mask, kernel_mask_bytes);
}

int __wrap_pidfd_open(pid_t pid, unsigned flags) {
  return (int)syscall(SYS_pidfd_open, pid, flags);
}

int __wrap_pidfd_send_signal(int pidfd, int number, siginfo_t* info, unsigned flags) {
  return (int)syscall(SYS_pidfd_send_signal, pidfd, number, info, flags);
}

// glibc 2.35 gave hypot a new symbol version, but not hypotl.
double __wrap_hypot(double x, double y) {
  return (double)hypotl(x, y);
}
