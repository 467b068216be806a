// Exercises the code that the portable packages replace. portable_test.cpp runs it with the
// bundled libstdc++. Prints a line for each check that passes.
#include <sys/epoll.h>
#include <unistd.h>

#include <cmath>
#include <csignal>
#include <iostream>
#include <random>
#include <stdexcept>
#include <system_error>
#include <thread>

extern "C" {  // missing in the header of glibc 2.36
#include <sys/pidfd.h>
}

namespace {

// Only a libstdc++ that was built with glibc 2.36 or later has the source that is replaced.
std::random_device open_device() {
  try {
    return std::random_device("arc4random");
  } catch (const std::system_error&) {
    return {};
  }
}

bool every_random_bit_varies() {
  std::random_device device = open_device();
  unsigned ones = 0;
  unsigned zeros = 0;
  for (int i = 0; i < 100; ++i) {
    ones |= device();
    zeros |= ~device();
  }
  // The test compares these values between two runs.
  std::cerr << device() << ' ' << device() << '\n';
  return ones == ~0U && zeros == ~0U;
}

bool exception_leaves_the_library() {
  bool caught = false;
  std::thread([&caught] {
    try {
      std::cout << std::string{}.at(1);
    } catch (const std::out_of_range&) {
      caught = true;
    }
  }).join();
  return caught;
}

bool hypot_avoids_overflow() {
  const volatile double scale = 0x1p1000;
  return std::hypot(3 * scale, 4 * scale) == 5 * scale;
}

// lockmark has fallbacks for system calls that the kernel or a seccomp profile rejects.
bool is_unavailable() {
  return errno == ENOSYS || errno == EPERM;
}

bool epoll_times_out() {
  const timespec timeout{0, 1'000'000};
  const sigset_t mask{};
  epoll_event event{};
  return epoll_pwait2(epoll_create1(0), &event, 1, &timeout, &mask) == 0 || is_unavailable();
}

bool pidfd_delivers_a_signal() {
  static volatile sig_atomic_t received = 0;
  signal(SIGUSR1, [](int number) { received = number; });
  const int self = pidfd_open(getpid(), 0);
  if (self < 0 || pidfd_send_signal(self, SIGUSR1, nullptr, 0) != 0) return is_unavailable();
  return received == SIGUSR1;
}

}  // namespace

int main() {
  if (pidfd_delivers_a_signal()) std::cout << "pidfd\n";
  if (epoll_times_out()) std::cout << "epoll\n";
  if (hypot_avoids_overflow()) std::cout << "hypot\n";
  if (every_random_bit_varies()) std::cout << "random\n";
  if (exception_leaves_the_library()) std::cout << "exception\n";
}
