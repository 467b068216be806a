#include "harness/base/async/sockets.hpp"

#include <sys/socket.h>

#include <asio/ip/tcp.hpp>
#include <asio/local/datagram_protocol.hpp>

namespace lockmark {
namespace {

// `attach` is bind() or connect().
unique_fd abstract_socket(const std::string& name, decltype(&::connect) attach) {
  const asio::local::datagram_protocol::endpoint address('\0' + name);
  unique_fd made{socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  if (made && attach(made.get(), address.data(), static_cast<socklen_t>(address.size())) != 0) {
    made.reset();
  }
  return made;
}

}  // namespace

unique_fd listen_on_loopback(std::uint16_t& port) {
  asio::ip::tcp::endpoint address(asio::ip::address_v4::loopback(), port);
  auto size = static_cast<socklen_t>(address.size());
  unique_fd made{socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  const int yes = 1;
  if (!made || setsockopt(made.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
      ::bind(made.get(), address.data(), size) != 0 || listen(made.get(), SOMAXCONN) != 0 ||
      getsockname(made.get(), address.data(), &size) != 0) {
    return {};
  }
  port = address.port();
  return made;
}

unique_fd reserve_name(const std::string& name) {
  return abstract_socket(name, ::bind);
}

bool is_name_reserved(const std::string& name) {
  constexpr std::size_t longest_name = 100;  // Asio throws for a name that does not fit an address
  return name.size() <= longest_name && abstract_socket(name, ::connect);
}

}  // namespace lockmark
