// Checks the framer contract for arbitrary conversations. The first byte selects the protocol and
// how requests fail. The rest is split at each '`' into chunks that alternate between the
// client and the server. An empty chunk is a pause, in which expiries are requested.
#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "drivers/framing/testing/checked_framer.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::array schemes{"redis", "zookeeper", "etcd", "mysql", "postgres", "tcp"};
  if (size == 0) return 0;
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  lockmark::framing::testing::checked_framer framer{schemes[data[0] % schemes.size()]};
  const bool fails_requests = data[0] / schemes.size() % 2 == 1;
  const std::size_t error = (data[0] / schemes.size() / 2 + 1) % 5;  // 0 for a digit
  bool from_client = true;
  for (std::size_t at = 1; at < size; from_client = !from_client) {
    const std::size_t end = std::min(input.find('`', at), size);
    if (end == at) {
      framer.note_pause();
      framer.request_expiries();
    }
    for (const auto& message : framer.feed(from_client, input.substr(at, end - at))) {
      if (from_client && fails_requests) framer.fail(message.exchange, error);
    }
    at = end + 1;
  }
  return 0;
}
