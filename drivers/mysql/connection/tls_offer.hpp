// Whether a server's greeting offers TLS, without taking the greeting from the socket.
#pragma once

#include <cstdint>

namespace lockmark::mysql {

enum class tls_offer : std::uint8_t {
  nothing_yet,
  incomplete,  // the socket stays readable while the rest of the greeting is on its way
  present,
  absent,  // also for an error packet, anything malformed, and a broken connection
};

// Never blocks, and leaves a pending error on the socket.
tls_offer peek_tls_offer(int fd);

}  // namespace lockmark::mysql
