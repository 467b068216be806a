#include "runner/execution/gate_channel.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <climits>
#include <cstdlib>
#include <system_error>

namespace lockmark::cli {

std::pair<gate_channel, gate_channel> gate_channel::create() {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    throw std::system_error(errno, std::generic_category(), "cannot create a socket pair");
  }
  return {gate_channel(ends[0]), gate_channel(ends[1])};
}

std::optional<gate_channel> gate_channel::inherited() {
  if (std::getenv(variable) == nullptr) return std::nullopt;
  // A wrapper script may have replaced standard input.
  int type = 0;
  socklen_t size = sizeof type;
  if (getsockopt(STDIN_FILENO, SOL_SOCKET, SO_TYPE, &type, &size) != 0 || type != SOCK_SEQPACKET) {
    return std::nullopt;
  }
  return gate_channel(fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0));
}

void gate_channel::send(std::string_view message) {
  if (::send(descriptor(), message.data(), message.size(), MSG_NOSIGNAL) < 0) close();
}

std::optional<std::string> gate_channel::receive(duration within) {
  pollfd wanted{descriptor(), POLLIN, 0};
  const auto within_ms = std::chrono::duration_cast<std::chrono::milliseconds>(within);
  if (!is_open() || poll(&wanted, 1, static_cast<int>(within_ms.count())) <= 0) return std::nullopt;
  std::array<char, PATH_MAX> buffer{};
  const ssize_t size = recv(descriptor(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (size > 0) return std::string(buffer.data(), static_cast<std::size_t>(size));
  close();
  return std::nullopt;
}

}  // namespace lockmark::cli
