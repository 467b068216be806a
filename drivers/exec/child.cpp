#include "drivers/exec/child.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

namespace lockmark::exec {
namespace {

[[noreturn]] void fail(const char* what) {
  throw std::system_error(errno, std::generic_category(), what);
}

std::pair<unique_fd, unique_fd> make_pipe() {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) fail("cannot create a pipe for the adapter");
  return {unique_fd{ends[0]}, unique_fd{ends[1]}};
}

// Sockets instead of pipes: they can be written to without SIGPIPE.
std::pair<unique_fd, unique_fd> make_sockets() {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
    fail("cannot create a socket for the adapter");
  }
  return {unique_fd{ends[0]}, unique_fd{ends[1]}};
}

void never_block(int fd) {
  fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
}

}  // namespace

child::child(const std::vector<std::string>& argv) {
  auto [in_there, in_here] = make_sockets();
  auto [out_here, out_there] = make_pipe();
  auto [err_here, err_there] = make_pipe();
  const child_options options{
      .program = argv.at(0),
      .arguments = {argv.begin() + 1, argv.end()},
      .search_path = true,
      // These may have a password, or the address behind a proxy.
      .environment = {"LOCKMARK_TARGET", "LOCKMARK_GATE_RESOURCE"},
      .descriptors = {{STDIN_FILENO, in_there.get()},
                      {STDOUT_FILENO, out_there.get()},
                      {STDERR_FILENO, err_there.get()}}};
  // The guard keeps the input open. An adapter whose input ends releases its locks, which must not
  // happen when lockmark is killed.
  process_ = child_process::guarded(options, in_here.get());
  in_ = std::move(in_here);
  out_ = std::move(out_here);
  err_ = std::move(err_here);
  for (const int fd : {in_.get(), out_.get(), err_.get()}) never_block(fd);
}

long child::write_now(const char* bytes, std::size_t size) {
  const auto n = send(in_.get(), bytes, size, MSG_NOSIGNAL | MSG_DONTWAIT);
  const bool later = n < 0 && (errno == EAGAIN || errno == EINTR || errno == ENOBUFS);
  return later ? 0 : n;
}

long child::read_now(int fd, char* room, std::size_t size) {
  const auto n = read(fd, room, size);
  if (n < 0 && errno != EAGAIN && errno != EINTR) return 0;
  return n;
}

// Not by closing: a loop may still know the descriptor by its number.
void child::close_in() {
  shutdown(in_.get(), SHUT_WR);
}

}  // namespace lockmark::exec
