// Recent Linux system calls, with fallbacks. An older kernel fails them with ENOSYS, and a
// container with an older seccomp profile with EPERM. All of these are safe between fork and exec.
#pragma once

#include <sys/epoll.h>
#include <sys/types.h>

#include <ctime>
#include <span>

namespace lockmark {

// epoll_pwait2 (Linux 5.11). The fallback has the same sub-millisecond precision.
int wait_for_events(int epoll, std::span<epoll_event> events, const timespec& timeout);

// close_range (Linux 5.9): closes every descriptor from `first` up.
void close_descriptors_from(int first);

// CLOSE_RANGE_CLOEXEC (Linux 5.11): marks every descriptor from `first` up close-on-exec.
void close_on_exec_from(int first);

// pidfd_open (Linux 5.3): a descriptor that is readable once the process has ended, or -1.
int open_pidfd(pid_t process);

// Whether a child has exited, without reaping it. For callers that get no pidfd.
bool child_has_exited(pid_t child);
// Whether all threads of a child have stopped, or it has exited.
bool child_has_stopped(pid_t child);

}  // namespace lockmark
