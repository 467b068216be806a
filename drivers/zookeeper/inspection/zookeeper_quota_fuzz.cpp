// For any text, a parsed limit appears in that text and is small enough to add to without overflow.
#include <cassert>
#include <cstdint>
#include <limits>

#include "drivers/zookeeper/inspection/quota.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  const auto parsed = lockmark::zookeeper::parse_quota("/app", text, text);
  for (const auto& usage : {parsed.nodes, parsed.bytes}) {
    assert(usage.used == usage.soft.value_or(0));
    for (const auto& limit : {usage.soft, usage.hard}) {
      if (!limit) continue;
      assert(*limit <= std::numeric_limits<std::uint64_t>::max() / 2);
      assert(text.find(std::to_string(*limit)) != std::string_view::npos);
    }
  }
  return 0;
}
