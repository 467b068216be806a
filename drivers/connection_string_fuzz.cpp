// Any text as a connection string: translate() throws nothing, its URL is a fixed point, and a TLS
// scheme never yields a target without TLS.
#include <cassert>
#include <cstdint>

#include "drivers/connection_string.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using lockmark::connection_string::translate;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  const auto result = translate(text);
  if (!result) {
    assert(!result.error().sentence.empty());
    return 0;
  }
  const auto again = translate(result->url);
  assert(again && again->target == result->target);
  const bool wants_tls = text.starts_with("rediss://") || text.starts_with("https://");
  assert(!wants_tls || result->target.tls.on);
  return 0;
}
