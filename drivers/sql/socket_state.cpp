#include "drivers/sql/socket_state.hpp"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>

namespace lockmark::sql {

socket_bytes bytes_through(int fd) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  return {.received = info.tcpi_bytes_received,
          .sent = info.tcpi_bytes_sent - info.tcpi_bytes_retrans,
          .acknowledged = info.tcpi_bytes_acked};
}

bool has_input(int fd) {
  char byte = 0;
  return recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) >= 0 || (errno != EAGAIN && errno != EINTR);
}

}  // namespace lockmark::sql
