#include "harness/base/process/interrupts.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

namespace lockmark {
namespace {

std::atomic<int> signals_seen{0};
static_assert(std::atomic<int>::is_always_lock_free);

extern "C" void count_signal(int number) {
  if (signals_seen.fetch_add(1) >= 2) {
    std::signal(number, SIG_DFL);
    std::raise(number);
  }
}

std::atomic<bool> is_stdout_terminal{false};
std::atomic<bool> is_stderr_terminal{false};

// Writes to a closed terminal fail, and it sends SIGHUP more than once. Neither may cut the cleanup
// short.
extern "C" void count_hangup(int /*number*/) {
  const int error = errno;
  if (const int null = open("/dev/null", O_WRONLY | O_CLOEXEC); null >= 0) {
    if (is_stdout_terminal) dup2(null, STDOUT_FILENO);
    if (is_stderr_terminal) dup2(null, STDERR_FILENO);
    close(null);
  }
  errno = error;
  int none = 0;
  signals_seen.compare_exchange_strong(none, 1);
}

}  // namespace

const std::atomic<int>& interrupts() {
  static const bool installed = [] {
    is_stdout_terminal = isatty(STDOUT_FILENO) == 1;
    is_stderr_terminal = isatty(STDERR_FILENO) == 1;
    std::signal(SIGINT, count_signal);
    std::signal(SIGTERM, count_signal);
    if (std::signal(SIGHUP, count_hangup) == SIG_IGN) std::signal(SIGHUP, SIG_IGN);  // under nohup
    return true;
  }();
  static_cast<void>(installed);
  return signals_seen;
}

int interrupts_so_far() {
  return signals_seen;
}

}  // namespace lockmark
