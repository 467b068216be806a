#include "harness/base/process/syscalls.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <cstring>

#include "harness/base/process/process.hpp"

namespace lockmark {
namespace {

// Lists /proc because the descriptor limit can be a billion. opendir would allocate memory.
void for_each_descriptor_from(int first, void (*action)(int)) {
  const int directory = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) {
    const auto end = static_cast<int>(std::min<std::uint64_t>(descriptor_limit(), 1U << 20));
    for (int fd = first; fd < end; ++fd) action(fd);
    return;
  }
  alignas(dirent64) char buffer[4096 + sizeof(dirent64)];
  for (ssize_t size = 0; (size = getdents64(directory, buffer, 4096)) > 0;) {
    for (ssize_t offset = 0; offset < size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(buffer + offset);
      offset += entry->d_reclen;
      int fd = -1;
      std::from_chars(entry->d_name, entry->d_name + std::strlen(entry->d_name), fd);
      if (fd >= first && fd != directory) action(fd);
    }
  }
  close(directory);
}

bool child_is_in_state(pid_t child, int states) {
  siginfo_t info{};
  return waitid(P_PID, static_cast<id_t>(child), &info, states | WNOHANG | WNOWAIT) != 0 ||
         info.si_pid == child;
}

}  // namespace

int wait_for_events(int epoll, std::span<epoll_event> events, const timespec& timeout) {
  static std::atomic<bool> unavailable{false};
  const auto capacity = static_cast<int>(events.size());
  if (!unavailable.load(std::memory_order_relaxed)) {
    const int count = epoll_pwait2(epoll, events.data(), capacity, &timeout, nullptr);
    if (count >= 0 || errno == EINTR) return count;
    unavailable = true;
  }
  pollfd watched{epoll, POLLIN, 0};
  const int ready = ppoll(&watched, 1, &timeout, nullptr);
  return ready <= 0 ? ready : epoll_wait(epoll, events.data(), capacity, 0);
}

void close_descriptors_from(int first) {
  if (close_range(static_cast<unsigned>(first), ~0U, 0) == 0) return;
  for_each_descriptor_from(first, [](int fd) { close(fd); });
}

void close_on_exec_from(int first) {
  if (close_range(static_cast<unsigned>(first), ~0U, CLOSE_RANGE_CLOEXEC) == 0) return;
  for_each_descriptor_from(first, [](int fd) { fcntl(fd, F_SETFD, FD_CLOEXEC); });
}

int open_pidfd(pid_t process) {
  return static_cast<int>(syscall(SYS_pidfd_open, process, 0));
}

bool child_has_exited(pid_t child) {
  return child_is_in_state(child, WEXITED);
}

bool child_has_stopped(pid_t child) {
  return child_is_in_state(child, WSTOPPED | WEXITED);
}

}  // namespace lockmark
