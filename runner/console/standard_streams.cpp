#include "runner/console/standard_streams.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <csignal>
#include <new>
#include <string_view>
#include <system_error>

#include "harness/base/errors.hpp"

namespace lockmark::cli {
namespace {

struct standard_stream {
  int descriptor;
  bool is_terminal = isatty(descriptor) == 1;
  std::atomic<int> error{0};
};

standard_stream& standard_output() {
  static standard_stream stream{.descriptor = STDOUT_FILENO};
  return stream;
}

ssize_t write_or_drop(void* cookie, const char* bytes, std::size_t size) {
  standard_stream& to = *static_cast<standard_stream*>(cookie);
  for (std::string_view rest(bytes, size); !rest.empty();) {
    if (const ssize_t written = write(to.descriptor, rest.data(), rest.size()); written >= 0) {
      rest.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno == EAGAIN) {  // a process that shares the descriptor made it non-blocking
      pollfd writable{.fd = to.descriptor, .events = POLLOUT, .revents = 0};
      poll(&writable, 1, -1);
    } else if (errno != EINTR) {
      const bool has_no_reader = errno == EPIPE || errno == ECONNRESET || to.is_terminal;
      if (!has_no_reader) to.error = errno;
      break;
    }
  }
  return static_cast<ssize_t>(size);
}

std::FILE* open_protected(standard_stream& stream, int buffering) {
  std::FILE* const file = fopencookie(
      &stream, "w", {.read = nullptr, .write = write_or_drop, .seek = nullptr, .close = nullptr});
  if (file == nullptr || std::setvbuf(file, nullptr, buffering, 0) != 0) throw std::bad_alloc();
  return file;
}

// A child process would inherit SIG_IGN, but exec resets a handler to the default action.
extern "C" void ignore_write_signal(int /*number*/) {}

}  // namespace

void protect_standard_streams() {
  // Otherwise the next file or socket would get that number, and receive the program's output.
  for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(descriptor, F_GETFD) < 0) open("/dev/null", O_RDWR);
  }
  for (const int number : {SIGPIPE, SIGXFSZ}) std::signal(number, ignore_write_signal);
  // glibc lets a program assign these variables. fmt::print would throw if a write failed.
  static standard_stream messages{.descriptor = STDERR_FILENO};
  stdout = open_protected(standard_output(), standard_output().is_terminal ? _IOLBF : _IOFBF);
  stderr = open_protected(messages, _IONBF);
}

int descriptor_of(std::FILE* stream) {
  if (stream == stdout) return STDOUT_FILENO;
  return stream == stderr ? STDERR_FILENO : fileno(stream);
}

void check_standard_output() {
  std::fflush(stdout);
  if (const int error = standard_output().error; error != 0) {
    throw usage_error("cannot write to standard output: {}",
                      std::generic_category().message(error));
  }
}

}  // namespace lockmark::cli
