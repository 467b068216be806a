// Any text as the reply to INFO or CLIENT INFO: the names that users see are short and printable.
#include <algorithm>
#include <cassert>
#include <cstdint>

#include "drivers/redis/inspection/server_identity.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using lockmark::redis::local_address_in;
  using lockmark::redis::server_identity;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  const server_identity id = server_identity::from_info(text);
  for (const std::string& name : {id.run_id, id.port, id.primary, local_address_in(text)}) {
    assert(name.size() < 256);
    assert(std::ranges::none_of(name, [](unsigned char c) { return c < ' '; }));
  }
  assert(id.is_replica || (!id.is_writable_replica && id.primary.empty()));
  return 0;
}
