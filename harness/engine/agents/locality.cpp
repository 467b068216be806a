#include "harness/engine/agents/locality.hpp"

#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netdb.h>
#include <netinet/in.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include <cerrno>
#include <cstring>
#include <random>
#include <stdexcept>
#include <system_error>

#include "harness/base/async/resolver.hpp"
#include "harness/base/async/sockets.hpp"

namespace lockmark::agents {
namespace {

bool is_loopback_v4(in_addr address) {
  const std::uint32_t value = ntohl(address.s_addr);
  return value == INADDR_ANY || value >> 24U == IN_LOOPBACKNET;
}

bool is_loopback_v6(const in6_addr& address) {
  if (!IN6_IS_ADDR_V4MAPPED(&address)) {
    return IN6_IS_ADDR_LOOPBACK(&address) || IN6_IS_ADDR_UNSPECIFIED(&address);
  }
  in_addr mapped{};
  std::memcpy(&mapped, &address.s6_addr[12], sizeof mapped);
  return is_loopback_v4(mapped);
}

bool is_loopback_address(const std::string& host) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return false;
  const bool is_local =
      found->ai_family == AF_INET
          ? is_loopback_v4(reinterpret_cast<const sockaddr_in*>(found->ai_addr)->sin_addr)
          : is_loopback_v6(reinterpret_cast<const sockaddr_in6*>(found->ai_addr)->sin6_addr);
  freeaddrinfo(found);
  return is_local;
}

// Asks the kernel about a TCP socket of this machine. Returns 0 or an error number.
int find_socket(const sockaddr_in& its_own, const sockaddr_in& its_peer, inet_diag_msg& found) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = AF_INET;
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.idiag_states = ~0U;
  request.body.id.idiag_sport = its_own.sin_port;
  request.body.id.idiag_dport = its_peer.sin_port;
  request.body.id.idiag_src[0] = its_own.sin_addr.s_addr;
  request.body.id.idiag_dst[0] = its_peer.sin_addr.s_addr;
  request.body.id.idiag_cookie[0] = request.body.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } reply{};
  const unique_fd kernel{socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)};
  if (!kernel || send(kernel.get(), &request, sizeof request, 0) < 0 ||
      recv(kernel.get(), &reply, sizeof reply, MSG_DONTWAIT) < 0) {
    return errno;
  }
  found = reply.body;
  if (reply.header.nlmsg_type != NLMSG_ERROR) return 0;
  int error = 0;
  std::memcpy(&error, &reply.body, sizeof error);
  return -error;
}

}  // namespace

bool is_loopback(const std::string& host) {
  if (strcasecmp(host.c_str(), "localhost") == 0 || host == "localhost." ||
      host == "ip6-localhost" || host == "localhost.localdomain" || host.ends_with(".localhost")) {
    return true;
  }
  return is_loopback_address(host);
}

bool resolves_to_loopback(const std::string& host) {
  if (is_loopback(host)) return true;
  utsname machine{};
  uname(&machine);
  const auto first_label = [](const std::string& name) { return name.substr(0, name.find('.')); };
  if (first_label(host) == first_label(&machine.nodename[0])) return false;
  const resolved_host found = resolve_host_and_block(host, std::chrono::seconds{5});
  return !found.error && is_loopback_address(found.addresses.front());
}

// Without the socket, the coordinator treats this agent as remote, which is slower but correct.
network_mark::network_mark() {
  std::random_device random;
  name_ = fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
  socket_ = reserve_name("lockmark-agent-" + name_);
}

bool network_mark::exists_here(const std::string& name) {
  return is_name_reserved("lockmark-agent-" + name);
}

std::string file_view() {
  struct stat mounts{};
  struct stat root{};
  if (stat("/proc/self/ns/mnt", &mounts) != 0 || stat("/", &root) != 0) return {};
  return fmt::format("{} {} {} {}", mounts.st_ino, root.st_dev, root.st_ino, geteuid());
}

bool peer_is_same_user(int socket) {
  sockaddr_in ours{};
  sockaddr_in theirs{};
  socklen_t size = sizeof ours;
  if (getsockname(socket, reinterpret_cast<sockaddr*>(&ours), &size) != 0 ||
      getpeername(socket, reinterpret_cast<sockaddr*>(&theirs), &size) != 0) {
    return false;
  }
  inet_diag_msg found{};
  int error = find_socket(theirs, ours, found);
  // A closed socket has no inode and reports user 0. A listening socket has no peer port.
  if (error == 0) {
    return found.idiag_inode != 0 && found.id.idiag_dport == ours.sin_port &&
           found.idiag_uid == geteuid();
  }
  // ENOENT means either that the peer is gone or that the kernel lacks the module.
  if (error == ENOENT) error = find_socket(ours, theirs, found);
  if (error == 0) return false;
  throw std::runtime_error(
      fmt::format("cannot check which user connected to the relay: {}; the kernel needs the "
                  "tcp_diag module",
                  std::generic_category().message(error)));
}

}  // namespace lockmark::agents
